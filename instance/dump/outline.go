package dump

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

// outline is rehearsal.Definitions.Data. A manager of another version may read it: fields may be added, but not changed.
type outline struct {
	Databases []StoredDatabase `json:"databases"`
	// Tables has the sequences first.
	Tables  []outlinedTable `json:"tables"`
	Objects []StoredObject  `json:"objects"`
	Lookups schema.Lookups  `json:"lookups"`
	// Installs has the statement for each plugin, component and loadable function that is recorded in the data.
	Installs []string `json:"installs"`
	// Logins has the unlocked accounts of each active authentication plugin.
	Logins map[string][]string `json:"logins"`
	// Broken are the objects that do not work before the upgrade either.
	Broken []string `json:"broken"`
	// Version is that of the server.
	Version string `json:"version"`
	// Calls has some statements of clients for each of the server's functions that they have called. It changes with the
	// workload, so the Summary leaves it out.
	Calls map[string][]string `json:"calls,omitempty"`
	// Alike maps a database, table or object to the equal ones that were left out. All are named as in a finding.
	Alike map[string][]string `json:"alike,omitempty"`
}

type outlinedTable struct {
	Database string `json:"database"`
	Name     string `json:"name"`
	Engine   string `json:"engine"`
	Create   []byte `json:"create"`
}

// ReadDefinitions reads what Rehearse needs from a running server. It holds no lock between two statements. report may be nil.
func ReadDefinitions(ctx context.Context, db *sql.DB, d *flavor.Dialect, report func(rehearsal.Progress)) (rehearsal.Definitions, error) {
	s, err := session.Open(ctx, db, session.ReadVariables)
	if err != nil {
		return rehearsal.Definitions{}, err
	}
	defer s.Close()
	o := &outline{Logins: map[string][]string{}, Version: s.Version}
	unreadable, err := o.read(ctx, s, session.DialectOf(d), report)
	if err != nil {
		return rehearsal.Definitions{}, err
	}
	return o.pack(tableCheck(unreadable))
}

// read fills the outline, and returns the tables that cannot be opened.
func (o *outline) read(ctx context.Context, s *session.Conn, d session.Dialect, report func(rehearsal.Progress)) (unreadable []string, err error) {
	// The objects come first, because they decide which definitions of tables are kept.
	if err := o.readObjects(ctx, s, d, report); err != nil {
		return nil, err
	}
	tables := newFolder(o.Objects)
	if unreadable, err = o.readTables(ctx, s, tables, report); err != nil {
		return nil, err
	}
	if err := o.readServer(ctx, s, d); err != nil {
		return nil, err
	}
	tables.fold(o)
	if o.Lookups, err = schema.LookUp(ctx, s, objectsOf(o.Objects)); err != nil {
		return nil, err
	}
	return unreadable, o.readCalls(ctx, s)
}

// OpenTables tries to open every table of a running server.
func OpenTables(ctx context.Context, db *sql.DB) (protocol.TableCheck, error) {
	s, err := session.Open(ctx, db, session.ReadVariables)
	if err != nil {
		return protocol.TableCheck{}, err
	}
	defer s.Close()
	unreadable, err := openEach(ctx, s, nil, func(*schema.Table) error { return nil })
	return tableCheck(unreadable), err
}

func tableCheck(unreadable []string) protocol.TableCheck {
	const most = 100
	slices.Sort(unreadable)
	return protocol.TableCheck{Count: len(unreadable), Unreadable: unreadable[:min(len(unreadable), most)]}
}

// openEach visits the tables that can be opened, and returns the others.
func openEach(ctx context.Context, s *session.Conn, report func(rehearsal.Progress), visit func(*schema.Table) error) (unreadable []string, err error) {
	list := "SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE, ENGINE FROM information_schema.TABLES WHERE TABLE_TYPE NOT IN ('VIEW', 'TEMPORARY') AND " +
		schema.UserTables + " ORDER BY TABLE_TYPE <> 'SEQUENCE', CAST(TABLE_SCHEMA AS BINARY), CAST(TABLE_NAME AS BINARY)"
	rows, err := s.Rows(ctx, list)
	if err != nil {
		return nil, fmt.Errorf("listing the tables: %w", err)
	}
	failed, advance := map[schema.Name]bool{}, startStep(report, "tables", len(rows))
	for _, r := range rows {
		advance()
		t := &schema.Table{Name: schema.Name{Schema: r[0], Name: r[1]}, Kind: schema.TableKind(r[2]), Engine: r[3]}
		if err = openTable(ctx, s, t.Name); err == nil {
			err = visit(t)
		}
		if session.Rejected(err) || sqlconn.HasErrno(err, errno.StorageEngine) {
			failed[t.Name] = true
		} else if err != nil {
			return nil, fmt.Errorf("opening table %s: %w", t, err)
		}
	}
	if len(failed) == 0 {
		return nil, nil
	}
	// Some may have been dropped meanwhile.
	rows, err = s.Rows(ctx, list)
	for _, r := range rows {
		if name := (schema.Name{Schema: r[0], Name: r[1]}); failed[name] {
			unreadable = append(unreadable, name.String())
		}
	}
	return unreadable, err
}

func (o *outline) readTables(ctx context.Context, s *session.Conn, into *folder, report func(rehearsal.Progress)) (unreadable []string, err error) {
	unreadable, err = openEach(ctx, s, report, func(t *schema.Table) error {
		create, err := t.ShowCreate(ctx, s)
		if err == nil {
			into.add(t, schema.WithoutCounter(create))
		}
		return err
	})
	for _, name := range unreadable {
		o.Broken = append(o.Broken, "table "+name)
	}
	return unreadable, err
}

