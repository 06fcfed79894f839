package gtid

import "slices"

// MaxTimelineEntries is the most entries that Prune keeps.
const MaxTimelineEntries = 256

// beyond is what a set has outside the history of an entry's server.
func (t Timeline) beyond(entry int, s Set) []span {
	var out []span
	for list := range byDomain(s.spans) {
		out = append(out, combineSpans(list, t.line(entry, list[0].domain, maxNumber), minusIntervals)...)
	}
	return out
}

// Forked returns the transactions of a resolved set that are not part of the current history. It is empty for MySQL
// and while there is no entry.
func (t Timeline) Forked(s Set) Set {
	if len(t.entries()) == 0 {
		return Set{}
	}
	return Set{spans: t.beyond(len(t.entries())-1, s)}
}

// Proves reports whether a resolved MariaDB set is known to be part of the current history. A position before the
// oldest entry is not: it may be a fork with lower numbers.
func (t Timeline) Proves(s Set) bool {
	if len(t.entries()) == 0 || !t.Forked(s).IsEmpty() {
		return false
	}
	return !slices.ContainsFunc(s.Tips().spans, func(end span) bool {
		return end.origin == beforeTimeline && end.tip() != top(inDomain(t.inherited()[0], end.domain)).tip()
	})
}

// Inherited reports whether the newest primary certainly had a resolved MariaDB set when it was promoted. It is
// stricter than Proves: a server that lost transactions and was promoted again assigns their GTIDs a second time, so a
// GTID that two entries could have written is no evidence.
func (t Timeline) Inherited(s Set) bool {
	if !t.Proves(s) || !containsSpans(t.inherited()[len(t.entries())-1], s.spans) {
		return false
	}
	return !slices.ContainsFunc(s.Tips().spans, func(end span) bool {
		return end.origin > 0 && slices.ContainsFunc(t.entries()[:end.origin-1], func(e TimelineEntry) bool { return e.ServerID == end.server })
	})
}

// CouldSend reports whether a resolved set fits the history that a server had when it was last the primary. A re-cloned
// MariaDB server keeps its server_id, so a replica that names it as its source may hold what the discarded data had.
// Transactions off the timeline fit: a primary logs them when a client replays a binary log. In a replica cluster
// any instance can have been the primary without an entry, so the current history fits.
func (t Timeline) CouldSend(server string, s Set) bool {
	id, ok := ParseServerID(server)
	if !ok || t.newestOf(id) < 0 {
		return true
	}
	fits := func(entry int) bool {
		return !slices.ContainsFunc(t.beyond(entry, s), func(sp span) bool { return sp.origin != offTimeline })
	}
	return fits(t.newestOf(id)) || t.Follows() && fits(len(t.entries())-1)
}

// Prune drops the oldest entries that are not needed to judge these sets: each of them is part of the current history
// and has passed the next entry's handoff. Beyond MaxTimelineEntries it drops needed entries too, and reports that as
// truncated. The sets may be unresolved, or resolved by t.
func (t Timeline) Prune(keep ...Set) (pruned Timeline, truncated bool) {
	if len(t.entries()) < 2 || t.Follows() {
		return t, false
	}
	first, resolved := len(t.entries())-1, make([]Set, len(keep))
	for i, s := range keep {
		resolved[i] = t.Resolve(s)
		first = min(first, t.entered(resolved[i]))
	}
	for first > 0 && !t.canStartAt(first, resolved) {
		first--
	}
	if least := len(t.entries()) - MaxTimelineEntries; first < least {
		first, truncated = least, true
	}
	if first == 0 {
		return t, false
	}
	return NewTimeline(t.entries()[first:]...), truncated
}

// entered is the index of the newest entry of which a resolved set has a transaction. It is 0 for a fork.
func (t Timeline) entered(s Set) int {
	if !t.Forked(s).IsEmpty() {
		return 0
	}
	newest := 0
	for _, sp := range s.spans {
		newest = max(newest, sp.origin-1)
	}
	return newest
}

// canStartAt reports whether the entries before this one can be dropped. No later primary may have been promoted with a
// fork of them, and no set may still be within them in any domain.
func (t Timeline) canStartAt(entry int, keep []Set) bool {
	base := t.inherited()[entry]
	for _, later := range t.inherited()[entry+1:] {
		if !containsSpans(base, selectSpans(later, func(sp span) bool { return sp.origin != offTimeline && sp.origin <= entry })) {
			return false
		}
	}
	shared := combineSpans(base, t.inherited()[len(t.entries())-1], intersectIntervals)
	return !slices.ContainsFunc(keep, func(s Set) bool { return !containsSpans(s.spans, shared) })
}
