package flashback

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// Session is one connection to the primary, with REPEATABLE READ.
type Session interface {
	Exec(ctx context.Context, statements ...string) error
	Rows(ctx context.Context, query string) ([][]string, error)
	Each(ctx context.Context, query string, visit func([]sql.RawBytes) error) error
	Columns(ctx context.Context, table schema.Name) ([]schema.Column, error)
	Dialect() *flavor.Dialect
}

// Options configure an Undo.
type Options struct {
	// Staging is an empty database. It must exist for Stage.
	Staging string
	// ForCopies prepares for CopyEarlier instead of Apply.
	ForCopies bool
	// SkipConflicts leaves the rows alone that have changed since, instead of refusing.
	SkipConflicts bool
}

// Undo undoes changes in one session.
type Undo struct {
	*Changes
	session Session
	options Options
	tables  []*table
	// allImages is false if the image before an update that keeps the key is not needed.
	allImages bool
}

// useInto ends a message about conflicts.
const useInto = "set into (--into) to get the earlier rows in tables of their own"

// New reads the definitions of the changed tables, and refuses what cannot be undone there. It changes nothing.
func New(ctx context.Context, s Session, c *Changes, o Options) (*Undo, error) {
	u := &Undo{Changes: c, session: s, options: o, allImages: o.ForCopies || c.transactions > 1}
	for n, changed := range c.tables {
		t := &table{changed: changed, staged: schema.Name{Schema: o.Staging, Name: "t" + strconv.Itoa(n)}}
		switch why, err := t.describe(ctx, s); {
		case err != nil:
			return nil, fmt.Errorf("reading the definition of %s: %w", t.name, err)
		case why != "":
			return nil, c.refusal(t.name.String() + " " + why)
		}
		u.tables = append(u.tables, t)
	}
	keys, err := u.readForeignKeys(ctx)
	if err != nil {
		return nil, err
	}
	return u, u.refuseCascades(keys)
}

// executed returns the transactions of a server that its archiver uploads.
func executed(ctx context.Context, s Session) (gtid.Set, error) {
	var text string
	if err := scan(ctx, s, s.Dialect().Facts.Executed, &text); err != nil {
		return gtid.Set{}, err
	}
	set, err := gtid.ParseAny(text)
	return set.WithoutSource(flavor.HeartbeatSource), err
}

// RefuseUnknown refuses transactions that a server has not executed.
func RefuseUnknown(ctx context.Context, s Session, selected protocol.Transactions) error {
	all, err := executed(ctx, s)
	if err == nil && !format.LineNumbers(all).Contains(numbersOf(selected)) {
		return protocol.Failf(protocol.CauseNotUndoable, "the primary has not executed %s; check the GTID with kubectl cnmsql backup find", selected)
	}
	return err
}

// scan reads the one value of a query.
func scan[T string | int64](ctx context.Context, s Session, query string, into *T) error {
	var value sql.Null[T]
	err := s.Each(ctx, query, func(values []sql.RawBytes) error { return value.Scan(string(values[0])) })
	if *into = value.V; err != nil {
		return fmt.Errorf("%s: %w", query, err)
	}
	return nil
}

// Size returns the size of the changes, in bytes.
func (c *Changes) Size() int64 { return c.spool.size }

// Stage creates and fills the staged tables. It calls sent with each part of Size, and can be repeated.
func (u *Undo) Stage(ctx context.Context, sent func(bytes int) error) error {
	// After a format description, MySQL expects a GTID from the log. MariaDB would log the text of each BINLOG statement too.
	setting := "gtid_next = 'AUTOMATIC'"
	if binlog.IsMariaDB(u.description) {
		setting = "binlog_annotate_row_events = OFF"
	}
	if err := u.session.Exec(ctx, binlog.Statement(u.description), "SET SESSION "+setting); err != nil {
		return fmt.Errorf("starting to apply row events: %w", err)
	}
	for _, t := range u.tables {
		if err := u.session.Exec(ctx, "DROP TABLE IF EXISTS "+t.staged.String(), t.createStaged()); err != nil {
			return fmt.Errorf("creating a staging table for %s: %w", t.name, err)
		}
		if err := u.stage(ctx, t, sent); err != nil {
			return err
		}
	}
	return nil
}

// Outcome is what an undo does.
type Outcome struct {
	// Tables and Rows count what is changed back.
	Tables int32
	Rows   int64
	// Summary has the undone changes of each table.
	Summary   string
	Conflicts Conflicts
}

