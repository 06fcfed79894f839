package sim

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Totals sums up many runs.
type Totals struct {
	Schedules, Events, Passes, Turns int
	// Excused counts the schedules that left no instance that may be promoted.
	Excused    int
	Promotions int64
	// Rewinds counts the cuts of MySQL binary logs.
	Rewinds  int
	Reclones int
	Execs    int
	volumes  volumeCases
	// Background are the schedules that start with the background flush. Forgot, Elected and TargetForgot count those that
	// reached each of the FlushCases, and LetGo those with a loss that an election reported.
	Background, Forgot, Elected, TargetForgot, LetGo int
	Faults                                           map[FaultKind]int
	Violations                                       map[string]int
	// Revoking are the schedules with fencing by acknowledgements, and Revocations is what that did in them.
	Revoking    int
	Revocations Revocations
	Replica     ReplicaCases
	// Slowest is the longest time from the repair of all faults until clients could write, and Seed is that schedule's.
	Slowest time.Duration
	Seed    uint64
	lasting lastingTotals
	stale   time.Duration
	excuses excuseTotals
}

// Add adds the result of one run.
func (t *Totals) Add(p Plan, r Result) {
	if t.Faults == nil {
		t.Faults, t.Violations = map[FaultKind]int{}, map[string]int{}
	}
	p.Config = p.Config.expanded()
	t.Schedules++
	t.lasting.add(p, r)
	t.stale = max(t.stale, r.stale)
	t.excuses.add(r.used)
	t.Events += r.Events
	t.Passes += r.Passes
	t.Turns += r.Turns
	t.Promotions += r.Promotions
	t.Rewinds += r.Rewinds
	t.Reclones += r.Reclones
	t.Execs += r.Execs
	t.volumes.add(r.volumes)
	t.Replica.add(r.Replica)
	for _, f := range p.Faults {
		t.Faults[f.Kind]++
	}
	t.Background += oneIf(p.Config.Background)
	t.Forgot += oneIf(r.Flush.Forgot)
	t.Elected += oneIf(r.Flush.Elected)
	t.TargetForgot += oneIf(r.Flush.TargetForgot)
	t.LetGo += oneIf(r.LetGo > 0)
	t.Revoking += oneIf(p.Config.Revoking)
	if r.Revocations != nil {
		t.Revocations.add(*r.Revocations)
	}
	if r.Excused {
		t.Excused++
	}
	if r.Violation != nil {
		t.Violations[r.Violation.Invariant]++
	} else if r.Recovery > t.Slowest {
		t.Slowest, t.Seed = r.Recovery, p.Seed
	}
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}

// String returns a readable summary.
func (t *Totals) String() string {
	var b strings.Builder
	faults, violations := 0, 0
	for _, n := range t.Faults {
		faults += n
	}
	for _, n := range t.Violations {
		violations += n
	}
	fmt.Fprintf(&b, "schedules %d, faults injected %d, violations %d\n", t.Schedules, faults, violations)
	for _, k := range slices.Concat(Kinds, RolloutKinds, ReplicaKinds, execKinds, volumeKinds, heavyKinds, []FaultKind{ListNeverPromote, ChangeFlush, LosePower, DamageFiles}) {
		fmt.Fprintf(&b, "  %8d  %s\n", t.Faults[k], k)
	}
	fmt.Fprintf(&b, "promotions %d, decisions of the operator %d, of instances %d, events %d\n", t.Promotions, t.Passes, t.Turns, t.Events)
	fmt.Fprintf(&b, "former MySQL primaries rewound %d\n", t.Rewinds)
	fmt.Fprintf(&b, "schedules with the background flush %d; a replica lost an acknowledged commit in %d, an election ran while no replica had it in %d, "+
		"the target of a promotion lost transactions in %d; a failover reported and caused a loss in %d\n", t.Background, t.Forgot, t.Elected, t.TargetForgot, t.LetGo)
	fmt.Fprintf(&b, "schedules with fencing by acknowledgements %d; revocations %d, abandoned %d; leases taken over %d, from a writable primary %d\n",
		t.Revoking, t.Revocations.Started, t.Revocations.Abandoned, t.Revocations.TakenOver, t.Revocations.Overlapped)
	for _, cause := range slices.Sorted(maps.Keys(t.Revocations.Fallbacks)) {
		fmt.Fprintf(&b, "  %8d  fell back to the lease: %s\n", t.Revocations.Fallbacks[cause], cause)
	}
	fmt.Fprintf(&b, "automatic re-clones %d, execs %d\n%s\n", t.Reclones, t.Execs, &t.Replica)
	b.WriteString(t.volumes.String())
	b.WriteString(t.lasting.String())
	fmt.Fprintf(&b, "pauses without a grant %d, longest stale read under a late watchdog %s\n", t.Revocations.Pauses, t.stale.Round(time.Millisecond))
	b.WriteString(t.excuses.String())
	fmt.Fprintf(&b, "longest from the last repair to a writable primary: %s (seed %d); schedules that left no eligible instance: %d", t.Slowest.Round(time.Millisecond), t.Seed, t.Excused)
	var names []string
	for n := range t.Violations {
		names = append(names, n)
	}
	slices.Sort(names)
	for _, n := range names {
		fmt.Fprintf(&b, "\n%s violated %d times", n, t.Violations[n])
	}
	return b.String()
}
