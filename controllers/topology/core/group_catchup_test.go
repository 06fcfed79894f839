package core

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestRequestedSwitchoverInAGroupWaitsForTheBacklog(t *testing.T) {
	waiting := func(then func(*groupWorld)) func(*groupWorld) {
		return func(w *groupWorld) {
			w.promote("c1-2").i(2).Report.Group().Backlog = 900
			then(w.after(time.Second))
		}
	}
	decideGroupCases(t, map[string]groupCase{
		"nothing is applied": {given: waiting(func(*groupWorld) {}), code: "SwitchoverWaiting", phase: api.PhaseReady},
		"it has caught up": {
			given: waiting(func(w *groupWorld) { w.i(2).Report.Group().Backlog = 5 }),
			code:  "SwitchoverRequested", phase: api.PhaseSwitchover, to: "c1-2", does: handingOver,
		},
		"the deadline passes": {
			given: waiting(func(w *groupWorld) { w.after(time.Hour) }),
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasEvent(api.EventSwitchoverAborted),
		},
	})
}

func TestElectedGroupPrimaryShowsItsBacklog(t *testing.T) {
	w := grouped(3)
	m := w.i(1).Report.MySQL
	m.ReadOnly, m.SuperReadOnly, m.Group.Backlog = true, true, 900
	d := Decide(w.Snapshot)
	if c := d.Status.CatchUp; d.Code != "PrimaryOpening" || !c.Awaits("", "c1-1") || c.Transactions != 900 {
		t.Errorf("%s, catchUp %+v", d.Code, c)
	}
}
