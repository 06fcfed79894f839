package sim

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Plan is everything that makes a run what it is.
type Plan struct {
	Config Config
	Faults []Fault
	// Seed is of all chance within the run.
	Seed uint64
}

// instances is how many there may be at a time.
func (p Plan) instances() int {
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
	// patience is how long progress may take after everything was repaired.
	patience = 150 * time.Second
	// settle is how long a run goes on after the last fault began, before everything is repaired.
	settle = 2 * time.Second
)

// Result is what came of a run.
type Result struct {
	// Violation is the invariant that did not hold; where all did, the first contract that a decision broke.
	Violation *Violation
	// Events, Passes and Turns count what happened: events of the world, decisions of the operator and of
	// the instances.
	Events, Passes, Turns int
	// Promotions is how many there were, Took how long the run was in its own time.
	Promotions int64
	Took       time.Duration
	// LetGo is how many acknowledged transactions were lost where that is allowed and was said.
	LetGo int
	// Flush is which cases of the background flush the run reached.
	Flush FlushCases
	// Excused tells that nobody may be promoted any more, so rightly nobody was.
	Excused bool
	// Recovery is how long it took from the repair of everything until clients could write.
	Recovery time.Duration
}

// Run runs a plan. tell hears each line of the story; nil for none.
func Run(p Plan, sets *Sets, tell func(at time.Duration, who, what string)) Result {
	w := newWorld(p.Config, rand.New(rand.NewPCG(p.Seed, 1)), sets, tell) // #nosec G404 -- chance is to be repeatable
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
			repair := w.strike(f)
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
	recovery := w.t - end
	if recovered && p.Config.Rollouts {
		w.finishRollout(p)
	}
	r := Result{
		Violation: cmp.Or(w.violation, w.breached), Events: w.events, Passes: w.passes, Turns: w.turns, Took: w.t, LetGo: w.letGo, Flush: w.flush,
		Promotions: w.api.cluster.c.Status.CurrentPrimaryGeneration - 1, Excused: w.violation == nil && !recovered,
	}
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

// recover goes on until clients can write again, or long enough to know that they cannot, and tells whether they can.
func (w *World) recover(end time.Duration) bool {
	limit := patience
	if w.recoverBetween(end, end+limit) {
		return true
	}
	if w.violation == nil && !w.excused() && w.mayAwaitBoot() {
		limit += bootWait
		if w.recoverBetween(end+patience, end+limit) {
			return true
		}
	}
	if w.violation != nil || w.excused() {
		return false
	}
	w.violate("I7", "%s after everything was repaired: %s; status: %s: %s", limit, w.lacks(), w.api.cluster.c.Status.Phase, w.api.cluster.c.Status.PhaseReason)
	return false
}

// recoverBetween runs the world over a span of its time, and reports whether clients could write again in it.
func (w *World) recoverBetween(from, to time.Duration) bool {
	for at := from; w.violation == nil && at < to; at += 500 * time.Millisecond {
		for w.violation == nil && w.step(at) {
		}
		if w.violation == nil && w.lacks() == "" {
			return true
		}
	}
	return false
}

// Tell runs a plan and returns its story: the plan, then one line per thing that happened.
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

// clock writes a time of the world.
func clock(d time.Duration) string {
	return fmt.Sprintf("%7.3fs", d.Seconds())
}

// Random is the plan that belongs to a seed.
func Random(seed uint64, rules *Rules) Plan { return RandomOf(seed, rules, Kinds) }

// RandomOf is a plan with faults of these kinds only.
func RandomOf(seed uint64, rules *Rules, kinds []FaultKind) Plan {
	r := rand.New(rand.NewPCG(seed, 2)) // #nosec G404 -- chance is to be repeatable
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
	p := Plan{Config: cfg, Seed: seed}
	// Faults come in clusters: each is more likely to matter while another one is being dealt with.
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
	return p
}
