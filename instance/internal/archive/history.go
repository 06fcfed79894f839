package archive

import (
	"cmp"
	"slices"
	"time"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// history is a catalog without its dead branches, in the order of commit.
type history struct {
	bases    []Manifest
	steps    []step
	disowned gtid.Set
	// head is every transaction that the index knows to have been committed, until the time up to which that is all.
	head  gtid.Set
	until time.Time
	// group is set for the history of a replication group.
	group bool
}

// step is a span with the history before and after it.
type step struct {
	Span
	from, to gtid.Set
}

func (c Catalog) history() history {
	x := c.index()
	h := history{bases: c.Usable(), disowned: x.Disowned, head: x.Missing.Minus(x.Disowned), until: x.Until, group: x.Group != nil}
	for _, s := range x.Spans {
		if x.Disowned.Contains(s.GTIDs) {
			continue
		}
		// A span that builds on a disowned transaction stays unreachable: from keeps that transaction.
		to := s.Before.Union(s.GTIDs.Minus(x.Disowned))
		h.steps = append(h.steps, step{Span: s, from: s.Before, to: to})
		h.head = h.head.Union(to.Minus(x.Disowned))
	}
	// A gap is filled after later chunks were written, so the order of writing is not that of history.
	slices.SortStableFunc(h.steps, func(a, b step) int { return cmp.Compare(a.from.Count(), b.from.Count()) })
	return h
}

// walk returns the steps that lead on from a set, and how far they get.
func (h history) walk(from gtid.Set) (steps []step, reached gtid.Set) {
	if h.group {
		return h.walkGroup(from)
	}
	reached = from
	for _, s := range h.steps {
		if reached.Contains(s.from) && s.to.Contains(reached) && !reached.Contains(s.to) {
			steps, reached = append(steps, s), s.to
		}
	}
	return steps, reached
}

// current reports whether a base with all that follows it, reached, is the latest state that the store knows.
func (h history) current(base Manifest, reached gtid.Set) bool {
	// The second case is a backup from after a failover that no archiver has seen: the index is on a dead branch.
	return reached.Contains(h.head) || base.ConsistentAt.After(h.until) && !h.head.Contains(base.GTIDs)
}

// completeUntil is the time up to which nothing was committed besides what a walk has reached.
func (h history) completeUntil(reached gtid.Set) time.Time {
	if reached.Contains(h.head) {
		return h.until
	}
	var until time.Time
	for _, s := range h.steps {
		if s.to.Equal(reached) {
			until = later(until, s.Until)
			if !overlaps(s.GTIDs, h.disowned) {
				until = later(until, s.LastCommit)
			}
		}
	}
	return until
}

// Windows returns the time ranges that can be recovered, oldest first, and whether a base reaches the archive's end.
// If so, and anything was ever archived, the last window is that base's.
func (c Catalog) Windows() (windows []protocol.Window, recoverable bool) {
	return c.history().windows()
}

func (h history) windows() (windows []protocol.Window, recoverable bool) {
	for _, base := range h.bases {
		_, reached := h.walk(base.GTIDs)
		w := protocol.Window{From: base.ConsistentAt, To: h.completeUntil(reached)}
		current := h.current(base, reached)
		recoverable = recoverable || current
		last := len(windows) - 1
		switch {
		case last >= 0 && !w.From.After(windows[last].To):
			windows[last].To = later(windows[last].To, w.To)
		case !w.To.Before(w.From):
			windows = append(windows, w)
		case current && !h.until.IsZero() && (last < 0 || !windows[last].To.Equal(h.until)):
			// The archiver has not passed this backup yet; its window is about to open.
			windows = append(windows, protocol.Window{From: w.From, To: w.From})
		}
	}
	return windows, recoverable
}
