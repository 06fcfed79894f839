package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// The sides with the operator: on MySQL and on MariaDB, fenced by the lease or by acknowledgements, and on MySQL with
// Group Replication.
const (
	product      = "ours"
	mariadb      = "mariadb"
	productAcks  = "ours-acks"
	mariadbAcks  = "mariadb-acks"
	productGroup = "ours-gr"
)

// bareGroup is the side with Group Replication at its fastest, and without an operator.
const bareGroup = "gr"

// The two figures of a run.
const (
	throughService = "service"
	direct         = "direct"
)

// cell is one figure of one side for one way.
type cell struct{ way, through, side string }

// table collects the results, and keeps them in a file if it has one.
type table struct {
	file        string
	ways, sides []string
	records     []record
	pauses      map[cell][]time.Duration
	// lost counts the acknowledged writes that each run lost. Its cells have an empty through.
	lost map[cell][]int
	// pss is the largest PSS of our processes in a Pod after any run, by side.
	pss map[string]int64
}

// record is a result in the file, in nanoseconds; 0 where there is no Service.
type record struct {
	Way     string        `json:"way"`
	Side    string        `json:"side"`
	Service time.Duration `json:"service"`
	Direct  time.Duration `json:"direct"`
	// Lost are the acknowledged writes that no instance held at the end.
	Lost int `json:"lost,omitempty"`
	// PSS is the largest PSS of our processes in a Pod, in bytes.
	PSS int64 `json:"pss,omitempty"`
	// Rejoin is how the former primary came back; empty on a side without the operator.
	Rejoin rejoin `json:"rejoin,omitempty"`
	// Steal is the share of the host's CPU time that the hypervisor took during the run.
	Steal float64 `json:"steal,omitempty"`
	// Work is how long the primary took for the workload of -heavy.
	Work time.Duration `json:"work,omitempty"`
	// Rate is the commits a second of the way commitRate.
	Rate float64 `json:"rate,omitempty"`
}

// openTable reads the results of earlier runs from a file, which may be missing. With an empty name, nothing is stored.
func openTable(file string) (*table, error) {
	t := &table{file: file, pauses: map[cell][]time.Duration{}, lost: map[cell][]int{}, pss: map[string]int64{}}
	if file == "" {
		return t, nil
	}
	content, err := os.ReadFile(file)
	if err != nil && !os.IsNotExist(err) {
		return nil, fmt.Errorf("reading earlier results: %w", err)
	}
	for line := range strings.Lines(string(content)) {
		var r record
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			return nil, fmt.Errorf("reading earlier results in %s: %w", file, err)
		}
		t.note(r)
	}
	return t, nil
}

func (t *table) add(way, side string, r result) error {
	line := record{way, side, r.service, r.direct, r.lost, r.pss, r.rejoin, r.steal, r.work, r.rate}
	t.note(line)
	if t.file == "" {
		return nil
	}
	text, err := json.Marshal(line)
	if err != nil {
		return fmt.Errorf("keeping a result: %w", err)
	}
	f, err := os.OpenFile(t.file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("keeping a result: %w", err)
	}
	defer f.Close()
	if _, err := f.Write(append(text, '\n')); err != nil {
		return fmt.Errorf("keeping a result: %w", err)
	}
	return nil
}

// of returns the runs of a way on a side.
func (t *table) of(way, side string) []record {
	return slices.DeleteFunc(slices.Clone(t.records), func(r record) bool { return r.Way != way || r.Side != side })
}

func (t *table) note(r record) {
	t.records = append(t.records, r)
	if !slices.Contains(t.ways, r.Way) {
		t.ways = append(t.ways, r.Way)
	}
	if !slices.Contains(t.sides, r.Side) {
		t.sides = append(t.sides, r.Side)
	}
	t.pss[r.Side] = max(t.pss[r.Side], r.PSS)
	c := cell{way: r.Way, side: r.Side}
	t.lost[c] = append(t.lost[c], r.Lost)
	for through, pause := range map[string]time.Duration{throughService: r.Service, direct: r.Direct} {
		if pause > 0 {
			c := cell{r.Way, through, r.Side}
			t.pauses[c] = append(t.pauses[c], pause)
		}
	}
}

