package format

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// marker begins every name.
const marker = "6d617269-"

// run is consecutive transactions of one branch and domain.
type run struct {
	domain, server, branch uint32
	first, last            uint64
}

// parseRuns reads names, positions and ranges (0-1-5..9), by domain and number. It leaves out anything else.
func parseRuns(text string) (runs []run) {
	for element := range strings.SplitSeq(text, ",") {
		if rest, named := strings.CutPrefix(element, marker); named {
			runs = append(runs, parseNamed(rest)...)
		} else if r, ok := parseRange(element); ok {
			runs = append(runs, r)
		}
	}
	slices.SortStableFunc(runs, func(a, b run) int { return cmp.Or(cmp.Compare(a.domain, b.domain), cmp.Compare(a.first, b.first)) })
	return runs
}

func parseNamed(text string) (runs []run) {
	source, intervals, _ := strings.Cut(text, ":")
	name, err := hex.DecodeString(strings.ReplaceAll(source, "-", ""))
	if err != nil || len(name) != 12 {
		return nil
	}
	r := run{domain: binary.BigEndian.Uint32(name), server: binary.BigEndian.Uint32(name[4:]), branch: binary.BigEndian.Uint32(name[8:])}
	for interval := range strings.SplitSeq(intervals, ":") {
		first, last, _ := strings.Cut(interval, "-")
		if r.first, r.last = number(first), number(cmp.Or(last, first)); r.first > 0 {
			runs = append(runs, r)
		}
	}
	return runs
}

func parseRange(text string) (run, bool) {
	parts := strings.Split(text, "-")
	if len(parts) != 3 {
		return run{}, false
	}
	first, last, isRange := strings.Cut(parts[2], "..")
	if !isRange {
		first, last = "1", first
	}
	r := run{domain: uint32(number(parts[0])), server: uint32(number(parts[1])), first: number(first), last: number(last)}
	return r, r.first > 0 && r.first <= r.last
}

// number is 0 for other text.
func number(text string) uint64 {
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// setOf names runs. It leaves out one whose numbers exceed those of a GTID set, 2^63-2.
func setOf(runs []run) (set gtid.Set) {
	for _, r := range runs {
		text := fmt.Sprintf("%s%04x-%04x-%04x-%04x%08x:%d-%d",
			marker, r.domain>>16, r.domain&0xffff, r.server>>16, r.server&0xffff, r.branch, r.first, r.last)
		if one, err := gtid.Parse(text); err == nil {
			set = set.Union(one)
		}
	}
	return set
}

// IsPosition reports whether a set is a MariaDB position, as a server or a user states it.
func IsPosition(s gtid.Set) bool { return !s.IsEmpty() && !strings.Contains(s.String(), ":") }

// PositionText writes a named set for users and the status: a whole history as its position, anything else as ranges.
func PositionText(s gtid.Set) string {
	text := s.String()
	if !strings.HasPrefix(text, marker) {
		return text
	}
	runs := parseRuns(text)
	var positions, ranges []string
	whole, next := true, uint64(1)
	for i, r := range runs {
		whole, next = whole && r.first == next, r.last+1
		ranges = append(ranges, fmt.Sprintf("%d-%d-%d..%d", r.domain, r.server, r.first, r.last))
		if i == len(runs)-1 || runs[i+1].domain != r.domain {
			positions, next = append(positions, fmt.Sprintf("%d-%d-%d", r.domain, r.server, r.last)), 1
		}
	}
	if whole {
		return strings.Join(positions, ",")
	}
	return strings.Join(ranges, ",")
}

// PlainPosition is PositionText as a set, for reports and answers.
func PlainPosition(s gtid.Set) gtid.Set {
	var plain gtid.Set
	if text := s.String(); !strings.HasPrefix(text, marker) || plain.UnmarshalText([]byte(PositionText(s))) != nil {
		return s
	}
	return plain
}
