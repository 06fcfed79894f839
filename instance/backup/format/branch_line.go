package format

import "cnmsql.co/operator/internal/mysql/gtid"

// Line is a named set without forks, such as what one server has executed or one chunk holds. Within it, domain and
// number identify a transaction. It is empty for a MySQL set.
type Line struct{ runs []run }

// LineOf prepares a named set for lookups.
func LineOf(named gtid.Set) Line { return Line{parseRuns(named.String())} }

func (l Line) clip(to run) (runs []run) {
	for _, r := range l.runs {
		if r.first, r.last = max(r.first, to.first), min(r.last, to.last); r.domain == to.domain && r.first <= r.last {
			runs = append(runs, r)
		}
	}
	return runs
}

// Select returns the line's transactions with the numbers of a position, of ranges, or of a set that another timeline
// has named.
func (l Line) Select(s gtid.Set) gtid.Set {
	if len(l.runs) == 0 {
		return s
	}
	return l.Parse(s.String())
}

// Parse is Select for text. What it cannot read selects nothing.
func (l Line) Parse(text string) gtid.Set {
	var runs []run
	for _, r := range parseRuns(text) {
		runs = append(runs, l.clip(r)...)
	}
	return setOf(runs)
}

// Last names the last transaction of a position in one domain, such as that of a GTID event. If the line lacks it, the
// position is returned, which no named set contains.
func (l Line) Last(position gtid.Set) gtid.Set {
	if len(l.runs) == 0 {
		return position
	}
	r, ok := parseRange(position.String())
	r.first = r.last
	if one := setOf(l.clip(r)); ok && !one.IsEmpty() {
		return one
	}
	return position
}

// Before returns known with everything that precedes a GTID in its domain. That adds nothing unless a log skips numbers.
func (l Line) Before(known, position gtid.Set) gtid.Set {
	if len(l.runs) == 0 {
		return known
	}
	r, _ := parseRange(position.String())
	if r.last < 2 || known.Contains(setOf(l.clip(run{domain: r.domain, first: r.last - 1, last: r.last - 1}))) {
		return known
	}
	r.last--
	return known.Union(setOf(l.clip(r)))
}

// LineNumbers returns a position or a named set without its branches, so that the two can be compared.
func LineNumbers(s gtid.Set) gtid.Set {
	runs := parseRuns(s.String())
	if len(runs) == 0 {
		return s
	}
	for i := range runs {
		runs[i].server, runs[i].branch = 0, 0
	}
	return setOf(runs)
}
