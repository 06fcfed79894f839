package schema

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/session"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// listedKey is a foreign key as information_schema has it.
type listedKey struct {
	name string
	// parent is quoted.
	parent                 string
	columns, parentColumns []string
}

// escapeForeignKeys corrects the names in the foreign keys of a definition.
func (t *Table) escapeForeignKeys(ctx context.Context, s *session.Conn, create string) (string, error) {
	if !strings.Contains(s.Version, "MariaDB") || !strings.Contains(create, " FOREIGN KEY (") {
		return create, nil
	}
	keys, err := t.listForeignKeys(ctx, s)
	if err != nil {
		return "", fmt.Errorf("listing its foreign keys: %w", err)
	}
	if !slices.ContainsFunc(keys, func(k listedKey) bool { return !strings.Contains(create, k.shown(flavor.Identifier)) }) {
		return create, nil
	}
	var pairs []string
	for _, k := range keys {
		pairs = append(pairs, k.shown(func(name string) string { return "`" + name + "`" }), k.shown(flavor.Identifier))
	}
	return strings.NewReplacer(pairs...).Replace(create), nil
}

func (t *Table) listForeignKeys(ctx context.Context, s *session.Conn) (keys []listedKey, err error) {
	rows, err := s.Rows(ctx, "SELECT CONSTRAINT_NAME, COLUMN_NAME, REFERENCED_TABLE_SCHEMA, REFERENCED_TABLE_NAME, REFERENCED_COLUMN_NAME"+
		" FROM information_schema.KEY_COLUMN_USAGE WHERE REFERENCED_TABLE_NAME IS NOT NULL"+
		" AND TABLE_SCHEMA = "+flavor.Quote(t.Schema)+" AND TABLE_NAME = "+flavor.Quote(t.Name.Name)+" ORDER BY BINARY CONSTRAINT_NAME, ORDINAL_POSITION")
	for _, r := range rows {
		if len(keys) == 0 || keys[len(keys)-1].name != r[0] {
			parent := flavor.Identifier(r[3])
			if r[2] != t.Schema {
				parent = Name{r[2], r[3]}.String()
			}
			keys = append(keys, listedKey{name: r[0], parent: parent})
		}
		k := &keys[len(keys)-1]
		k.columns, k.parentColumns = append(k.columns, r[1]), append(k.parentColumns, r[4])
	}
	return keys, err
}

// shown returns the key's line in SHOW CREATE TABLE, without its actions.
func (k listedKey) shown(quote func(string) string) string {
	list := func(names []string) string {
		quoted := make([]string, len(names))
		for i, name := range names {
			quoted[i] = quote(name)
		}
		return "(" + strings.Join(quoted, ", ") + ")"
	}
	return "\n  CONSTRAINT " + quote(k.name) + " FOREIGN KEY " + list(k.columns) + " REFERENCES " + k.parent + " " + list(k.parentColumns)
}
