package sim

import (
	"time"

	workqueue "cnmsql.co/operator/controllers/runtime/queue"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/transition"
)

// Surging returns a seed's plan in which the primary fails together with those of many other Clusters.
func Surging(seed uint64, rules *Rules) Plan {
	p := Random(seed, rules)
	p.Config.Surges = true
	return p.with(Fault{Kind: []FaultKind{KillServer, KillContainer, CrashMachine}[seed%3], At: p.Faults[0].At, For: min(max(p.Faults[0].For, time.Second), 40*time.Second)})
}

// surges are the world times at which the last surge ends, and from which the next may begin.
type surges struct{ ends, next time.Duration }

// postpone holds back a status write during a surge, if the shipped rule allows that. Other Clusters decide when a surge
// begins, so the model starts one whenever it matters.
func (o *operator) postpone(read *stored, d *plan.Decision) {
	w := o.w
	if !w.cfg.Surges || !transition.UrgencyOf(read.c, d).MayWait {
		return
	}
	if w.t >= o.surges.next {
		length := w.between(time.Millisecond, workqueue.Limit)
		o.surges = surges{w.t + length, w.t + 2*length}
		w.after(o.p, length, o.wake)
	}
	if w.t < o.surges.ends {
		o.say("postpones its status write")
		transition.YieldToOthers(d)
		w.postponed++
	}
}
