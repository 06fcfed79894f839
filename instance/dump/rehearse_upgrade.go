package dump

import (
	"compress/gzip"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/mysql/sqltoken"
	"cnmsql.co/operator/internal/rehearsal"
)

// rehearsalVariables also lift the rules for new tables, which existing ones need not follow.
var rehearsalVariables = slices.Concat(session.WriteVariables, []string{"enforce_storage_engine = NULL", "default_table_encryption = OFF"})

// rehearser is the state of one Rehearse.
type rehearser struct {
	*copier
	outline outline
	// advance is called for each database, table and object.
	advance func()
	// created are the tables that the target has, and plugins its active plugins in lower case.
	created []schema.Name
	plugins map[string]bool
}

// Rehearse creates the data of ReadDefinitions on an empty server, which must be discarded afterwards. It returns what an
// upgrade to that server would break, and what else the user should know. report may be nil.
func Rehearse(ctx context.Context, target *sql.DB, d *flavor.Dialect, data io.Reader,
	report func(rehearsal.Progress),
) (problems, warnings []rehearsal.Finding, err error) {
	r := &rehearser{copier: &copier{dialect: session.DialectOf(d)}, plugins: map[string]bool{}}
	unpacked, err := gzip.NewReader(data)
	if err == nil {
		err = json.NewDecoder(unpacked).Decode(&r.outline)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("reading the definitions: %w", err)
	}
	if r.target, err = session.Open(ctx, target, rehearsalVariables); err != nil {
		return nil, nil, err
	}
	defer r.target.Close()
	r.catalog.objects = objectsOf(r.outline.Objects)
	r.advance = startStep(report, "distinct definitions", len(r.outline.Databases)+len(r.outline.Tables)+len(r.outline.Objects))
	if changed := rehearsal.ChangedAnswersOf(r.outline.Version, r.target.Version); changed != "" {
		r.warned.add("the application", changed, tryOnCopy)
	}
	for _, name := range r.outline.Broken {
		r.warned.add(name, "it does not work on the present server, so it was not tried", "repair or drop it")
	}
	for _, stage := range []func(context.Context) error{r.checkEmpty, r.relax, r.provideDefiners, r.tryPlugins, r.tryCalls, r.tryTables, r.tryObjects} {
		if err := stage(ctx); err != nil {
			return nil, nil, err
		}
	}
	err = r.tryCreated(ctx, r.created, r.catalog.objects, r.outline.Lookups)
	return r.outline.unfold(r.refused), r.outline.unfold(r.warned), err
}

// provideDefiners lets views be opened. An upgrade keeps the real accounts and their grants.
func (r *rehearser) provideDefiners(ctx context.Context) error {
	done := map[string]bool{}
	for _, o := range r.catalog.objects {
		if done[o.Definer] {
			continue
		}
		done[o.Definer] = true
		user, host := schema.SplitDefiner(o.Definer)
		name := flavor.Account(user, host)
		create := "CREATE USER IF NOT EXISTS " + name + r.dialect.NoPassword
		if host == "" && r.dialect.NamedRoles {
			name = flavor.Identifier(user)
			create = "CREATE ROLE IF NOT EXISTS " + name
		}
		if err := r.target.Exec(ctx, create, "GRANT SELECT, EXECUTE ON *.* TO "+name); err != nil && !session.Rejected(err) {
			return fmt.Errorf("creating the definer %s: %w", name, err)
		}
	}
	return nil
}

func (r *rehearser) tryPlugins(ctx context.Context) error {
	for _, statement := range r.outline.Installs {
		if err := r.target.Exec(ctx, statement); !sqlconn.HasErrno(err, errno.FunctionExists, errno.PluginExists) {
			if err := r.warned.rejection(statement, err, "uninstall it, or use an image that has it"); err != nil {
				return fmt.Errorf("%s: %w", statement, err)
			}
		}
	}
	rows, err := r.target.Rows(ctx, activePlugins)
	if err != nil {
		return fmt.Errorf("listing the plugins: %w", err)
	}
	for _, row := range rows {
		r.plugins[strings.ToLower(row[0])] = true
	}
	for _, plugin := range slices.Sorted(maps.Keys(r.outline.Logins)) {
		for _, name := range r.outline.Logins[plugin] {
			if !r.plugins[strings.ToLower(plugin)] {
				r.refused.add("account "+name, "the server has no active plugin "+plugin, "give it another with ALTER USER, or lock or drop it")
			}
		}
	}
	return nil
}

