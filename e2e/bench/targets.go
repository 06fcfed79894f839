package main

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// The limits of fencing by acknowledgements, as multiples of the bare group's median downtime after a lost node.
const (
	nodeLimit   = 0.65
	leaderLimit = 2.5 * nodeLimit
)

// rejoinRuns is how many runs of each of rejoinWays the target for rejoins needs.
const rejoinRuns = 10

// rejoinWays are the faults after which a MySQL primary must rejoin without a re-clone.
var rejoinWays = []string{"kill", "node", "cut"}

// ratioTargets are the limits by way, for each side that fences by acknowledgements.
var ratioTargets = []struct {
	way   string
	limit float64
}{{"node", nodeLimit}, {"cut", nodeLimit}, {"leader", leaderLimit}}

// targetWays are the ways that the table of targets needs, by side.
var targetWays = map[string][]string{
	productAcks: {"kill", "node", "cut", "leader"},
	mariadbAcks: {"node", "cut", "leader"},
	bareGroup:   {"node"},
}

// rejoin is how a former primary came back.
type rejoin string

const (
	// rejoined: on its own volume, not diverged, and with the checksums of the others.
	rejoined rejoin = "rejoined"
	recloned rejoin = "re-cloned"
	// failed: the Cluster did not recover, or its data did not pass the checks.
	failed rejoin = "FAILED"
)

func metOrMissed(met bool) string {
	if met {
		return "met"
	}
	return "missed"
}

// printTargets writes the table of the targets of fencing by acknowledgements, if such a side was measured.
func (t *table) printTargets(out io.Writer) {
	if !slices.Contains(t.sides, productAcks) && !slices.Contains(t.sides, mariadbAcks) {
		return
	}
	w := tabwriter.NewWriter(out, 0, 0, 3, ' ', 0)
	_, _ = fmt.Fprintln(w, "\ntarget\tmedian / worst (runs)\tgr, node lost\tratio\tlimit\tresult")
	baseline := t.pauses[cell{"node", direct, bareGroup}]
	for _, side := range []string{productAcks, mariadbAcks} {
		for _, target := range ratioTargets {
			ours, ratio, result := t.pauses[cell{target.way, throughService, side}], "-", "not measured"
			if len(ours) > 0 && len(baseline) > 0 {
				r := median(ours).Seconds() / median(baseline).Seconds()
				broken := slices.ContainsFunc(t.of(target.way, side), func(r record) bool { return r.Rejoin == failed })
				ratio, result = fmt.Sprintf("%.3f", r), metOrMissed(r <= target.limit && !broken)
			}
			_, _ = fmt.Fprintf(w, "%s, %s\t%s\t%s\t%s\t%.3f\t%s\n", side, target.way, figures(ours), figures(baseline), ratio, target.limit, result)
		}
	}
	_ = w.Flush()
	_, _ = fmt.Fprintln(out, t.rejoinVerdict())
}

// rejoinVerdict counts the former MySQL primaries that rejoined without a re-clone.
func (t *table) rejoinVerdict() string {
	good, all, enough, details := 0, 0, true, ""
	for _, way := range rejoinWays {
		runs := t.of(way, productAcks)
		n := len(slices.DeleteFunc(slices.Clone(runs), func(r record) bool { return r.Rejoin != rejoined }))
		good, all, enough = good+n, all+len(runs), enough && len(runs) >= rejoinRuns
		details += fmt.Sprintf("; %s %d of %d", way, n, len(runs))
	}
	result := metOrMissed(good == all)
	if good == all && !enough {
		result = "too few runs"
	}
	return fmt.Sprintf("%s: %s rejoined without a re-clone, with equal checksums, in %d of %d runs%s", result, productAcks, good, all, details)
}

// stealLines report the worst CPU steal of a run, for each side that had any.
func (t *table) stealLines() (lines []string) {
	for _, side := range inOrder(t.sides, sides) {
		worst := 0.0
		for _, r := range t.records {
			if r.Side == side {
				worst = max(worst, r.Steal)
			}
		}
		if worst > 0 {
			lines = append(lines, fmt.Sprintf("CPU steal, %s: at most %.1f%% in a run", side, 100*worst))
		}
	}
	return lines
}
