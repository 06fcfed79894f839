package sim

import (
	"math/rand/v2"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

const slowTransaction FaultKind = "one transaction takes the replicas very long to apply"

const (
	// slowApply is how long that is. The replicas' lag figure does not show it.
	slowApply = 20 * time.Second
	// plannedPause bounds the gap between two commits in an interrupted switchover. It includes up to 3 s in which the
	// client is idle.
	plannedPause = 10 * time.Second
	// noticeSlow is how long before a switchover a slow transaction may commit without delaying it.
	noticeSlow = 2500 * time.Millisecond
)

// commitSlowly commits a transaction that keeps every applier busy, and a slow one for longer.
func (w *World) commitSlowly(Fault) (repair func()) {
	s := w.inst[w.primaryNow()].srv
	if !s.accepting() || s.offline || w.waking(s.n) {
		return nil
	}
	for _, i := range w.inst {
		if i.srv != s {
			takes := slowApply + 2*i.srv.lateApply
			i.srv.busyUntil = w.t + takes
			w.after(nil, takes, i.srv.apply)
		}
	}
	s.write()
	return nil
}

// aroundASwitchover adds a planned switchover shortly before or after the fault.
func aroundASwitchover(p *Plan, r *rand.Rand) {
	f := Fault{Kind: AskSwitchover, A: 1}
	if r.IntN(2) == 0 {
		f = Fault{Kind: CordonNode, For: time.Minute}
	}
	f.At = max(p.Faults[len(p.Faults)-1].At+time.Duration(r.IntN(5000)-1000)*time.Millisecond, 0)
	p.Faults = append(p.Faults, f.written())
}

// onlyPlanned reports whether a plan has something that delays a planned switchover, and otherwise only its triggers.
func (p Plan) onlyPlanned() bool {
	delay := p.lasting()
	return slices.Contains([]FaultKind{slowTransaction, longWrite, failedCheck}, delay) && p.Config.Source == "" &&
		!slices.ContainsFunc(p.Faults, func(f Fault) bool { return f.Kind != delay && f.Kind != AskSwitchover && f.Kind != CordonNode })
}

// checkPause checks the time since the last commit.
//
// L2: unless something fails, a switchover stops writes for at most plannedPause. It does not start while its target
// applies a slow transaction that it could have known of.
func (w *World) checkPause() {
	if pause := w.t - w.led.lastAck; w.onlyPlanned && pause > plannedPause {
		w.violate("L2", "a planned switchover stopped writes for %s", pause.Round(time.Millisecond))
	}
}

// checkTarget checks the second part of L2 for a transition that has just been decided.
func (w *World) checkTarget(t *api.PrimaryTransition) {
	if !w.onlyPlanned {
		return
	}
	w.checkObstacle(t)
	s := w.inst[ordinal(t.To)].srv
	if left := s.busyUntil - w.t; len(s.relay) > 0 && left > 0 && left < slowApply-noticeSlow {
		w.violate("L2", "a switchover to %s starts while it needs %s more for one transaction", t.To, left.Round(time.Millisecond))
	}
}
