package gtid

import (
	"slices"
	"strconv"
)

// TimelineEntry is one primary generation of a MariaDB cluster.
type TimelineEntry struct {
	Generation int64  `json:"generation"`
	ServerID   uint32 `json:"serverID"`
	// Handoff is the unresolved position that the server had when it was promoted.
	Handoff Set `json:"handoff,omitzero"`
	// Lossless reports whether the handoff includes every commit that the previous primary confirmed to a client.
	Lossless bool `json:"lossless,omitempty"`
}

// Timeline is the history of a cluster's primaries, as far as it is needed to interpret the GTIDs that servers report.
// Code that compares servers reads GTIDs through it and then uses plain set arithmetic. It is immutable.
//
// A MySQL set names the source of every transaction and needs no history: the zero value is the timeline of every
// MySQL cluster, and resolves nothing.
//
// For MariaDB, each entry is a source of its own, like a MySQL server UUID. It continues the history of its handoff, so
// the entries form a tree, and a position is a path in it. The current history is the path through the newest entry.
// Sets are comparable only if the same timeline resolved them.
type Timeline struct {
	// A pointer keeps structs that hold a Timeline comparable. It is nil for MySQL.
	primaries *primaries
}

type primaries struct {
	entries []TimelineEntry
	// inherited is the resolved handoff of each entry.
	inherited [][]span
	// local is the sorted server IDs of the cluster's own instances, if the newest entry is a source.
	local []uint32
}

func (t Timeline) entries() []TimelineEntry {
	if t.IsZero() {
		return nil
	}
	return t.primaries.entries
}

func (t Timeline) inherited() [][]span {
	if t.IsZero() {
		return nil
	}
	return t.primaries.inherited
}

// NewTimeline returns the timeline of a MariaDB cluster. Without entries nothing is known about its history, so two
// positions are comparable only in the domains where they name the same server.
func NewTimeline(entries ...TimelineEntry) Timeline {
	t := Timeline{&primaries{}}
	for _, e := range entries {
		t = t.Append(e)
	}
	return t
}

// IsZero reports whether this is the timeline of a MySQL cluster.
func (t Timeline) IsZero() bool { return t.primaries == nil }

// Entries returns the entries, oldest first. The source of a replica cluster has none.
func (t Timeline) Entries() []TimelineEntry { return slices.Clone(t.recorded()) }

// Extends reports whether sets that an earlier timeline resolved are comparable with those of this one: entries were
// only appended, and not to an empty timeline.
func (t Timeline) Extends(earlier Timeline) bool {
	if t.Follows() != earlier.Follows() || t.Follows() && !slices.Equal(t.primaries.local, earlier.primaries.local) {
		return false
	}
	n := len(earlier.entries())
	if n == 0 || n > len(t.entries()) {
		return n == len(t.entries())
	}
	return slices.EqualFunc(t.entries()[:n], earlier.entries(), func(a, b TimelineEntry) bool {
		return a.Generation == b.Generation && a.ServerID == b.ServerID && a.Handoff.Equal(b.Handoff)
	})
}

// Append returns the timeline with a new primary. What earlier primaries wrote beyond its handoff is no longer part of
// the current history. It replaces entries of the same or a later generation.
func (t Timeline) Append(e TimelineEntry) Timeline {
	n := len(t.entries())
	for n > 0 && t.entries()[n-1].Generation >= e.Generation {
		n--
	}
	t = Timeline{&primaries{entries: t.entries()[:n:n], inherited: t.inherited()[:n:n]}}
	inherited := t.Resolve(e.Handoff).spans
	if n == 0 {
		inherited = nil
		for _, p := range e.Handoff.Position().positions {
			inherited = unionSpans(inherited, span{domain: p.domain, origin: beforeTimeline, server: p.server}.only(1, min(p.number, maxNumber)))
		}
	}
	return Timeline{&primaries{entries: append(t.entries(), e), inherited: append(t.inherited(), inherited)}}
}

// Parse reads GTID text from a Cluster's status, a lease or an annotation, and resolves it.
func (t Timeline) Parse(text string) (Set, error) {
	if t.IsZero() {
		return Parse(text)
	}
	s, err := ParseAny(text)
	return t.Resolve(s), err
}

// Resolve returns a reported set as explicit intervals, on which Minus and Count are exact. A MySQL set already is, and
// so is a resolved one.
//
// A GTID belongs to the newest entry of its server that started below its number. History before the oldest entry is
// compared by number alone. Any other GTID is off the timeline. A position does not show where it forked, so its server
// counts as the author of all numbers since the preceding handoff.
func (t Timeline) Resolve(s Set) Set {
	if t.IsZero() || len(s.positions) == 0 && len(s.spans) == 0 {
		return s
	}
	out := Set{sequences: s.sequences, spans: selectSpans(s.spans, func(sp span) bool { return sp.origin != offTimeline })}
	for _, sp := range s.spans {
		if sp.origin != offTimeline {
			continue
		}
		for _, iv := range sp.intervals {
			out.spans = unionSpans(out.spans, t.resolveRange(sp, iv))
		}
	}
	for _, p := range s.positions {
		out.spans = unionSpans(out.spans, t.history(p))
	}
	return out
}

