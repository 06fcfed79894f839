package gtid

import (
	"cmp"
	"iter"
	"slices"
)

// The origins of a span that are not entries of a timeline. Entries count from 1.
const (
	// beforeTimeline is the history that the oldest entry inherited. Its authors are unknown.
	beforeTimeline = -1
	// offTimeline is what a server wrote outside its entries, and a range that is not resolved yet.
	offTimeline = 0
)

// span is the sequence numbers of one MariaDB domain that have one origin. A list of spans is ordered by compareSpans.
type span struct {
	domain uint32
	origin int
	// server wrote the span. Before the timeline it is only known for the last number, or 0, and does not identify the span.
	server    uint32
	intervals []interval
	// ranged is set if the span's first number was given, and does not follow from its last GTID.
	ranged bool
	// mixed is set for what the source of a replica cluster wrote. As before the timeline, server is only known for the
	// last number.
	mixed bool
}

func compareSpans(a, b span) int {
	c := cmp.Or(cmp.Compare(a.domain, b.domain), cmp.Compare(a.origin, b.origin))
	if c != 0 || a.origin != offTimeline {
		return c
	}
	return cmp.Compare(a.server, b.server)
}

// last is the highest number; 0 for the zero span.
func (s span) last() uint64 {
	if len(s.intervals) == 0 {
		return 0
	}
	return s.intervals[len(s.intervals)-1].last
}

// tip is the GTID of the last transaction.
func (s span) tip() position { return position{s.domain, s.server, s.last()} }

// only returns a list with the numbers first to last of this span's origin; it is empty if first is above last.
func (s span) only(first, last uint64) []span {
	if first > last {
		return nil
	}
	s.intervals = []interval{{first, last}}
	return []span{s}
}

func containsSpans(a, b []span) bool {
	for _, want := range b {
		i, found := slices.BinarySearchFunc(a, want, compareSpans)
		if !found || !containsIntervals(a[i].intervals, want.intervals) {
			return false
		}
	}
	return true
}

func equalSpans(a, b []span) bool {
	return slices.EqualFunc(a, b, func(x, y span) bool { return compareSpans(x, y) == 0 && slices.Equal(x.intervals, y.intervals) })
}

func unionSpans(a, b []span) []span {
	switch {
	case containsSpans(a, b):
		return a
	case containsSpans(b, a):
		return b
	}
	return combineSpans(a, b, unionIntervals)
}

func minusSpans(a, b []span) []span {
	if containsSpans(b, a) {
		return nil
	}
	return combineSpans(a, b, minusIntervals)
}

// combineSpans keeps what op leaves of each origin.
func combineSpans(a, b []span, op func(a, b []interval) []interval) []span {
	var out []span
	for len(a) > 0 || len(b) > 0 {
		var x, y, next span
		switch {
		case len(b) == 0 || len(a) > 0 && compareSpans(a[0], b[0]) < 0:
			x, next, a = a[0], a[0], a[1:]
		case len(a) == 0 || compareSpans(a[0], b[0]) > 0:
			y, next, b = b[0], b[0], b[1:]
		default:
			x, y, next, a, b = a[0], b[0], a[0], a[1:], b[1:]
		}
		if next.intervals = op(x.intervals, y.intervals); len(next.intervals) == 0 {
			continue
		}
		next.ranged = x.ranged || y.ranged
		if next.origin == beforeTimeline || next.mixed {
			next.server = authorOf(next.last(), x, y)
		}
		out = append(out, next)
	}
	return out
}

// authorOf is the server of the first span that ends in this number; 0 if none does.
func authorOf(number uint64, spans ...span) uint32 {
	for _, s := range spans {
		if s.last() == number {
			return s.server
		}
	}
	return 0
}

// selectSpans returns nil rather than an empty list, so that an empty set is the zero value.
func selectSpans(list []span, keep func(span) bool) []span {
	var out []span
	for _, s := range list {
		if keep(s) {
			out = append(out, s)
		}
	}
	return out
}

// inDomain returns a part of the list, which append does not overwrite.
func inDomain(list []span, domain uint32) []span {
	for len(list) > 0 && list[0].domain < domain {
		list = list[1:]
	}
	n := 0
	for n < len(list) && list[n].domain == domain {
		n++
	}
	return list[:n:n]
}

// upTo keeps the numbers that are not above a limit.
func upTo(list []span, limit uint64) []span {
	var above []span
	for _, s := range list {
		if s.last() > limit {
			above = append(above, s.only(limit+1, s.last())...)
		}
	}
	return combineSpans(list, above, minusIntervals)
}

// byDomain splits a list into one for each domain.
func byDomain(list []span) iter.Seq[[]span] {
	return func(yield func([]span) bool) {
		for rest := list; len(rest) > 0; {
			next := inDomain(rest, rest[0].domain)
			if !yield(next) {
				return
			}
			rest = rest[len(next):]
		}
	}
}

// top is the span with the highest number; the zero span if there is none.
func top(list []span) span {
	var best span
	for _, s := range list {
		if s.last() >= best.last() {
			best = s
		}
	}
	return best
}

// isPosition reports whether the spans of one domain are exactly what their last GTID resolves to.
func isPosition(list []span) bool {
	end := top(list)
	var all []interval
	var count uint64
	for _, s := range list {
		all, count = unionIntervals(all, s.intervals), count+countIntervals(s.intervals)
	}
	return !end.ranged && len(all) == 1 && all[0].first == 1 && count == end.last()
}

// Position returns a resolved MariaDB set as a position, the last GTID of each domain, which servers accept and which
// compares with what they report. Other sets are returned unchanged.
func (s Set) Position() Set {
	out := Set{sequences: s.sequences, positions: s.positions}
	for _, sp := range s.spans {
		out.positions = unionPositions(out.positions, []position{sp.tip()})
	}
	return out
}

// Tips returns only the last transaction of each domain of a resolved MariaDB set. It is empty for other sets.
func (s Set) Tips() Set {
	var out Set
	for list := range byDomain(s.spans) {
		end := top(list)
		out.spans = append(out.spans, end.only(end.last(), end.last())...)
	}
	return out
}
