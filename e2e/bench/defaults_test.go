package main

import (
	"strings"
	"testing"
	"time"
)

func TestTheTableOfDefaultsJudgesEachTarget(t *testing.T) {
	table, err := openTable("")
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range []record{
		{Way: "kill", Side: "mysql-smallest", Service: 1300 * time.Millisecond},
		{Way: "kill", Side: "mysql-profile", Service: time.Second},
		{Way: commitRate, Side: "mysql-smallest", Rate: 960},
		{Way: commitRate, Side: "mysql-profile", Rate: 1000},
		{Way: replicaNode, Side: "mysql-two", Service: 4 * time.Second},
		{Way: rollout, Side: "mysql-two", Service: 2 * time.Second, Lost: 3},
	} {
		table.note(r)
	}
	var out strings.Builder
	table.printDefaults(&out, loadFlavors)
	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{"1.30 at most 1.20 missed", "0.96 at least 0.95 met", "at most 5s met", "at most 1s missed", "lost: 3, in 1 of 4"} {
		if !strings.Contains(got, want) {
			t.Errorf("the table lacks %q:\n%s", want, out.String())
		}
	}
}
