package format

import (
	"cmp"
	"slices"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// maxDonorLag is twice the lag up to which a replica is chosen for a backup.
const maxDonorLag = 2 * time.Minute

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
	// faulty and lost are the base backups and spans that this reader cannot use. They are not in bases and steps.
	faulty []Manifest
	lost   []Span
	// judged is the time up to which base backups are known to belong to this history; zero if that is not recorded.
	judged time.Time
	// catalog is where the history came from.
	catalog Catalog
}

// step is a span with the history before and after it.
type step struct {
	Span
	from, to gtid.Set
}

func (c Catalog) history() history {
	x := c.index()
	h := history{disowned: x.Disowned, head: x.Missing.Minus(x.Disowned), until: x.Until, group: x.Group != nil, catalog: c}
	if !x.Judged.IsZero() {
		h.judged = later(x.Judged, x.Until)
	}
	for _, m := range c.Usable() {
		if m.Fault != nil {
			h.faulty = append(h.faulty, m)
		} else {
			h.bases = append(h.bases, m)
		}
	}
	for _, s := range x.Spans {
		if x.Disowned.Contains(s.GTIDs) {
			continue
		}
		// A span that builds on a disowned transaction stays unreachable: from keeps that transaction.
		to := s.Before.Union(s.GTIDs.Minus(x.Disowned))
		if h.head = h.head.Union(to.Minus(x.Disowned)); s.Fault != nil {
			h.lost = append(h.lost, s)
		} else {
			h.steps = append(h.steps, step{Span: s, from: s.Before, to: to})
		}
	}
	// A gap is filled after later chunks were written, so the order of writing is not that of history.
	slices.SortStableFunc(h.steps, func(a, b step) int { return cmp.Compare(a.from.Count(), b.from.Count()) })
	return h
}

// lone reports whether a base backup is later than anything an archiver has seen. The server may have been reset in
// between, so nothing is replayed on it.
func (h history) lone(base Manifest) bool {
	return h.catalog.Index == nil || !h.judged.IsZero() && base.ConsistentAt.After(h.judged)
}

// departs reports whether a lone base backup lacks transactions, and replication lag does not explain it.
func (h history) departs(base Manifest) bool {
	if !h.lone(base) {
		return false
	}
	lacks := func(set gtid.Set, at time.Time) bool {
		return at.Before(base.StartedAt.Add(-maxDonorLag)) && !base.GTIDs.Contains(set.Minus(h.disowned))
	}
	x := h.catalog.index()
	return h.replaces(base) || lacks(x.Missing, h.judged) ||
		slices.ContainsFunc(x.Spans, func(s Span) bool { return lacks(s.GTIDs, s.LastCommit) }) ||
		slices.ContainsFunc(slices.Concat(h.bases, h.faulty), func(m Manifest) bool { return lacks(m.GTIDs, m.ConsistentAt) })
}

// mayFollowReset reports whether a base backup can have other data than a plan that contains its GTIDs.
func (h history) mayFollowReset(m Manifest, plan Plan) bool {
	if !h.lone(m) {
		return false
	}
	// Even equal sets prove nothing about a time that no archiver has seen.
	unseen := m.StartedAt.After(later(h.judged, plan.Base.ConsistentAt).Add(maxDonorLag))
	return unseen || h.departs(m) || h.lone(plan.Base) && !plan.End.Equal(m.GTIDs)
}

// walk returns the steps that lead on from a base backup, and how far they get.
func (h history) walk(base Manifest) (steps []step, reached gtid.Set) {
	switch {
	case h.lone(base):
		return nil, base.GTIDs
	case h.group:
		return h.walkGroup(base.GTIDs)
	}
	reached = base.GTIDs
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
	return reached.Contains(h.head) || h.departs(base) || base.ConsistentAt.After(h.until) && !h.head.Contains(base.GTIDs)
}

// completeUntil is the time up to which nothing was committed besides what a walk has reached.
func (h history) completeUntil(reached gtid.Set) time.Time {
	if reached.Contains(h.head) {
		return h.until
	}
	var until time.Time
	for _, s := range h.steps {
		// Until counts a span's dead transactions, and the primary may have those again with their original times.
		if s.to.Equal(reached) && s.Dead.IsEmpty() {
			until = later(until, s.Until)
			switch {
			case overlaps(s.GTIDs, h.disowned):
			case len(h.catalog.index().Timeline) > 0:
				until = later(until, s.FirstCommit) // On MariaDB, LastCommit is an upper bound that later commits can share.
			default:
				until = later(until, s.LastCommit)
			}
		}
	}
	return until
}

// Windows returns the time ranges that can be recovered, oldest first, and whether a base reaches the archive's end.
// If so, and anything was ever archived, the last window is that base's.
func (c Catalog) Windows() (windows []protocol.Window, recoverable bool) {
	for _, one := range slices.Backward(c.Histories()) {
		var own []protocol.Window
		own, recoverable = one.history().windows()
		windows = append(windows, own...)
	}
	return windows, recoverable
}

func (h history) windows() (windows []protocol.Window, recoverable bool) {
	for _, base := range h.bases {
		_, reached := h.walk(base)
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
	for _, s := range h.steps {
		if !s.Unobserved.To.IsZero() {
			windows = without(windows, s.Unobserved)
		}
	}
	return windows, recoverable
}
