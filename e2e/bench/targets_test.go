package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func addRuns(t *testing.T, to *table, n int, way, side string, r result) {
	t.Helper()
	for range n {
		if err := to.add(way, side, r); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTargetsAreRatiosToTheBareGroup(t *testing.T) {
	file := filepath.Join(t.TempDir(), "results")
	table := opened(t, file)
	addRuns(t, table, 1, "node", bareGroup, result{direct: 8 * time.Second, steal: 0.031})
	addRuns(t, table, 1, "node", productAcks, result{service: 4 * time.Second})
	addRuns(t, table, 1, "cut", productAcks, result{service: 6 * time.Second})
	addRuns(t, table, 1, "leader", productAcks, result{service: 12 * time.Second})
	addRuns(t, table, 1, "node", mariadbAcks, result{service: 4 * time.Second, lost: 1, rejoin: failed})
	got := printed(opened(t, file))
	for _, want := range []string{
		"ours-acks, node 4.000 s / 4.000 s (1) 8.000 s / 8.000 s (1) 0.500 0.650 met",
		"ours-acks, cut 6.000 s / 6.000 s (1) 8.000 s / 8.000 s (1) 0.750 0.650 missed",
		"ours-acks, leader 12.000 s / 12.000 s (1) 8.000 s / 8.000 s (1) 1.500 1.625 met",
		"mariadb-acks, node 4.000 s / 4.000 s (1) 8.000 s / 8.000 s (1) 0.500 0.650 missed",
		"mariadb-acks, cut - 8.000 s / 8.000 s (1) - 0.650 not measured",
		"CPU steal, gr: at most 3.1% in a run",
	} {
		if !slices.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, strings.Join(got, "\n"))
		}
	}
}

func TestEveryPrimaryMustRejoin(t *testing.T) {
	table := opened(t, "")
	expect := func(result, count string) {
		t.Helper()
		if got := table.rejoinVerdict(); !strings.HasPrefix(got, result+":") || !strings.Contains(got, count) {
			t.Errorf("got %q, want %s with %s", got, result, count)
		}
	}
	addRuns(t, table, 10, "kill", productAcks, result{rejoin: rejoined})
	addRuns(t, table, 10, "node", productAcks, result{rejoin: rejoined})
	addRuns(t, table, 10, "cut", mariadbAcks, result{rejoin: recloned})
	expect("too few runs", "20 of 20")
	addRuns(t, table, 10, "cut", productAcks, result{rejoin: rejoined})
	expect("met", "30 of 30")
	addRuns(t, table, 1, "cut", productAcks, result{rejoin: recloned})
	expect("missed", "30 of 31")
}

func TestOnlyMissingRunsAreMeasured(t *testing.T) {
	table := opened(t, "")
	addRuns(t, table, 3, "node", bareGroup, result{direct: time.Second})
	addRuns(t, table, 3, "node", mariadbAcks, result{direct: time.Second})
	addRuns(t, table, 2, "cut", mariadbAcks, result{direct: time.Second})
	o := options{runs: 3, ways: ways, targets: true}
	for side, want := range map[string][]string{bareGroup: nil, product: nil, mariadbAcks: {"cut", "leader"}} {
		if got := o.missingWays(table, side); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", side, got, want)
		}
	}
}

func TestStagesAreTimedFromTheLastWrite(t *testing.T) {
	line := newTimeline(true)
	at := func(ms int) time.Time { return line.begin.Add(time.Duration(ms) * time.Millisecond) }
	line.reach(stageLease, at(1))
	line.startStages()
	line.reach(stageRecorded, at(2100))
	line.reach(stageLease, at(2400))
	line.reach(stageRecorded, at(2500))
	if got, want := line.stages(at(100)), "transition recorded 2000, lease taken 2300"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
