package flashback

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/reserved"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/redact"
)

// Changes are the row changes of some transactions. The caller must close them.
type Changes struct {
	// first is the earliest of the transactions, and transactions their number.
	first        gtid.Set
	transactions int
	// description is a format description event of the Cluster's flavor.
	description []byte
	tables      []*changed
	spool       *spool
	// inexact is the first reason why the changes do not show all that the transactions did, or empty.
	inexact string
	history history
}

// changed is what the transactions did to one table.
type changed struct {
	changeLog
	name   schema.Name
	logged binlog.TableMap
	counts protocol.RowCounts
	// lacking has, for each column, whether an image lacks it.
	lacking []bool
	// updated has, for each column, whether an update changed it. mayCascade is the same for the updates whose cascades
	// the log omits, and deletesMayCascade for such deletes.
	updated, mayCascade []bool
	deletesMayCascade   bool
	before, after       []binlog.Value
}

// Close frees the file.
func (c *Changes) Close() { _ = c.spool.file.Close() }

// add reads a transaction.
func (c *Changes) add(t *search.Transaction, walker *binlog.Walker) error {
	if c.transactions++; c.transactions == 1 {
		c.first, c.description = t.GTID, t.Chunk.Description
	}
	// A table that needs no undo is mapped to nil.
	mapped := map[uint64]*changed{}
	return t.Walk(walker, func(e *binlog.Event) error {
		if _, text, is, err := statementOf(e); is {
			c.addStatement(t.GTID, text)
			return err
		}
		if e.Type != binlog.TableMapEvent && e.Type.Operation() == "" {
			return nil
		}
		body, err := e.Body(math.MaxInt32)
		if err != nil {
			return err
		}
		if e.Type == binlog.TableMapEvent {
			return c.addMap(body, mapped)
		}
		rows, err := binlog.ParseRows(e.Type, body)
		if table := mapped[rows.TableID]; err == nil && table != nil {
			return c.addRows(table, rows)
		}
		return err
	})
}

// statementOf returns the beginning of an event's statement and its default database, if it is an event with a statement.
func statementOf(e *binlog.Event) (database, text string, is bool, err error) {
	// LOAD DATA in statement format has an event of its own.
	const limit, executeLoad = 1 << 20, 18
	if e.Type != binlog.QueryEvent && e.Type != binlog.QueryCompressedEvent {
		return "", "LOAD DATA", e.Type == executeLoad, nil
	}
	body, err := e.Body(limit)
	name, statement, _ := binlog.SplitQuery(body)
	if err == nil && e.Type == binlog.QueryCompressedEvent {
		name, statement, err = binlog.SplitCompressedQuery(body, limit)
	}
	return string(name), string(statement), true, err
}

func (c *Changes) addStatement(transaction gtid.Set, text string) {
	harmless := func(prefix string) bool { return strings.HasPrefix(text, prefix) }
	if !search.Delimits(text) && !slices.ContainsFunc([]string{"SAVEPOINT ", "XA COMMIT ", "XA ROLLBACK "}, harmless) {
		c.refuse("%s is logged as a statement, without the earlier rows: %s", transaction, excerpt(redact.Passwords(text)))
	}
}

func (c *Changes) refuse(format string, arguments ...any) {
	if c.inexact == "" {
		c.inexact = fmt.Sprintf(format, arguments...)
	}
}

func (c *Changes) addMap(body []byte, mapped map[uint64]*changed) error {
	m, err := binlog.ParseTableMap(body)
	if err != nil && !errors.Is(err, binlog.ErrColumnType) {
		return err
	}
	name := schema.Name{Schema: m.Database, Name: m.Table}
	if mapped[m.ID] = nil; reserved.WorkingDatabase(name.Schema) { // An undo writes to the ledger.
		return nil
	}
	i := slices.IndexFunc(c.tables, func(t *changed) bool { return t.name == name })
	if n := len(m.Columns); i < 0 {
		i = len(c.tables)
		c.tables = append(c.tables, &changed{
			changeLog: changeLog{spool: c.spool}, name: name, logged: m, lacking: make([]bool, n),
			updated: make([]bool, n), mayCascade: make([]bool, n), before: make([]binlog.Value, n), after: make([]binlog.Value, n),
		})
	}
	if !slices.Equal(c.tables[i].logged.Columns, m.Columns) {
		c.refuse("the columns of %s changed between the transactions", name)
	}
	mapped[m.ID] = c.tables[i]
	return nil
}

func (c *Changes) addRows(t *changed, rows binlog.Rows) error {
	switch {
	case reserved.NeverUsers(t.name.Schema):
		c.refuse("%s belongs to the server or the operator", t.name)
	case t.logged.Columns == nil:
		c.refuse("%s has a column in an outdated format, such as a DATETIME from MySQL 5.5", t.name)
	}
	if c.inexact != "" {
		t.counts.Updated++ // The remedy names the tables that have changes.
		return nil
	}
	for i := range t.lacking {
		t.lacking[i] = t.lacking[i] || rows.Lacks(i)
	}
	err := rows.Each(&t.logged, func(change binlog.Change) { t.note(change, rows.MayOmitCascades) })
	if errors.Is(err, binlog.ErrRowFormat) {
		c.refuse("the log has partial JSON updates or compressed rows of %s, from binlog_row_value_options or log_bin_compress", t.name)
		return c.addRows(t, rows)
	}
	return errors.Join(err, t.flush(blockSize))
}

func (t *changed) note(c binlog.Change, mayCascade bool) {
	t.add(c)
	operation := c.Operation()
	t.counts = t.counts.Plus(search.Counts(operation, 1))
	t.deletesMayCascade = t.deletesMayCascade || mayCascade && operation == binlog.Delete
	if operation != binlog.Update {
		return
	}
	t.split(c)
	for i := range t.updated {
		if t.differs(i) || t.lacking[i] {
			t.updated[i], t.mayCascade[i] = true, t.mayCascade[i] || mayCascade
		}
	}
}

// split sets before and after to the values of the images that a change has.
func (t *changed) split(c binlog.Change) {
	if c.Before != nil {
		t.logged.Split(c.Before, t.before)
	}
	if c.After != nil {
		t.logged.Split(c.After, t.after)
	}
}

// differs reports whether the update that was split last changes a column.
func (t *changed) differs(column int) bool { return !bytes.Equal(t.before[column], t.after[column]) }

// finish stores the last changes, and forgets the tables that were only locked.
func (c *Changes) finish() error {
	c.tables = slices.DeleteFunc(c.tables, func(t *changed) bool { return t.counts.Total() == 0 })
	for _, t := range c.tables {
		if err := t.flush(1); err != nil {
			return err
		}
	}
	return nil
}