// resolveRange attributes a range from its last transaction backwards: a server can have consecutive entries.
func (t Timeline) resolveRange(sp span, iv interval) []span {
	var out []span
	for iv.last >= iv.first {
		origin := top(t.history(position{sp.domain, sp.server, iv.last}))
		first := max(iv.first, origin.intervals[len(origin.intervals)-1].first)
		origin.ranged = sp.ranged
		out, iv.last = unionSpans(out, origin.only(first, iv.last)), first-1
	}
	return out
}

// history is all transactions of one domain up to a GTID.
func (t Timeline) history(p position) []span {
	p.number = min(p.number, maxNumber)
	if p.number == 0 {
		return nil
	}
	for i := range slices.Backward(t.entries()) {
		inherited := inDomain(t.inherited()[i], p.domain)
		end := top(inherited)
		switch {
		case t.wrote(i, p.server) && end.last() < p.number:
			own := span{domain: p.domain, origin: i + 1, server: p.server, mixed: t.isSource(i)}
			return append(inherited, own.only(end.last()+1, p.number)...)
		case end.tip() == p:
			return inherited
		case i == 0 && p.number < end.last():
			return span{domain: p.domain, origin: beforeTimeline, server: p.server}.only(1, p.number)
		}
	}
	return t.offTimeline(p)
}

// offTimeline is the history of a GTID that no entry wrote.
func (t Timeline) offTimeline(p position) []span {
	var before []span
	for i := range slices.Backward(t.entries()) {
		before = inDomain(t.inherited()[i], p.domain)
		if top(before).last() < p.number {
			break
		}
	}
	before = upTo(before, p.number-1)
	return unionSpans(before, span{domain: p.domain, origin: offTimeline, server: p.server}.only(top(before).last()+1, p.number))
}

// line is the history of an entry's server in one domain, up to a number.
func (t Timeline) line(entry int, domain uint32, limit uint64) []span {
	inherited := inDomain(t.inherited()[entry], domain)
	own := span{domain: domain, origin: entry + 1, server: t.entries()[entry].ServerID}
	return append(upTo(inherited, limit), own.only(top(inherited).last()+1, limit)...)
}

// ResolveReplica is Resolve for the executed position of a server that has applied and received up to these positions
// as a replica. They show where its own writes begin, and which foreign transactions its source sent.
func (t Timeline) ResolveReplica(server string, executed, applied, received Set) Set {
	all := t.Resolve(executed)
	id, ok := ParseServerID(server)
	if !ok || len(t.entries()) == 0 || len(executed.positions) == 0 {
		return all
	}
	out := Set{sequences: all.sequences}
	for list := range byDomain(all.spans) {
		switch end := top(list); {
		case end.origin == beforeTimeline || end.origin == len(t.entries()) || containsSpans(t.inherited()[len(t.entries())-1], list):
		case end.server == id:
			list = writtenAfter(list, inDomain(t.Resolve(applied).spans, end.domain))
		case end.origin == offTimeline:
			if sent := inDomain(t.Resolve(received).spans, end.domain); top(sent).last() > end.last() {
				list = upTo(sent, end.last())
			}
		}
		out.spans = append(out.spans, list...)
	}
	return out
}

// writtenAfter corrects a history that ends in its server's own transactions, unless it wrote them as the primary: they
// follow what it applied.
func writtenAfter(executed, applied []span) []span {
	end, base := top(executed), top(applied)
	if len(applied) == 0 || base.last() >= end.last() || end.origin != offTimeline && end.origin >= base.origin {
		return executed
	}
	end.ranged = true
	return unionSpans(applied, end.only(base.last()+1, end.last()))
}

// BySource returns the transactions of a resolved set that originated on the server with this UUID or decimal
// server_id. Of a MariaDB server that was the primary more than once, only the newest entry counts. Of an unresolved
// position it returns the domains whose last transaction is that server's.
func (t Timeline) BySource(s Set, server string) Set {
	if len(s.positions) == 0 && len(s.spans) == 0 {
		return s.BySource(server)
	}
	id, ok := ParseServerID(server)
	if !ok {
		return s.BySource(server)
	}
	origin := t.newestOf(id) + 1
	return Set{
		positions: filter(s.positions, func(p position) bool { return p.server == id }),
		spans:     selectSpans(s.spans, func(sp span) bool { return sp.origin == origin && sp.server == id }),
	}
}

// newestOf is the index of a server's newest entry; -1 if it has none.
func (t Timeline) newestOf(server uint32) int {
	for i, e := range slices.Backward(t.recorded()) {
		if e.ServerID == server {
			return i
		}
	}
	return -1
}

// ParseServerID reads a decimal MariaDB server_id. ok is false for other text, such as a MySQL server UUID.
func ParseServerID(text string) (id uint32, ok bool) {
	if len(text) > len("4294967295") {
		return 0, false
	}
	n, err := strconv.ParseUint(text, 10, 32)
	return uint32(n), err == nil
}