// inOrder sorts names as the program lists them.
func inOrder(names, order []string) []string {
	return slices.SortedStableFunc(slices.Values(names), func(a, b string) int {
		return slices.Index(order, a) - slices.Index(order, b)
	})
}

// print has a row for each way and figure, with median, maximum and number of runs of each side.
func (t *table) print(out io.Writer) {
	w := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	ranked := inOrder(t.sides, sides)
	_, _ = fmt.Fprintf(w, "\nmedian / worst (runs)\tthrough\t%s\n", strings.Join(ranked, "\t"))
	for _, way := range inOrder(t.ways, ways) {
		for _, through := range []string{throughService, direct} {
			row := []string{way, through}
			for _, side := range ranked {
				row = append(row, figures(t.pauses[cell{way, through, side}]))
			}
			_, _ = fmt.Fprintln(w, strings.Join(row, "\t"))
		}
		row := []string{way, "writes lost"}
		for _, side := range ranked {
			row = append(row, losses(t.lost[cell{way: way, side: side}]))
		}
		_, _ = fmt.Fprintln(w, strings.Join(row, "\t"))
	}
	_ = w.Flush()
	for _, line := range slices.Concat(t.verdicts(), t.flavorRatios(), t.memory(), t.stealLines()) {
		_, _ = fmt.Fprintln(out, line)
	}
	t.printOverhead(out)
	t.printTargets(out)
}

func figures(list []time.Duration) string {
	if len(list) == 0 {
		return "-"
	}
	return fmt.Sprintf("%s / %s (%d)", seconds(median(list)), seconds(slices.Max(list)), len(list))
}

// losses formats the number of lost acknowledged writes, and of the runs that lost some.
func losses(list []int) string {
	writes, runs := 0, 0
	for _, n := range list {
		writes += n
		if n > 0 {
			runs++
		}
	}
	switch {
	case len(list) == 0:
		return "-"
	case writes == 0:
		return fmt.Sprintf("none (%d)", len(list))
	}
	return fmt.Sprintf("%d, in %d of %d", writes, runs, len(list))
}

// median returns the median of a non-empty list.
func median[T time.Duration | float64](list []T) T {
	sorted := slices.Sorted(slices.Values(list))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}

// targets are the goals for the median downtime through the Service.
var targets = []struct {
	way   string
	limit time.Duration
}{
	{"switchover", time.Second}, {"kill", 3 * time.Second}, {"delete", 3 * time.Second},
	{"node", 20 * time.Second}, {"cut", 20 * time.Second}, // the lease's 15 s and 5 s more
}

// verdicts reports whether the targets of the measured ways are met.
func (t *table) verdicts() []string {
	var lines []string
	say := func(met bool, format string, args ...any) {
		lines = append(lines, metOrMissed(met)+": "+fmt.Sprintf(format, args...))
	}
	for _, target := range targets {
		if list := t.pauses[cell{target.way, throughService, product}]; len(list) > 0 {
			say(median(list) < target.limit, "%s through the Service under %s, median %s", target.way, target.limit, seconds(median(list)))
		}
	}
	ours := t.pauses[cell{"kill", direct, product}]
	if routed := t.pauses[cell{"kill", throughService, product}]; len(ours) > 0 && len(routed) > 0 {
		routing := median(routed) - median(ours)
		say(routing < time.Second, "after a kill the Service follows the new primary within 1s, medians %s apart", seconds(routing))
	}
	for _, side := range []string{bareGroup, "gr-default"} {
		if theirs := t.pauses[cell{"kill", direct, side}]; len(ours) > 0 && len(theirs) > 0 {
			say(median(ours) <= median(theirs), "kill not slower than %s, medians %s and %s", side, seconds(median(ours)), seconds(median(theirs)))
		}
	}
	return lines
}
