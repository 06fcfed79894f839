package dump

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/text/shortlist"
)

// ErrUnsupported means that Copy refused the source before it loaded any rows.
var ErrUnsupported = errors.New("it cannot be copied exactly")

// catalog has the definitions on a server. Snapshots do not cover them.
type catalog struct {
	tables []*schema.Table
	// These are read only for a copy.
	schemas  []schema.Database
	objects  []schema.Object
	accounts []storedAccount
}

func readCatalog(ctx context.Context, s *session.Conn, d session.Dialect, everything bool) (c catalog, err error) {
	if c.tables, err = schema.ReadTables(ctx, s, everything && d.NeedsProviderTables); err != nil || !everything {
		return c, err
	}
	if c.schemas, err = schema.ReadDatabases(ctx, s); err != nil {
		return c, err
	}
	if c.objects, err = schema.ReadObjects(ctx, s, d); err != nil {
		return c, err
	}
	c.accounts, err = readAccounts(ctx, s, d)
	return c, err
}

// clone returns a catalog whose tables rows.Prepare may change.
func (c catalog) clone() catalog {
	c.tables = slices.Clone(c.tables)
	for i, t := range c.tables {
		c.tables[i] = new(*t)
	}
	return c
}

func (c catalog) equal(other catalog) bool {
	sameTable := func(a, b *schema.Table) bool {
		return a.Name == b.Name && schema.WithoutCounter(a.Create) == schema.WithoutCounter(b.Create) && slices.Equal(a.Columns, b.Columns) && slices.Equal(a.Key, b.Key)
	}
	return slices.EqualFunc(c.tables, other.tables, sameTable) && slices.Equal(c.schemas, other.schemas) &&
		slices.Equal(c.objects, other.objects) && slices.EqualFunc(c.accounts, other.accounts, storedAccount.Equal)
}

// refuseUnsupported names the tables that cannot be copied exactly.
func (c catalog) refuseUnsupported() error {
	var engines, versioned, compressed []string
	for _, t := range c.tables {
		switch {
		case t.Kind == schema.KindSequence:
		case t.Kind != schema.KindTable:
			versioned = append(versioned, t.String())
		case !t.Transactional():
			engines = append(engines, t.String())
		case schema.CompressionDictionary.Matches(t.Create):
			compressed = append(compressed, t.String())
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
	if len(compressed) > 0 {
		problems = append(problems, fmt.Errorf("a dump cannot copy compression dictionaries; "+
			"run ALTER TABLE ... MODIFY without WITH COMPRESSION_DICTIONARY on %s", someOf(compressed)))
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
