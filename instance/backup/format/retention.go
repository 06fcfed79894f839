package format

import (
	"slices"
	"time"
)

// Grace is how long expired objects stay, so that a recovery that planned with them can finish.
const Grace = 24 * time.Hour

// Kept are the usable bases that retention keeps, oldest first. If the recovery window needs only snapshots, they begin
// with the newest base whose data is in the store, because no snapshot survives the loss of its Kubernetes cluster.
func (c Catalog) Kept(retention time.Duration, now time.Time) []Manifest {
	kept := c.windowBases(retention, now)
	if slices.ContainsFunc(kept, Manifest.inStore) {
		return kept
	}
	all := c.windowBases(0, now)
	for n, base := range slices.Backward(all) {
		if base.inStore() {
			return all[n:]
		}
	}
	return kept
}

// HeldBack reports whether Kept has bases only because no later one is in the store.
func (c Catalog) HeldBack(retention time.Duration, now time.Time) bool {
	return len(c.Kept(retention, now)) > len(c.windowBases(retention, now))
}

// windowBases are the usable bases that a recovery window needs, oldest first: the newest readable one from before its
// start, and all later ones. A retention of 0 needs all.
func (c Catalog) windowBases(retention time.Duration, now time.Time) (kept []Manifest) {
	for _, one := range c.Histories() {
		own := one.history().kept(retention, now)
		kept = slices.Concat(own, kept)
		if retention > 0 && len(own) > 0 && !own[0].ConsistentAt.After(now.Add(-retention)) {
			break // The window begins in this history.
		}
	}
	return kept
}

// kept is windowBases within one history, without the bases that have a fault.
func (h history) kept(retention time.Duration, now time.Time) []Manifest {
	first := 0
	for n, base := range h.bases {
		if retention == 0 || base.ConsistentAt.After(now.Add(-retention)) {
			break
		}
		// After a reverted upgrade, the Cluster cannot open the bases of the other version.
		if newest := h.bases[len(h.bases)-1].Server; base.Server.Version != h.bases[first].Server.Version && newest.Restores(base.Server) != nil {
			continue
		}
		// Without an index, a dead branch shows only in that the newest base lacks it.
		if (h.catalog.Index != nil || h.bases[len(h.bases)-1].GTIDs.Contains(base.GTIDs)) && !h.overtakes(h.bases[first], base) {
			first = n
		}
	}
	return h.bases[first:]
}

// overtakes reports whether an older base leads further than a newer one, which a lagging replica can cause.
func (h history) overtakes(older, newer Manifest) bool {
	_, far := h.walk(older)
	_, near := h.walk(newer)
	return far.Contains(near) && !near.Contains(far) && !h.departs(newer)
}

// Expire returns the catalog's Expired with everything added that precedes the recovery window.
func (c Catalog) Expire(retention time.Duration, now time.Time) Expired {
	e := c.Expired
	e.Format = Format
	kept := c.Kept(retention, now)
	if retention == 0 || len(kept) == 0 {
		return e
	}
	start := now.Add(-retention)
	if kept[0].ConsistentAt.Before(start) {
		start = kept[0].ConsistentAt
	}
	for _, base := range c.Bases {
		// Only a base from a dead branch can be older than the oldest kept one and still within the window.
		if base.ConsistentAt.Before(start) {
			e = e.WithBase(base.ID, now)
		}
	}
	e.Spans = slices.Clone(e.Spans)
	for n, one := range c.Histories() {
		own := slices.DeleteFunc(one.Usable(), func(m Manifest) bool { return m.ConsistentAt.Before(start) })
		if n == 0 && len(own) > 0 {
			e.GTIDs, e.History = c.expiredGTIDs().Union(common(own)), c.index().From
		}
		for _, s := range one.superseded(own) {
			if s.LastCommit.Before(start) {
				e.Spans = append(e.Spans, ExpiredSpan{Writer: s.Writer, First: s.First, Last: s.Last, At: now})
			}
		}
	}
	return e
}

// superseded are the spans that none of a history's remaining bases needs.
func (c Catalog) superseded(bases []Manifest) []Span {
	x := c.index()
	if len(bases) == 0 && x.closed {
		return x.Spans
	}
	if len(bases) == 0 || len(x.Spans) == 0 {
		return nil
	}
	floor := common(bases)
	// The last span may still grow, and the one that ends at the oldest base shows how long that state lasted.
	return slices.DeleteFunc(slices.Clone(x.Spans[:len(x.Spans)-1]), func(s Span) bool {
		return !floor.Contains(s.GTIDs.Minus(x.Disowned)) || s.after().Minus(x.Disowned).Equal(floor)
	})
}

// WithBase returns e with one more expired base.
func (e Expired) WithBase(id string, now time.Time) Expired {
	e.Bases = append(slices.Clip(e.Bases), ExpiredBase{ID: id, At: now})
	return e
}

// Pending returns e without the entries that a prune run has dealt with: those past their grace period, except spans
// that the stored index still lists. Without an index every span stays.
func (e Expired) Pending(listed *Index, now time.Time) Expired {
	e.Bases = slices.DeleteFunc(slices.Clone(e.Bases), func(b ExpiredBase) bool { return now.Sub(b.At) >= Grace })
	spans := listed.AllSpans()
	e.Spans = slices.DeleteFunc(slices.Clone(e.Spans), func(gone ExpiredSpan) bool {
		return listed != nil && now.Sub(gone.At) >= Grace &&
			!slices.ContainsFunc(spans, func(s Span) bool { return gone.holds(s.Writer, s.First, s.Last) })
	})
	return e
}

// Needs reports whether deleting a base would cost the archive its last usable backup or a part of its recovery window.
// Without a retention policy only the last usable base and the only one that reaches the archive's end are needed.
// A snapshot does not replace the last base in the store.
func (c Catalog) Needs(id string, retention time.Duration, now time.Time) bool {
	is := func(m Manifest) bool { return m.ID == id }
	kept := c.Kept(retention, now)
	if !slices.ContainsFunc(kept, is) {
		return false
	}
	without := c
	without.Bases = slices.DeleteFunc(slices.Clone(c.Bases), is)
	windows, recoverable := c.Windows()
	remaining, stillRecoverable := without.Windows()
	switch others := without.Kept(0, now); {
	case len(others) == 0, recoverable && !stillRecoverable:
		return true
	case slices.ContainsFunc(kept, Manifest.inStore) && !slices.ContainsFunc(others, Manifest.inStore):
		return true
	case retention == 0:
		return false
	case kept[0].ID == id:
		return true
	}
	return !slices.Equal(windows, remaining)
}

// Obsolete reports whether a chunk can be deleted: it expired more than Grace ago, or an earlier writer stored it that
// long ago and no successor adopted it. Without an index nothing is obsolete.
func (c Catalog) Obsolete(w Writer, n int64, stored, now time.Time) bool {
	if c.Index == nil {
		return false
	}
	lists := func(x Index) bool {
		return slices.ContainsFunc(x.Spans, func(s Span) bool { return s.Writer == w && s.First <= n && n <= s.Last })
	}
	if lists(*c.Index) || slices.ContainsFunc(c.Index.Earlier, lists) {
		return false
	}
	for _, e := range c.Expired.Spans {
		if e.holds(w, n, n) {
			return now.Sub(e.At) >= Grace
		}
	}
	return w.Compare(c.Index.Writer) < 0 && now.Sub(stored) >= Grace
}
