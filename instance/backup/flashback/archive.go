package flashback

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/search"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/termtext"
)

// The archive is read again after firstPoll, doubling up to lastPoll, while it lacks recent transactions.
const firstPoll, lastPoll = 10 * time.Millisecond, 500 * time.Millisecond

// Source is the archive of the Cluster.
type Source struct {
	// Read returns its present content.
	Read func(context.Context) (repository.Archive, error)
	// Wait is how long the archiver may need for a transaction that has committed.
	Wait     time.Duration
	Progress store.ReportProgress
	// Remedy returns the command that restores tables as they were before a transaction.
	Remedy func(tables []string, before gtid.Set) string
}

// await returns the archive once it has these numbers (format.LineNumbers). Otherwise it returns those that it lacks.
func (s Source) await(ctx context.Context, numbers gtid.Set) (a repository.Archive, lacks gtid.Set, err error) {
	for end, pauses := time.Now().Add(s.Wait), clock.Backoff(firstPoll, lastPoll); ; {
		if err := store.Retry(ctx, func() (err error) { a, err = s.Read(ctx); return err }); err != nil {
			return a, lacks, err
		}
		lacks = numbers.Minus(format.LineNumbers(search.Archived(a)))
		if lacks.IsEmpty() || time.Now().After(end) || isLost(a, lacks) {
			return a, lacks, nil
		}
		s.Progress.Start(protocol.StepWaiting+": the archive lacks the latest transactions", 0)
		if !clock.Sleep(ctx, pauses.Step()) {
			return a, lacks, ctx.Err()
		}
	}
}

// isLost reports whether an archive will never have one of these numbers.
func isLost(a repository.Archive, numbers gtid.Set) bool {
	lost := a.Content.Expired.GTIDs
	if a.Content.Index != nil {
		lost = lost.Union(a.Content.Index.Missing)
	}
	return !numbers.Intersect(format.LineNumbers(lost)).IsEmpty()
}

// Read copies the changes of some transactions to a file in dir. It refuses those that cannot be undone, as far as the
// archive shows that.
func Read(ctx context.Context, s Source, selected protocol.Transactions, dir string) (*Changes, error) {
	file, err := newSpool(dir)
	if err != nil {
		return nil, err
	}
	c := &Changes{spool: file, history: history{Source: s}}
	if err := c.read(ctx, selected); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

func (c *Changes) read(ctx context.Context, selected protocol.Transactions) error {
	h := &c.history
	a, _, err := h.await(ctx, numbersOf(selected))
	if err != nil {
		return err
	}
	archived := search.Archived(a)
	var want gtid.Set
	for _, s := range selected {
		want = want.Union(format.LineOf(archived).Last(s))
	}
	if !archived.Contains(want) {
		return notArchived(want.Minus(archived))
	}
	h.Progress.Start(protocol.StepPlanning, 0)
	var walker binlog.Walker
	defer walker.Close()
	err = search.Each(ctx, a, want, func(t *search.Transaction) error {
		if !selected.Has(t.GTID) { // MariaDB has this number with another server ID.
			return notArchived(t.GTID)
		}
		if c.transactions == 0 {
			h.skipped = t.Chunk.Before
		}
		return c.add(t, &walker)
	})
	if err == nil {
		err = c.finish()
	}
	switch {
	case err != nil:
		return err
	case c.inexact != "":
		return c.refusal(c.inexact)
	case len(c.tables) == 0:
		return protocol.Failf(protocol.CauseNotUndoable, "%s changed no rows; check the GTID with kubectl cnmsql backup find", selected)
	}
	return c.checkHistory(ctx, a)
}

// numbersOf returns the selected transactions as format.LineNumbers does.
func numbersOf(selected protocol.Transactions) (numbers gtid.Set) {
	for _, s := range selected {
		numbers = numbers.Union(format.LineNumbers(format.LineOf(s).Last(s)))
	}
	return numbers
}

func notArchived(transactions gtid.Set) error {
	return protocol.Failf(protocol.CauseNotUndoable, "the Cluster's own archive does not have %s; check the GTID with kubectl cnmsql backup find. "+
		"If that shows it in the archive of an earlier Cluster, use the restore command that it prints", transactions)
}

// history is what happened after the first of the transactions.
type history struct {
	Source
	// skipped are the archived transactions that precede it, or have been checked. begun is true once it was passed.
	skipped gtid.Set
	begun   bool
	// droppedKey is a transaction that may have dropped a foreign key, or empty.
	droppedKey gtid.Set
}

// checkUpTo is checkHistory for everything that a server has executed.
func (c *Changes) checkUpTo(ctx context.Context, executed gtid.Set) error {
	a, lacks, err := c.history.await(ctx, format.LineNumbers(executed).Minus(format.LineNumbers(c.history.skipped)))
	switch {
	case err != nil:
		return err
	case !lacks.IsEmpty():
		return c.refusal(fmt.Sprintf("the archive lacks the later transactions %.200s, which may have DDL on the tables; see kubectl cnmsql status", lacks))
	}
	return c.checkHistory(ctx, a)
}

// checkHistory refuses the changes if the archive has later DDL on their tables. It reads no transaction twice.
func (c *Changes) checkHistory(ctx context.Context, a repository.Archive) error {
	h, archived := &c.history, search.Archived(a)
	var walker binlog.Walker
	defer walker.Close()
	err := search.Each(ctx, a, archived.Minus(h.skipped), func(t *search.Transaction) error {
		if h.begun = h.begun || t.GTID.Equal(c.first); !h.begun || !t.IsDDL() {
			return nil
		}
		return t.Walk(&walker, func(e *binlog.Event) error {
			database, text, is, err := statementOf(e)
			if is {
				c.checkDDL(t.GTID, search.RedefinitionOf(text, database))
			}
			return err
		})
	})
	if err != nil {
		return err
	}
	if h.skipped = h.skipped.Union(archived); c.inexact != "" {
		return c.refusal(c.inexact)
	}
	return nil
}

func (c *Changes) checkDDL(transaction gtid.Set, r search.Redefinition) {
	if r.DropsForeignKey {
		c.history.droppedKey = transaction
	}
	for _, t := range c.tables {
		if r.Affects(t.name.Schema, t.name.Name) {
			c.refuse("the later transaction %s has DDL on %s", transaction, t.name)
		}
	}
}

// refusal returns the error for changes that cannot be undone exactly. Its remedy restores their tables, and some others.
func (c *Changes) refusal(why string, others ...schema.Name) error {
	var names []string
	for _, t := range c.tables {
		others = append(others, t.name)
	}
	for _, name := range others {
		names = append(names, name.Schema+"."+name.Name)
	}
	slices.Sort(names)
	return protocol.Failf(protocol.CauseNotUndoable, "%s. Nothing was changed. To get the earlier rows, run: %s", why,
		c.history.Remedy(slices.Compact(names), c.first))
}

// excerpt returns the beginning of a user's text, on one line.
func excerpt(text string) string {
	return termtext.Escape(fmt.Sprintf("%.80s", strings.Join(strings.Fields(text), " ")))
}