// check refuses the changes if their tables have had DDL up to now. It returns the foreign keys. In a transaction, no DDL
// can follow before that ends.
func (u *Undo) check(ctx context.Context) ([]*foreignKey, error) {
	for _, t := range u.tables {
		err := u.session.Exec(ctx, "SELECT 1 FROM "+t.name.String()+" LIMIT 0")
		if sqlconn.HasErrno(err, errno.NoSuchTable) {
			return nil, u.refusal(t.name.String() + " no longer exists")
		}
		if err != nil {
			return nil, err
		}
	}
	all, err := executed(ctx, u.session)
	if err != nil {
		return nil, err
	}
	if err := u.checkUpTo(ctx, all); err != nil {
		return nil, err
	}
	keys, err := u.readForeignKeys(ctx)
	if err != nil {
		return nil, err
	}
	return keys, u.refuseCascades(keys)
}

// Preview returns what Apply would do with SkipConflicts. It locks no rows, and does not check unique and foreign keys.
func (u *Undo) Preview(ctx context.Context) (Outcome, error) {
	if _, err := u.check(ctx); err != nil {
		return Outcome{}, err
	}
	return u.run(ctx, false)
}

// Apply undoes the staged changes in the session's open transaction. After an error, the caller must roll that back.
func (u *Undo) Apply(ctx context.Context) (Outcome, error) {
	keys, err := u.check(ctx)
	if err != nil {
		return Outcome{}, err
	}
	outcome, err := u.run(ctx, true)
	for _, t := range u.tables {
		if err == nil {
			err = u.checkForeignKeys(ctx, t, keys)
		}
	}
	return outcome, err
}

func (u *Undo) run(ctx context.Context, apply bool) (o Outcome, err error) {
	u.history.Progress.Start(protocol.StepPublishing, 0)
	for _, t := range u.tables {
		if err := u.findConflicts(ctx, t, apply, &o.Conflicts); err != nil {
			return o, err
		}
	}
	if apply && o.Conflicts.Count > 0 && !u.options.SkipConflicts {
		return o, protocol.Failf(protocol.CauseRowsChanged, "%s. Nothing was changed. Set undo.skipConflicts (--skip-conflicts) to undo the others, or %s",
			o.Conflicts, useInto)
	}
	var summary []string
	for _, t := range u.tables {
		counts, err := u.invert(ctx, t, apply)
		if err != nil {
			return o, err
		}
		if counts.Total() > 0 {
			o.Tables, o.Rows, summary = o.Tables+1, o.Rows+counts.Total(), append(summary, fmt.Sprintf("%s (%s)", t.name, counts))
		}
	}
	o.Summary = shortlist.Of(summary)
	return o, nil
}

// invert counts a table's changes without conflicts and, with apply, undoes them. Foreign keys are not checked, so the order
// of the tables does not matter.
func (u *Undo) invert(ctx context.Context, t *table, apply bool) (counts protocol.RowCounts, err error) {
	for _, b := range slices.Backward(t.blocks) {
		changes, err := t.read(b)
		if err != nil {
			return counts, err
		}
		s := binlog.NewRowsStatement(u.description, &t.logged, time.Now())
		s.Omit = t.lacking
		for i, c := range slices.Backward(changes) {
			switch skip, err := t.skips(c, b.first+int64(i)); {
			case err != nil:
				return counts, err
			case !skip:
				s.Add(binlog.Change{Before: c.After, After: c.Before})
				counts = counts.Plus(search.Counts(c.Operation(), 1))
			}
		}
		if text := s.Text(); apply && text != "" {
			if err := u.session.Exec(ctx, text, resetClock); err != nil {
				return counts, t.explain(err)
			}
		}
	}
	return counts, nil
}

// skips reports whether the nth change is one of a row with a conflict.
func (t *table) skips(c binlog.Change, n int64) (bool, error) {
	before, after := t.conflicts(2*n), t.conflicts(2*n+1)
	if before == after || c.Operation() != binlog.Update {
		return before || after, nil
	}
	if t.split(c); t.movesKey() {
		return false, protocol.Failf(protocol.CauseRowsChanged, "a row of %s has changed since, and cannot be skipped because the transaction changed its key. "+
			"Nothing was changed. Undo the later transaction too, or %s", t.name, useInto)
	}
	return true, nil
}

func (t *table) explain(err error) error {
	if sqlconn.HasErrno(err, errno.DuplicateEntry) {
		return protocol.Failf(protocol.CauseRowsChanged, "a later row of %s has a unique value that the undo would bring back: %s. "+
			"Nothing was changed. Change that row, or %s", t.name, excerpt(err.Error()), useInto)
	}
	return fmt.Errorf("undoing the changes of %s: %w", t.name, err)
}
