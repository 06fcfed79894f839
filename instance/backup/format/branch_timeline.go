package format

import (
	"fmt"
	"hash/crc32"
	"slices"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// LineTimeline lists a MariaDB Cluster's primaries, oldest first. It is empty for MySQL.
type LineTimeline []gtid.TimelineEntry

func (t LineTimeline) index(e gtid.TimelineEntry) int {
	return slices.IndexFunc(t, func(o gtid.TimelineEntry) bool {
		return o.Generation == e.Generation && o.ServerID == e.ServerID && o.Handoff.Equal(e.Handoff)
	})
}

// Extend appends the entries of a later reading that follow the last common one. Without a common entry, as after a
// lost status, it appends all.
func (t LineTimeline) Extend(later LineTimeline) LineTimeline {
	from := len(later)
	for from > 0 && t.index(later[from-1]) < 0 {
		from--
	}
	return append(slices.Clip(t), later[from:]...)
}

// History names everything up to a position. The server in the position selects its latest branch that reaches there.
func (t LineTimeline) History(position gtid.Set) gtid.Set {
	return each(position, t.history)
}

// Primary is History for a position of the last entry's primary, whose clients can log under any server ID.
func (t LineTimeline) Primary(position gtid.Set) gtid.Set {
	return each(position, func(tip run) []run {
		if last := len(t) - 1; last >= 0 && t.handoff(last, tip.domain).last < tip.last {
			return t.along(last, tip)
		}
		return t.history(tip)
	})
}

// Backup is History for a position that was read soon after the timeline was then. A branch from after that time counts
// only if no earlier one fits: it may reuse the numbers. The donor followed the primary of that time, so a branch that had
// already ended does not fit beyond that primary's handoff.
func (t LineTimeline) Backup(position gtid.Set, then LineTimeline) gtid.Set {
	if len(then) == 0 {
		return t.History(position)
	}
	all := t.Extend(then)
	known := all.index(then[len(then)-1]) + 1
	return each(position, func(tip run) []run {
		n, oldest := known, 0
		if known > 0 && all.handoff(known-1, tip.domain).last < tip.last {
			oldest = known - 1
		}
		for n < len(all) && all[:n].author(tip) < oldest {
			n++
		}
		return all[:n].history(tip)
	})
}

func each(position gtid.Set, history func(tip run) []run) gtid.Set {
	if !IsPosition(position) {
		return position
	}
	var runs []run
	for _, tip := range parseRuns(position.String()) {
		runs = append(runs, history(tip)...)
	}
	return setOf(runs)
}

// handoff is where an entry begins in a domain. Its last number is 0 if the domain was still empty.
func (t LineTimeline) handoff(i int, domain uint32) run {
	for _, r := range slices.Backward(parseRuns(t[i].Handoff.String())) {
		if r.domain == domain {
			return r
		}
	}
	return run{domain: domain}
}

// author finds the latest entry that can have written a transaction; -1 if there is none.
func (t LineTimeline) author(tip run) int {
	for i, e := range slices.Backward(t) {
		if (e.ServerID == tip.server || e.ServerID == anyServer) && t.handoff(i, tip.domain).last < tip.last {
			return i
		}
	}
	return -1
}

// history returns the runs up to a transaction.
func (t LineTimeline) history(tip run) []run {
	if tip.last == 0 {
		return nil
	}
	if i := t.author(tip); i >= 0 {
		return t.along(i, tip)
	}
	for i := range slices.Backward(t) {
		if start := t.handoff(i, tip.domain); start.last < tip.last {
			// No recorded primary wrote it, so nothing is known since the last handoff before it.
			unknown := run{domain: tip.domain, server: tip.server, branch: ^t.branch(i), first: start.last + 1, last: tip.last}
			return append(t.before(i, start), unknown)
		}
	}
	return t.root(tip)
}

// along returns the runs up to a transaction of entry i.
func (t LineTimeline) along(i int, tip run) []run {
	start := t.handoff(i, tip.domain)
	return append(t.before(i, start), run{domain: tip.domain, server: t[i].ServerID, branch: t.branch(i), first: start.last + 1, last: tip.last})
}

// before returns the runs up to the handoff of entry i. A handoff has several ranges if it includes local writes.
func (t LineTimeline) before(i int, handoff run) (runs []run) {
	if i == 0 {
		return t.root(handoff)
	}
	for _, r := range parseRuns(t[i].Handoff.String()) {
		if r.domain == handoff.domain {
			runs = append(runs, Line{t[:i].history(r)}.clip(r)...)
		}
	}
	return runs
}

// root is history from before the first entry. Only its numbers are known, and the server that wrote the last of it.
func (t LineTimeline) root(tip run) []run {
	if tip.last == 0 {
		return nil
	}
	r := run{domain: tip.domain, server: tip.server, first: 1, last: tip.last}
	if len(t) > 0 {
		r.server = t.handoff(0, tip.domain).server
	}
	return []run{r}
}

func (t LineTimeline) branch(i int) uint32 {
	return crc32.ChecksumIEEE(fmt.Appendf(nil, "%d %s", t[i].Generation, t[i].Handoff))
}
