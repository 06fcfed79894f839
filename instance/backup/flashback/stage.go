package flashback

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/binlog"
)

// createStaged returns the statement that creates the staged table.
func (t *table) createStaged() string {
	columns := join(t.stored(), ", ", func(c column) string {
		definition, _ := c.staging()
		if slices.ContainsFunc(t.key, func(k column) bool { return k.position == c.position }) {
			return c.name() + " " + definition + " NOT NULL"
		}
		return c.name() + " " + definition + " NULL"
	})
	return fmt.Sprintf("CREATE TABLE %s (n bigint NOT NULL, %s, PRIMARY KEY (%s, n)) ENGINE=InnoDB ROW_FORMAT=DYNAMIC", t.staged, columns, t.keyNames())
}

// stage inserts a table's images into its staged table.
func (u *Undo) stage(ctx context.Context, t *table, sent func(bytes int) error) error {
	stored := t.stored()
	m := &binlog.TableMap{ID: 1, Database: t.staged.Schema, Table: t.staged.Name, Columns: []binlog.Column{{Type: binlog.TypeLongLong}}}
	for _, c := range stored {
		_, logged := c.staging()
		m.Columns = append(m.Columns, logged)
	}
	var image binlog.Image
	row := make([]binlog.Value, len(m.Columns))
	insert := func(s *binlog.RowsStatement, n int64, values []binlog.Value) {
		row[0] = binary.LittleEndian.AppendUint64(row[0][:0], uint64(n)) // #nosec G115 -- a count
		for i, c := range stored {
			row[i+1] = values[c.position]
		}
		image = binlog.AppendImage(image[:0], row)
		s.Add(binlog.Change{After: image})
	}
	for _, b := range t.blocks {
		changes, err := t.read(b)
		if err != nil {
			return err
		}
		s := binlog.NewRowsStatement(u.description, m, time.Now())
		for i, c := range changes {
			n := 2 * (b.first + int64(i))
			if t.split(c); c.Before != nil && (u.allImages || c.After == nil || t.movesKey()) {
				insert(s, n, t.before)
			}
			if c.After != nil {
				insert(s, n+1, t.after)
			}
		}
		if err := u.session.Exec(ctx, s.Text(), resetClock); err != nil {
			return fmt.Errorf("staging the rows of %s: %w", t.name, err)
		}
		if err := sent(b.size); err != nil {
			return err
		}
	}
	return nil
}

// resetClock follows BINLOG statements, which leave the session's clock at their time.
const resetClock = "SET timestamp = DEFAULT"

// Copy is a table with the earlier rows of a live table.
type Copy struct{ Of, Name schema.Name }

// CopyEarlier creates a table beside each staged one, with the rows that the transactions changed or deleted as they were before.
// It needs Options.ForCopies.
func (u *Undo) CopyEarlier(ctx context.Context) (copies []Copy, rows int64, err error) {
	for _, t := range u.tables {
		name := schema.Name{Schema: t.staged.Schema, Name: t.staged.Name + "_earlier"}
		columns := slices.DeleteFunc(t.stored(), func(c column) bool { return c.Stored })
		err := u.session.Exec(ctx, fmt.Sprintf("CREATE TABLE %s LIKE %s", name, t.name),
			fmt.Sprintf("INSERT INTO %s (%s) SELECT %s FROM (SELECT %s, MIN(n) AS n FROM %s GROUP BY %[4]s) g JOIN %[5]s s ON %s AND s.n = g.n WHERE s.n %% 2 = 0",
				name, join(columns, ", ", column.Quoted), join(columns, ", ", func(c column) string { return "s." + c.name() }),
				t.keyNames(), t.staged, t.sameKey("s", "g")))
		if err != nil {
			return nil, 0, fmt.Errorf("copying the earlier rows of %s: %w", t.name, err)
		}
		var count int64
		if err := scan(ctx, u.session, "SELECT ROW_COUNT()", &count); err != nil {
			return nil, 0, err
		}
		copies, rows = append(copies, Copy{Of: t.name, Name: name}), rows+count
	}
	return copies, rows, nil
}
