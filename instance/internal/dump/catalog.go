package dump

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/internal/shortlist"
	"cnmsql.co/operator/internal/sqlconn"
)

// ErrSchemaChanged means that DDL ran while the server was read. A later attempt can succeed.
var ErrSchemaChanged = errors.New("the schema changed while it was read; pause schema changes and try again")

// ErrUnsupported means that Copy refused the source before it loaded any rows.
var ErrUnsupported = errors.New("it cannot be copied exactly")

// asSchemaChange adds ErrSchemaChanged to the error of reading an object that was dropped or rebuilt since it was listed.
func asSchemaChange(err error) error {
	if sqlconn.HasErrno(err, flavor.ErrnoNoSuchTable, flavor.ErrnoUnknownDatabase, flavor.ErrnoUnknownColumn, flavor.ErrnoUnknownEvent,
		errnoDefinitionChanged, errnoNoSuchRoutine, errnoNoSuchTrigger) {
		return fmt.Errorf("%w (%w)", ErrSchemaChanged, err)
	}
	return err
}

// catalog has the definitions on a server. Snapshots do not cover them.
type catalog struct {
	tables []*table
	// These are read only for a copy.
	schemas  []schema
	objects  []object
	accounts []account
}

type schema struct{ name, create, collation string }

func readCatalog(ctx context.Context, s *session, d dialect, everything bool) (c catalog, err error) {
	if c.tables, err = readTables(ctx, s, everything && d.needsProviderTables); err != nil || !everything {
		return c, err
	}
	if c.schemas, err = readSchemas(ctx, s); err != nil {
		return c, err
	}
	if c.objects, err = readObjects(ctx, s, d); err != nil {
		return c, err
	}
	c.accounts, err = readAccounts(ctx, s, d)
	return c, err
}

func readSchemas(ctx context.Context, s *session) ([]schema, error) {
	rows, err := s.rows(ctx, "SELECT SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME NOT IN "+systemSchemas+" ORDER BY 1")
	if err != nil {
		return nil, fmt.Errorf("listing the databases: %w", err)
	}
	schemas := make([]schema, len(rows))
	for i, r := range rows {
		shown, err := s.row(ctx, "SHOW CREATE DATABASE "+flavor.Identifier(r[0]))
		if err != nil {
			return nil, fmt.Errorf("reading the definition of database %s: %w", flavor.Identifier(r[0]), asSchemaChange(err))
		}
		schemas[i] = schema{name: r[0], create: shown[1], collation: r[1]}
	}
	return schemas, nil
}

func (c catalog) equal(other catalog) bool {
	sameTable := func(a, b *table) bool {
		return a.Name == b.Name && withoutCounter(a.create) == withoutCounter(b.create) && slices.Equal(a.columns, b.columns) && slices.Equal(a.key, b.key)
	}
	return slices.EqualFunc(c.tables, other.tables, sameTable) && slices.Equal(c.schemas, other.schemas) &&
		slices.Equal(c.objects, other.objects) && slices.EqualFunc(c.accounts, other.accounts, account.equal)
}

// refuseUnsupported names the tables that cannot be copied exactly.
func (c catalog) refuseUnsupported() error {
	var engines, versioned []string
	for _, t := range c.tables {
		switch {
		case t.kind == kindSequence:
		case t.kind != kindTable:
			versioned = append(versioned, t.String())
		case !t.transactional():
			engines = append(engines, t.String())
		}
	}
	var problems []error
	if len(engines) > 0 {
		problems = append(problems, fmt.Errorf("a snapshot covers only InnoDB tables; run ALTER TABLE ... ENGINE=InnoDB on %s", someOf(engines)))
	}
	if len(versioned) > 0 {
		problems = append(problems, fmt.Errorf("a dump cannot copy system-versioned tables; seed from a backup, "+
			"or run ALTER TABLE ... DROP SYSTEM VERSIONING, which deletes the history, on %s", someOf(versioned)))
	}
	if len(problems) == 0 {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrUnsupported, errors.Join(problems...))
}

// someOf lists names, shortened to fit in a condition's message.
func someOf(names []string) string {
	const most = 20
	return shortlist.First(most, names)
}
