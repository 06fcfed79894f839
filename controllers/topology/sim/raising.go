package sim

import (
	"math/rand/v2"
	"slices"
	"time"
)

// lateMessages are the faults that deliver a message long after it was sent.
var lateMessages = []FaultKind{SlowOperator, TardyOperator, TwiceOperator, TardyInstance, StaleInstance, ReplaceOperator}

// besideRaises adds the faults that make a primary writable again or make a replica fall behind.
var besideRaises = append(slices.Clone(lateMessages),
	KillServer, KillContainer, CrashMachine, MakeReadOnly, AskSwitchover, PauseServer, PauseManager, PauseOperator, KillOperator,
	StaleOperator, SlowInstance, SlowReceiver, CutInstances, CutOperator, HurryCommits, SwitchAcksOff, ScaleDown,
)

// Raising returns a seed's plan in which the acknowledgement count is lowered and raised again while messages are late.
// Few plans of Random reach that: commits must wait for all replicas, with durability preferred, and one replica must
// be down.
func Raising(seed uint64, rules *Rules) Plan {
	p := RandomOf(seed, rules, besideRaises)
	r := rand.New(rand.NewPCG(seed, 4)) // #nosec G404 -- runs must be repeatable
	c := &p.Config
	c.Instances = max(c.Instances, 3)
	c.SemiSync, c.Preferred = c.Instances-1, true
	within := func(d time.Duration) time.Duration { return time.Duration(r.Int64N(int64(d))) }
	away := Fault{Kind: PauseServer, A: c.Instances - 1, At: within(p.Faults[0].At), For: within(5 * time.Second)}
	late := Fault{Kind: lateMessages[r.IntN(len(lateMessages))], At: away.At + within(5*time.Second), For: within(30 * time.Second)}
	p.Faults = append(p.Faults, away.written(), late.written())
	slices.SortStableFunc(p.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	return p
}
