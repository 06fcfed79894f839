package main

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestStallsAreJudgedAgainstTheirOwnBaselines(t *testing.T) {
	results, _ := openTable("")
	rows := []struct {
		way, side string
		seconds   int
		rejoin    rejoin
		want      string
	}{
		{"node", product, 15, rejoined, "no target"},
		{"node", productAcks, 3, rejoined, "no target"},
		{"node", mariadb, 120, failed, "FAILED"},
		{"hang", product, 21, rejoined, "node, ours 1.40 1.2 missed"},
		{"hang", productAcks, 9, rejoined, "node, ours-acks 3.00 3.0 met"},
		{"hang", mariadb, 20, rejoined, "no baseline"},
		{"acker", productAcks, 45, rejoined, "node, ours 3.00 4.0 met"},
		{"disk", product, 1, failed, "FAILED"},
		{"alter", product, 1, rejoined, "no baseline"},
	}
	results.note(record{Way: "switchover", Side: product, Service: time.Second})
	for _, r := range rows {
		results.note(record{Way: stallKey(r.way), Side: r.side, Service: time.Duration(r.seconds) * time.Second, Rejoin: r.rejoin})
	}
	var out strings.Builder
	results.printStalls(&out)
	for _, r := range rows {
		if !slices.ContainsFunc(strings.Split(out.String(), "\n"), func(line string) bool {
			line = strings.Join(strings.Fields(line), " ")
			return strings.HasPrefix(line, r.way+" "+r.side+" ") && strings.HasSuffix(line, r.want)
		}) {
			t.Errorf("%s, %s is not %q:\n%s", r.way, r.side, r.want, &out)
		}
	}
}

func TestOnlyMissingStallsAreMeasuredAndSwitchoversAlone(t *testing.T) {
	results, _ := openTable("")
	results.note(record{Way: stallKey("node"), Side: product, Service: time.Second})
	o := options{runs: 1, ways: []string{"acker", "single", "node", "alter"}, sides: []string{product, productAcks}}
	var got []string
	for _, batch := range o.missingTrials(results) {
		var names []string
		for _, trial := range batch {
			names = append(names, trial.way.name+" "+trial.key.Name)
		}
		got = append(got, strings.Join(names, ", "))
	}
	want := []string{"acker stall-ours, acker stall-ours-acks, single single-ours", "node stall-ours-acks", "alter stall-ours", "alter stall-ours-acks"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
