package tablerestore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// live is what the destination databases of the primary hold.
type live struct {
	// tables has the TABLE_TYPE of each table and view.
	tables map[schema.Name]string
	// triggers, foreignKeys and checks have names that are unique in a database.
	triggers, foreignKeys, checks attachments
	// checksPerTable is set if the name of a check is unique only in its table.
	checksPerTable bool
	// numbered are the tables with a default that uses a sequence.
	numbered []schema.Name
	// references are the foreign keys of any database that point into a destination.
	references []reference
}

// attachment is a trigger or a constraint.
type attachment struct {
	name  string
	table schema.Name
}

type attachments []attachment

// of returns the names of those on a table.
func (all attachments) of(table schema.Name) (names []string) {
	for _, a := range all {
		if a.table == table {
			names = append(names, a.name)
		}
	}
	return names
}

// holder returns the table that uses a name in a database. Some servers ignore the case of these names.
func (all attachments) holder(database, name string) (schema.Name, bool) {
	i := slices.IndexFunc(all, func(a attachment) bool { return a.table.Schema == database && strings.EqualFold(a.name, name) })
	if i < 0 {
		return schema.Name{}, false
	}
	return all[i].table, true
}

type reference struct {
	name          string
	child, parent schema.Name
}

func (p *primary) readLive(ctx context.Context) (*live, error) {
	l := &live{tables: map[schema.Name]string{}}
	in := " IN " + quotedList(p.job.Destinations())
	name := func(r []string) schema.Name { return schema.Name{Schema: r[0], Name: r[1]} }
	attach := func(to *attachments) func([]string) {
		return func(r []string) { *to = append(*to, attachment{r[2], name(r)}) }
	}
	onlyToReplace := "" // the query may open every table of the server
	if !p.job.Replace {
		onlyToReplace = " AND FALSE"
	}
	constraints := "SELECT TABLE_SCHEMA, TABLE_NAME, CONSTRAINT_NAME FROM information_schema.TABLE_CONSTRAINTS WHERE TABLE_SCHEMA" + in
	for _, q := range []struct {
		query string
		take  func([]string)
	}{
		{"SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_TYPE FROM information_schema.TABLES WHERE TABLE_SCHEMA" + in, func(r []string) { l.tables[name(r)] = r[2] }},
		{"SELECT EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE, TRIGGER_NAME FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA" + in, attach(&l.triggers)},
		{constraints + " AND CONSTRAINT_TYPE = 'FOREIGN KEY'", attach(&l.foreignKeys)},
		{constraints + " AND CONSTRAINT_TYPE = 'CHECK'", attach(&l.checks)},
		{"SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.COLUMNS WHERE COLUMN_DEFAULT LIKE '%val(`%`.`%' AND TABLE_SCHEMA" + in + onlyToReplace,
			func(r []string) { l.numbered = append(l.numbered, name(r)) }},
		{"SHOW COLUMNS FROM information_schema.CHECK_CONSTRAINTS LIKE 'TABLE_NAME'", func([]string) { l.checksPerTable = true }},
		{"SELECT TABLE_SCHEMA, TABLE_NAME, CONSTRAINT_NAME, REFERENCED_TABLE_SCHEMA, REFERENCED_TABLE_NAME FROM information_schema.KEY_COLUMN_USAGE" +
			" WHERE ORDINAL_POSITION = 1 AND REFERENCED_TABLE_SCHEMA" + in + onlyToReplace, func(r []string) {
			l.references = append(l.references, reference{r[2], name(r), name(r[3:])})
		}},
	} {
		var rows [][]string
		err := p.patiently(ctx, "reading the Cluster's tables", func() (err error) {
			rows, err = p.Rows(ctx, q.query)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("checking the destination: %w", err)
		}
		for _, r := range rows {
			q.take(r)
		}
	}
	return l, nil
}

// quotedList returns names as the operand of IN. Without any it matches no name.
func quotedList(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = flavor.Quote(name)
	}
	return "(" + cmp.Or(strings.Join(quoted, ", "), "''") + ")"
}