func (o *outline) readObjects(ctx context.Context, s *session.Conn, d session.Dialect, report func(rehearsal.Progress)) error {
	for _, query := range schema.ObjectLists {
		rows, err := s.Rows(ctx, query)
		if err != nil {
			return fmt.Errorf("listing views and stored programs: %w", err)
		}
		advance := startStep(report, "views or stored programs", len(rows))
		for _, r := range rows {
			advance()
			p := schema.Object{Kind: schema.ObjectKind(r[0]), Name: schema.Name{Schema: r[1], Name: r[2]}}
			if err = p.Read(ctx, s, d); err == nil && p.Kind == schema.KindView {
				err = openView(ctx, s, p.Name)
			}
			switch {
			case session.Rejected(err):
				o.Broken = append(o.Broken, p.String())
			case err != nil:
				return fmt.Errorf("reading the definition of %s: %w", p, err)
			default:
				// The temporary server has no named time zones.
				o.Objects = append(o.Objects, StoredObject{
					Kind: r[0], Database: r[1], Name: r[2], Definer: r[3], Create: []byte(p.Create),
					SQLMode: p.SQLMode, TimeZone: "+00:00", Client: p.Client, Collation: p.Collation, DatabaseCollation: p.SchemaCollation,
				})
			}
		}
	}
	return nil
}

const activePlugins = "SELECT PLUGIN_NAME FROM information_schema.PLUGINS WHERE PLUGIN_STATUS = 'ACTIVE'"

// readServer reads the databases, and what is in none of them.
func (o *outline) readServer(ctx context.Context, s *session.Conn, d session.Dialect) error {
	logins := d.Accounts.Plugins
	if logins == "" {
		logins = "SELECT JSON_VALUE(Priv, '$.plugin'), User, Host FROM mysql.global_priv WHERE Priv NOT RLIKE '\"account_locked\": *true' ORDER BY 2, 3"
	}
	active := map[string]bool{}
	install := func(words ...string) { o.Installs = append(o.Installs, strings.Join(words, " ")) }
	for _, list := range []struct {
		query string
		take  func(row []string)
	}{
		{"SELECT SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME NOT IN " + schema.SystemSchemas +
			" AND SCHEMA_NAME NOT LIKE '#mysql50#%' ORDER BY 1", func(r []string) {
			o.Databases = append(o.Databases, StoredDatabase{Name: r[0], Collation: r[1]})
		}},
		{"SELECT name, dl FROM mysql.plugin ORDER BY 1", func(r []string) {
			install("INSTALL PLUGIN", flavor.Identifier(r[0]), "SONAME", flavor.Quote(r[1]))
		}},
		{d.Variables.Components, func(r []string) { install("INSTALL COMPONENT", flavor.Quote(r[0])) }},
		{"SELECT IF(type = 'aggregate', 'AGGREGATE FUNCTION', 'FUNCTION'), name, ELT(ret + 1, 'STRING', 'REAL', 'INTEGER', '', 'DECIMAL'), dl FROM mysql.func ORDER BY 2", func(r []string) {
			install("CREATE", r[0], flavor.Identifier(r[1]), "RETURNS", r[2], "SONAME", flavor.Quote(r[3]))
		}},
		{activePlugins, func(r []string) { active[r[0]] = true }},
		{logins, func(r []string) {
			if active[r[0]] {
				o.Logins[r[0]] = append(o.Logins[r[0]], r[1]+"@"+r[2])
			}
		}},
	} {
		rows, err := s.Rows(ctx, list.query)
		if err != nil {
			return fmt.Errorf("listing databases, plugins and accounts: %w", err)
		}
		for _, r := range rows {
			list.take(r)
		}
	}
	return nil
}

func (o *outline) pack(tables protocol.TableCheck) (rehearsal.Definitions, error) {
	var data bytes.Buffer
	packer, digest, shape := gzip.NewWriter(&data), sha256.New(), sha256.New()
	stable := *o
	stable.Calls = nil
	err := errors.Join(json.NewEncoder(packer).Encode(o), packer.Close(),
		json.NewEncoder(digest).Encode(stable), json.NewEncoder(shape).Encode(stable.shape()))
	if err != nil {
		return rehearsal.Definitions{}, fmt.Errorf("encoding the definitions: %w", err)
	}
	return rehearsal.Definitions{Data: data.Bytes(), Summary: rehearsal.Summary{
		Digest: fmt.Sprintf("%x", digest.Sum(nil)), Shape: fmt.Sprintf("%x", shape.Sum(nil)), Tables: tables,
	}}, nil
}

// shape is the outline without the names of tables and accounts, and with equal definitions once.
func (o *outline) shape() outline {
	shape := *o
	shape.Tables, shape.Alike, shape.Logins = nil, nil, map[string][]string{}
	for _, t := range o.Tables {
		_, body, _ := bytes.Cut(t.Create, []byte("\n"))
		shape.Tables = append(shape.Tables, outlinedTable{Create: []byte(withoutNames(string(body)))})
	}
	slices.SortFunc(shape.Tables, func(a, b outlinedTable) int { return bytes.Compare(a.Create, b.Create) })
	shape.Tables = slices.CompactFunc(shape.Tables, func(a, b outlinedTable) bool { return bytes.Equal(a.Create, b.Create) })
	for plugin := range o.Logins {
		shape.Logins[plugin] = nil
	}
	return shape
}