func (r *rehearser) tryTables(ctx context.Context) error {
	for _, d := range r.outline.Databases {
		r.advance()
		name := flavor.Identifier(d.Name)
		r.catalog.schemas = append(r.catalog.schemas, schema.Database{Name: d.Name, Collation: d.Collation})
		if err := r.judge("database "+name, r.target.Exec(ctx, "CREATE DATABASE IF NOT EXISTS "+name, schema.SetCollation(d.Name, d.Collation))); err != nil {
			return err
		}
	}
	for _, t := range r.outline.Tables {
		r.advance()
		name := schema.Name{Schema: t.Database, Name: t.Name}
		switch user, engine := "table "+name.String(), strings.ToLower(t.Engine); {
		case !r.plugins[engine]:
			r.refused.add(user, "the server has no engine "+t.Engine, "run ALTER TABLE ... ENGINE = InnoDB")
		case !slices.Contains(localEngines, engine):
			r.warned.add(user, "it was not tried, because the engine "+t.Engine+" may use other servers or files", tryOnCopy)
		default:
			if err := r.judge(user, r.tryTable(ctx, name, string(t.Create))); err != nil {
				return err
			}
		}
	}
	return nil
}

const tryOnCopy = "test it on a recovered copy of the Cluster"

var (
	localEngines = []string{"innodb", "myisam", "mrg_myisam", "aria", "memory", "csv", "archive", "blackhole", "rocksdb"}
	// storageOptions need the directories, tablespaces or keys of the real server.
	storageOptions = sqltoken.MustCompile(`(?:(?:DATA|INDEX) DIRECTORY|ENCRYPTION) ?= ?` + sqltoken.AnyString + `|TABLESPACE (?:= )?` + sqltoken.AnyName)
	// engineOption matches an option of a MariaDB engine, such as `ENCRYPTED`=YES.
	engineOption = sqltoken.MustCompile(` (` + sqltoken.AnyName + `)=(?:\w+|` + sqltoken.AnyString + `)`)
)

func withoutStorageOptions(create string) string {
	return engineOption.Replace(storageOptions.Replace(create, func([]string) string { return "" }), func(m []string) string {
		if strings.HasPrefix(strings.ToUpper(m[1]), "`ENCRYPT") {
			return ""
		}
		return m[0]
	})
}

func (r *rehearser) tryTable(ctx context.Context, name schema.Name, create string) error {
	if err := schema.CreateTable(ctx, r.target, name.Schema, withoutStorageOptions(create)); err != nil && !errors.Is(err, schema.ErrDefinitionChanged) {
		return err
	}
	r.created = append(r.created, name)
	warnings, err := r.target.Rows(ctx, "SHOW WARNINGS")
	for _, w := range warnings {
		if deprecates(w[1], create) {
			r.warned.add("table "+name.String(), strings.TrimSuffix(w[2], "."), "it still works on this server")
		}
	}
	return err
}

// deprecates reports whether a warning is about a deprecated feature that the table's author chose.
func deprecates(code, create string) bool {
	if code == errno.Text(errno.Deprecated) { // the server itself reads partition clauses as utf8mb3
		return !strings.Contains(create, "PARTITION BY") || strings.Contains(create, "utf8mb3")
	}
	return code == errno.Text(errno.DeprecatedWithoutSuccessor) && !strings.Contains(create, "tinyint(1)") // BOOLEAN has a display width
}

func (r *rehearser) tryObjects(ctx context.Context) error {
	create := func(o schema.Object) error {
		r.advance()
		return r.createObject(ctx, o)
	}
	var views []schema.Step
	for _, o := range r.catalog.objects {
		if o.Kind == schema.KindView {
			views = append(views, schema.Step{
				Run: func() error { return create(o) }, Waits: session.Rejected,
				GiveUp: func(err error) error { return r.judge(o.String(), err) },
			})
		} else if err := r.judge(o.String(), create(o)); err != nil {
			return err
		}
	}
	return schema.RunInDependencyOrder(views)
}

// inconclusive are errors of CREATE that do not show what an upgrade does, which creates nothing.
var inconclusive = []uint16{
	errno.NoSuchTable, errno.UnknownDatabase, errno.NoSuchDefiner, // it needs something that was not created
	errno.DuplicateColumn, errno.InvalidDefault, errno.WrongColumnName, errno.DuplicateLabel, // SHOW CREATE has changed a column's name, default or labels
	errno.KeyTooLong, errno.RowTooLarge, errno.IndexColumnTooLong, // the limits of keys and rows depend on the default row format
	errno.CannotCreateTable, errno.ForeignKeyNoIndex, errno.ForeignKeyNoColumn, errno.ForeignKeyIncompatible, errno.ForeignKeyNoUniqueIndex, // a foreign key that was created without checks
}

// judge records the outcome of creating an object.
func (r *rehearser) judge(user string, err error) error {
	if sqlconn.HasErrno(err, inconclusive...) {
		return r.warned.rejection(user, err, "that need not affect an upgrade, so "+tryOnCopy)
	}
	if err := r.refuse(user, err); err != nil {
		return fmt.Errorf("creating %s: %w", user, err)
	}
	return nil
}
