package flashback

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// foreignKey is a foreign key from or to a changed table.
type foreignKey struct {
	name          string
	child, parent schema.Name
	// from are the child's columns, and to the parent's.
	from, to []string
	// cascadesUpdates and cascadesDeletes are also true for SET NULL.
	cascadesUpdates, cascadesDeletes bool
}

// readForeignKeys returns the foreign keys of the changed tables and to them, and perhaps some others.
func (u *Undo) readForeignKeys(ctx context.Context) (keys []*foreignKey, err error) {
	var names []string
	for _, t := range u.tables {
		names = append(names, flavor.Quote(t.name.Name))
	}
	related := fmt.Sprintf("REFERENCED_TABLE_NAME IS NOT NULL AND (TABLE_NAME IN (%s) OR REFERENCED_TABLE_NAME IN (%[1]s))", strings.Join(names, ", "))
	parts, err := u.session.Rows(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME, CONSTRAINT_NAME, REFERENCED_TABLE_SCHEMA, REFERENCED_TABLE_NAME,"+
		" COLUMN_NAME, REFERENCED_COLUMN_NAME FROM information_schema.KEY_COLUMN_USAGE WHERE "+related)
	if err != nil {
		return nil, fmt.Errorf("reading the foreign keys: %w", err)
	}
	named := func(r []string) int {
		return slices.IndexFunc(keys, func(k *foreignKey) bool { return k.child == schema.Name{Schema: r[0], Name: r[1]} && k.name == r[2] })
	}
	for _, r := range parts {
		if named(r) < 0 {
			keys = append(keys, &foreignKey{name: r[2], child: schema.Name{Schema: r[0], Name: r[1]}, parent: schema.Name{Schema: r[3], Name: r[4]}})
		}
		k := keys[named(r)]
		k.from, k.to = append(k.from, r[5]), append(k.to, r[6])
	}
	rules, err := u.session.Rows(ctx, "SELECT CONSTRAINT_SCHEMA, TABLE_NAME, CONSTRAINT_NAME, UPDATE_RULE, DELETE_RULE"+
		" FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE "+related)
	if err != nil {
		return nil, fmt.Errorf("reading the foreign keys: %w", err)
	}
	cascades := func(rule string) bool { return rule == "CASCADE" || rule == "SET NULL" }
	for _, r := range rules {
		if i := named(r); i >= 0 {
			keys[i].cascadesUpdates, keys[i].cascadesDeletes = cascades(r[3]), cascades(r[4])
		}
	}
	return keys, nil
}

// anyOf reports whether a flag is set for one of the named columns.
func (t *table) anyOf(flags []bool, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool {
		c, found := t.column(name)
		return !found || flags[c.position]
	})
}

// refuseCascades refuses changes that may have cascaded to rows which the log does not have.
func (u *Undo) refuseCascades(keys []*foreignKey) error {
	for _, t := range u.tables {
		var children []schema.Name
		for _, k := range keys {
			if k.parent == t.name && (k.cascadesDeletes && t.deletesMayCascade || k.cascadesUpdates && t.anyOf(t.mayCascade, k.to)) {
				children = append(children, k.child)
			}
		}
		if len(children) > 0 {
			return u.refusal(fmt.Sprintf("a foreign key may have cascaded from %s to %s, and this server does not log cascades", t.name, children[0]), children...)
		}
		if dropped := u.history.droppedKey; !dropped.IsEmpty() && (t.deletesMayCascade || slices.Contains(t.mayCascade, true)) {
			return u.refusal(fmt.Sprintf("the later transaction %s drops a constraint that may have cascaded from %s, and this server does not log cascades",
				dropped, t.name))
		}
	}
	return nil
}

// checkForeignKeys refuses an applied undo that has left a row without its parent. It locks the rows that it relies on.
func (u *Undo) checkForeignKeys(ctx context.Context, t *table, keys []*foreignKey) error {
	for _, k := range keys {
		var queries []string
		if k.child == t.name && (t.counts.Deleted > 0 || t.anyOf(t.updated, k.from)) {
			queries = append(queries, t.withoutParent(k))
		}
		if k.parent == t.name && (t.counts.Inserted > 0 || t.anyOf(t.updated, k.to)) {
			queries = append(queries, t.withOrphans(k))
		}
		for _, query := range queries {
			rows, err := u.session.Rows(ctx, query+" LIMIT 1 LOCK IN SHARE MODE")
			if err != nil {
				return fmt.Errorf("checking the foreign key %s of %s: %w", flavor.Identifier(k.name), k.child, err)
			}
			if len(rows) > 0 {
				return protocol.Failf(protocol.CauseRowsChanged, "undoing the change of %s would leave rows of %s without their parent in %s (foreign key %s). "+
					"Nothing was changed. Undo the later transaction on those rows too, or %s", t.row(rows[0][0]), k.child, k.parent, flavor.Identifier(k.name), useInto)
			}
		}
	}
	return nil
}

// withoutParent selects the keys of the changed rows whose parent is missing.
func (t *table) withoutParent(k *foreignKey) string {
	var linked, set []string
	for i, name := range k.from {
		linked = append(linked, "p."+flavor.Identifier(k.to[i])+" = l."+flavor.Identifier(name))
		set = append(set, "l."+flavor.Identifier(name)+" IS NOT NULL")
	}
	return fmt.Sprintf("SELECT STRAIGHT_JOIN %s FROM %s s JOIN %s l ON %s LEFT JOIN %s p ON %s WHERE %s AND p.%s IS NULL",
		t.keyText(), t.staged, t.name, t.liveKey(), k.parent, strings.Join(linked, " AND "), strings.Join(set, " AND "), flavor.Identifier(k.to[0]))
}

// withOrphans selects the keys of the changed rows that had values which are gone, and to which a child still refers.
func (t *table) withOrphans(k *foreignKey) string {
	var child, parent []string
	for i, name := range k.to {
		c, _ := t.column(name)
		child = append(child, "c."+flavor.Identifier(k.from[i])+" = s."+c.name())
		parent = append(parent, "p."+c.Quoted()+" = s."+c.name())
	}
	return fmt.Sprintf("SELECT STRAIGHT_JOIN %s FROM %s s LEFT JOIN %s p ON %s JOIN %s c ON %s WHERE s.n %% 2 = 1 AND p.%s IS NULL",
		t.keyText(), t.staged, t.name, strings.Join(parent, " AND "), k.child, strings.Join(child, " AND "), flavor.Identifier(k.to[0]))
}
