package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Plan is the complete input of a run.
type Plan struct {
	Config Config
	Faults []Fault
	// Seed is the source of all randomness in the run.
	Seed uint64
}

// instances returns how many instances may exist at a time.
func (p Plan) instances() int {
	if p.Config.Moves {
		return MaxInstances
	}
	n := p.Config.Instances
	for _, f := range p.Faults {
		if f.Kind == ScaleUp {
			n++
		}
	}
	return min(n, MaxInstances)
}

// Bounds of a run.
const (
	// progressTimeout is how long the Cluster may take to recover after all faults are repaired.
	progressTimeout = 150 * time.Second
	// settle is how long a run continues after the last fault, before all faults are repaired.
	settle = 2 * time.Second
)

// Result is the outcome of a run.
type Result struct {
	// Violation is the violated invariant or, if all held, the first contract that a decision broke.
	Violation *Violation
	// Events, Passes and Turns count the world's events, the operator's decisions and the instances' decisions.
	Events, Passes, Turns int
	// Promotions counts the promotions. Took is the length of the run in simulated time.
	Promotions int64
	Took       time.Duration
	// LetGo counts the acknowledged transactions whose loss was allowed and reported.
	LetGo int
	// Rewinds counts the cuts of MySQL binary logs.
	Rewinds int
	// Flush is which cases of the background flush the run reached.
	Flush FlushCases
	// Revocations is what fencing by acknowledgements did. It is a pointer so that a Result stays comparable.
	Revocations *Revocations
	// Reclones counts the automatic re-clones.
	Reclones int
	// Execs counts the managers' execs.
	Execs int
	// Replica is what the run reached of replica clusters and of neverPromote.
	Replica ReplicaCases
	// Excused is true if no instance was left that may be promoted, so that having no primary is correct.
	Excused bool
	// Recovery is the time from the repair of all faults until clients could write.
	Recovery time.Duration
	// pause is the longest time without a successful commit. excuse is why writes did not resume under a lasting fault.
	pause  time.Duration
	excuse excuse
	// used are all excuses that the run needed.
	used  excuses
	stale time.Duration
	// postponed counts the status writes that waited for a surge.
	postponed int
	volumes   volumeCases
}

// Run runs a plan. tell receives each line of the story, and may be nil.
func Run(p Plan, sets *Sets, tell func(at time.Duration, who, what string)) Result {
	w := newWorld(p.Config, rand.New(rand.NewPCG(p.Seed, 1)), sets, tell) // #nosec G404 -- runs must be repeatable
	p.Config = w.cfg
	w.onlyExecs, w.lasting = p.onlyExecs(), p.lasting() != "" && p.Config.Source == NoSource
	w.onlyPlanned = p.onlyPlanned()
	w.watchRestart(p.restartsAfterHeavyWork())
	repairs := map[int]func(){}
	end := time.Duration(0)
	for n, f := range p.Faults {
		most := p.instances()
		f.A, f.B = f.A%most, f.B%most
		if f.A == f.B {
			f.B = (f.B + 1) % most
		}
		end = max(end, f.At+f.lasts())
		w.after(nil, f.At, func() {
			repair := w.aim(f)
			if repair == nil || f.For == ForGood {
				return
			}
			repairs[n] = repair
			w.after(nil, f.For, func() { w.repair(repairs, n, f) })
		})
	}
	end += settle
	w.after(nil, end, func() {
		w.say("REPAIR", "everything is repaired")
		for n := range p.Faults {
			w.repair(repairs, n, p.Faults[n])
		}
		w.healedAt = w.t
	})
	for w.violation == nil && w.step(end) {
	}
	recovered := w.recover(end)
	recovery, pause := w.t-end, max(w.led.longestPause, w.t-w.led.lastAck)
	var why excuse
	if w.lasting && w.violation == nil && w.stalled() {
		why = w.stallExcuse()
		w.excuse(why)
	}
	if recovered && p.Config.Rollouts {
		w.finishRollout(p)
	}
	if recovered && p.Config.Moves {
		w.finishMove()
	}
	if recovered && p.Config.Rewind {
		w.finishRewind(p)
	}
	if recovered && p.Config.ReinitAfter > 0 {
		w.finishRepairs(p)
	}
	r := Result{
		Rewinds: w.rewinds, Execs: w.execs, pause: pause, excuse: why, postponed: w.postponed, stale: w.staleReads, volumes: w.volumeCases,
		Violation: cmp.Or(w.violation, w.breached), Events: w.events, Passes: w.passes, Turns: w.turns, Took: w.t, LetGo: w.letGo, Flush: w.flush,
		Promotions: w.api.cluster.c.Status.CurrentPrimaryGeneration - 1, Excused: w.violation == nil && !recovered, Reclones: w.reclones,
	}
	r.Revocations, r.Replica, r.used = new(w.revocations), w.cases, w.used
	if recovered {
		r.Recovery = recovery
	}
	return r
}

func (w *World) repair(repairs map[int]func(), n int, f Fault) {
	repair := repairs[n]
	if repair == nil {
		return
	}
	delete(repairs, n)
	w.say("repair", "over: %s", f.Kind)
	repair()
}

