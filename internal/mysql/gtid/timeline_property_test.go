package gtid_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// written is one transaction; its number is its place in a history.
type written struct {
	generation int64
	server     uint32
}

// history is the explicit model of a position: every transaction of two domains.
type history [2][]written

func (h history) position(t *rapid.T) gtid.Set {
	var parts []string
	for domain, log := range h {
		if len(log) > 0 {
			parts = append(parts, fmt.Sprintf("%d-%d-%d", domain, log[len(log)-1].server, len(log)))
		}
	}
	s, err := gtid.ParseMariaDB(strings.Join(parts, ","))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// beyond counts the transactions that other lacks.
func (h history) beyond(other history) uint64 {
	var n uint64
	for domain, log := range h {
		for i, w := range log {
			if i >= len(other[domain]) || other[domain][i] != w {
				n++
			}
		}
	}
	return n
}

// drawPrefix is a replica of a history.
func drawPrefix(t *rapid.T, h history) history {
	for domain, log := range h {
		h[domain] = slices.Clone(log[:len(log)-rapid.IntRange(0, min(len(log), 4)).Draw(t, "behind")])
	}
	return h
}

// drawCluster restores a backup, then promotes replicas of any earlier primary. It returns each primary's history. A
// server is promoted again only beyond the numbers it has used, because a reused GTID is ambiguous.
func drawCluster(t *rapid.T) (gtid.Timeline, []history) {
	restored := slices.Repeat([]written{{server: 50}}, rapid.IntRange(0, 5).Draw(t, "restored"))
	timeline, all := gtid.NewTimeline(), []history{{restored, nil}}
	used := map[uint32][2]int{}
	for generation := range int64(rapid.IntRange(1, 7).Draw(t, "generations")) {
		h := all[0]
		if generation > 0 {
			h = drawPrefix(t, all[len(all)-1-rapid.IntRange(0, min(len(all)-2, 1)).Draw(t, "follows")])
		}
		server := rapid.Uint32Range(1, 3).Draw(t, "server")
		for used[server][0] > len(h[0]) || used[server][1] > len(h[1]) {
			server += 3
		}
		timeline = timeline.Append(gtid.TimelineEntry{Generation: generation + 1, ServerID: server, Handoff: h.position(t)})
		for domain := range h {
			h[domain] = slices.Concat(h[domain], slices.Repeat([]written{{generation + 1, server}}, rapid.IntRange(0, 5).Draw(t, "writes")))
		}
		used[server], all = [2]int{len(h[0]), len(h[1])}, append(all, h)
	}
	return timeline, all[1:]
}

func TestResolvedPositionsCompareLikeExplicitHistories(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		timeline, all := drawCluster(t)
		x, y := drawPrefix(t, rapid.SampledFrom(all).Draw(t, "x")), drawPrefix(t, rapid.SampledFrom(all).Draw(t, "y"))
		a, b := timeline.Resolve(x.position(t)), timeline.Resolve(y.position(t))
		more := a.Minus(b)
		if more.Count() != x.beyond(y) || b.Contains(a) != (x.beyond(y) == 0) || !a.Intersect(b).Union(more).Equal(a) {
			t.Fatalf("%s minus %s is %s, want %d transactions", a, b, more, x.beyond(y))
		}
		if got, want := timeline.Forked(a), x.beyond(all[len(all)-1]); got.IsEmpty() != (want == 0) {
			t.Fatalf("%s is forked by %s, want %d transactions", a, got, want)
		}
		if a.String() != x.position(t).String() || !a.Position().Equal(x.position(t)) || !timeline.Resolve(a).Equal(a) {
			t.Fatalf("%s became %s", x.position(t), a)
		}
		for _, s := range []gtid.Set{more, a.Union(b), a.Intersect(b), a.Tips()} {
			if again, err := timeline.Parse(s.String()); err != nil || !again.Equal(s) {
				t.Fatalf("%s was read as %s, %v", s, again, err)
			}
		}
	})
}

func TestPruningChangesNoComparisonOfWhatItKeeps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		timeline, all := drawCluster(t)
		x, y := drawPrefix(t, rapid.SampledFrom(all).Draw(t, "x")), drawPrefix(t, all[len(all)-1])
		pruned, _ := timeline.Prune(x.position(t), y.position(t))
		a, b := pruned.Resolve(x.position(t)), pruned.Resolve(y.position(t))
		if a.Minus(b).Count() != x.beyond(y) || b.Minus(a).Count() != y.beyond(x) {
			t.Fatalf("%s and %s differ by %s and %s on %v", a, b, a.Minus(b), b.Minus(a), pruned.Entries())
		}
	})
}
