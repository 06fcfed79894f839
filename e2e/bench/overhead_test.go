package main

import (
	"slices"
	"testing"
	"time"
)

func TestOurGroupThroughItsServiceIsComparedWithTheBareGroup(t *testing.T) {
	const ms = time.Millisecond
	table := opened(t, "")
	for _, service := range []time.Duration{7700 * ms, 9000 * ms, 7000 * ms} {
		add(t, table, "kill", productGroup, service, 6000*ms)
	}
	add(t, table, "kill", bareGroup, 0, 6500*ms)
	add(t, table, "switchover", productGroup, 1500*ms, 200*ms)
	add(t, table, "switchover", bareGroup, 0, 100*ms)
	add(t, table, "node", productGroup, 8000*ms, 7000*ms)
	want := []string{
		"median ours-gr, service gr, direct difference at most 1.2s",
		"switchover 1.500 s 0.100 s +1.400 s missed",
		"kill 7.700 s 6.500 s +1.200 s met",
	}
	if got := printed(table); !slices.Equal(got[len(got)-len(want):], want) {
		t.Errorf("got %q", got)
	}
}