// recover runs until clients can write again or the timeout has passed, and reports whether they can.
func (w *World) recover(end time.Duration) bool {
	limit := progressTimeout
	if w.recoverBetween(end, end+limit) {
		return true
	}
	for _, delay := range []struct {
		why     excuse
		applies func() bool
		by      time.Duration
	}{
		{bootAwaited, w.mayAwaitBoot, bootWait},
		{stopAwaited, w.mayAwaitStop, stopWait},
		{timeoutRepeats, w.mayTimeOutTwice, ackTimeout(w.api.cluster.c)},
		// The loss limit may have blocked the election until just now.
		{clockHidesLag, func() bool { return w.used[clockHidesLag] || w.clockEndedBlock }, progressTimeout},
	} {
		if w.violation != nil || w.excused() || !delay.applies() {
			continue
		}
		w.excuse(delay.why)
		if limit += delay.by; w.recoverBetween(w.t, end+limit) {
			return true
		}
	}
	if w.violation != nil {
		return false
	}
	if w.excused() {
		w.countOutage()
		return false
	}
	invariant := "I7"
	if w.mustResume() {
		invariant = "L1"
	}
	w.violate(invariant, "%s after everything was repaired: %s; status: %s: %s", limit, w.lacks(), w.api.cluster.c.Status.Phase, w.api.cluster.c.Status.PhaseReason)
	return false
}

// recoverBetween runs the world over a span of its time, and reports whether clients could write again in it.
func (w *World) recoverBetween(from, to time.Duration) bool {
	for at := from; w.violation == nil && at < to; at += 500 * time.Millisecond {
		for w.violation == nil && w.step(at) {
		}
		if w.violation == nil && w.lacks() == "" && !w.execPending() {
			return true
		}
	}
	return false
}

// Tell runs a plan and returns its story: the plan, then one line per event.
func Tell(p Plan) (story string, r Result) {
	var b strings.Builder
	n := 0
	fmt.Fprintf(&b, "%s%s\n", p, storyBegins)
	r = Run(p, &Sets{}, func(at time.Duration, who, what string) {
		n++
		fmt.Fprintf(&b, "%4d  %s  %-9s  %s\n", n, clock(at), who, what)
	})
	return b.String(), r
}

// clock formats a world time.
func clock(d time.Duration) string {
	return fmt.Sprintf("%7.3fs", d.Seconds())
}

// Random returns the plan of a seed.
func Random(seed uint64, rules *Rules) Plan { return RandomOf(seed, rules, Kinds) }

// RandomOf returns a plan with only these kinds of fault.
func RandomOf(seed uint64, rules *Rules, kinds []FaultKind) Plan {
	r := rand.New(rand.NewPCG(seed, 2)) // #nosec G404 -- runs must be repeatable
	cfg := Config{Instances: 3, SemiSync: 1, Rules: rules}
	switch r.IntN(10) {
	case 0, 1:
		cfg.Instances = 2
	case 2:
		cfg.Instances = 4
	case 3:
		cfg.Instances = 5
	}
	switch x := r.IntN(10); {
	case x == 0:
		cfg.SemiSync = 0
	case x < 4 && cfg.Instances > 2:
		cfg.SemiSync = 2
	}
	cfg.Preferred = r.IntN(4) < cfg.SemiSync
	cfg.Unwaited = r.IntN(10) == 0
	if r.IntN(8) == 0 {
		cfg.AckTimeout = 1 + r.IntN(5)
	}
	if r.IntN(2) == 0 {
		cfg.Drift = 50_000
	}
	if r.IntN(4) == 0 {
		cfg.FailoverDelay = 2
	}
	if r.IntN(8) == 0 {
		cfg.Brake = 10 + r.IntN(30)
	}
	if r.IntN(8) == 0 {
		cfg.Choice = 1 + r.IntN(cfg.Instances)
	}
	if seed%7 == 3 {
		cfg.ReinitAfter = 3
	}
	p := Plan{Config: cfg, Seed: seed}
	// Faults come in bursts, because a fault is more likely to matter while another is being handled.
	centre := 500*time.Millisecond + time.Duration(r.Int64N(int64(7*time.Second)))
	for range 1 + r.IntN(5) {
		f := Fault{Kind: kinds[r.IntN(len(kinds))], At: centre, A: r.IntN(cfg.Instances), B: r.IntN(cfg.Instances)}
		if r.IntN(3) == 0 {
			f.At += time.Duration(r.Int64N(int64(20 * time.Second)))
		} else {
			f.At += time.Duration(r.Int64N(int64(2 * time.Second)))
		}
		if r.IntN(2) == 0 {
			f.A = 0
		}
		f.For = time.Duration(r.Int64N(int64(2 * time.Second)))
		if r.IntN(3) > 0 {
			f.For = time.Duration(r.Int64N(int64(40 * time.Second)))
		}
		if f.Kind == ScaleDown && r.IntN(2) == 0 {
			f.For = ForGood
		}
		p.Faults = append(p.Faults, f.written())
	}
	slices.SortFunc(p.Faults, func(a, b Fault) int { return int(a.At - b.At) })
	if r.IntN(2) == 0 {
		p.Config.SwitchoverDelay = 20
	}
	p.Config.Rewind = cfg.SemiSync > 0 && seed%5 != 0
	p = p.drawFencing()
	return p
}
