package group_test

import (
	"testing"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
)

func TestRequestedSwitchoverInAGroupWaitsForTheBacklog(t *testing.T) {
	waiting := func(then func(*GroupWorld)) func(*GroupWorld) {
		return func(w *GroupWorld) {
			w.Promote("c1-2").Inst(2).Report.Group().Backlog = 900
			then(w.After(time.Second))
		}
	}
	decideGroupCases(t, map[string]groupCase{
		"nothing is applied": {given: waiting(func(*GroupWorld) {}), code: "SwitchoverWaiting", phase: api.PhaseReady},
		"it has caught up": {
			given: waiting(func(w *GroupWorld) { w.Inst(2).Report.Group().Backlog = 5 }),
			code:  "SwitchoverRequested", phase: api.PhaseSwitchover, to: "c1-2", does: handingOver,
		},
		"the deadline passes": {
			given: waiting(func(w *GroupWorld) { w.After(time.Hour) }),
			code:  "PrimaryHealthy", phase: api.PhaseReady, check: HasEvent(api.EventSwitchoverAborted),
		},
	})
}

func TestElectedGroupPrimaryShowsItsBacklog(t *testing.T) {
	w := Group(3)
	m := w.Inst(1).Report.MySQL
	m.ReadOnly, m.SuperReadOnly, m.Group.Backlog = true, true, 900
	d := w.Decide()
	if c := d.Status.CatchUp; d.Code != "PrimaryOpening" || !c.Awaits("", "c1-1") || c.Transactions != 900 {
		t.Errorf("%s, catchUp %+v", d.Code, c)
	}
}
