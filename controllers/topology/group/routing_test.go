package group_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestConvergedGroupCausesNoWrites(t *testing.T) {
	for _, instances := range []int{1, 2, 3, 5} {
		w := Group(instances)
		w.Now = w.Now.Add(time.Hour)
		d := w.Decide()
		WantActions(t, d)
		if diff := cmp.Diff(w.Cluster.Status, d.Status); diff != "" || d.Status.Phase != api.PhaseReady || len(d.Events) > 0 {
			t.Errorf("%d instances are %s (%s), with events %v and changes %s", instances, d.Status.Phase, d.Status.PhaseReason, d.Events, diff)
		}
	}
}

func TestLabelOfAGroupsPrimaryFollowsEvidence(t *testing.T) {
	unlabeled := []string{`label Pod c1-1 "" false`}
	decideGroupCases(t, map[string]groupCase{
		"its server has crashed": {
			given: func(w *GroupWorld) { w.Crash(1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, check: HasEvent(api.EventPrimaryFailing, "its server is down"), does: unlabeled,
		},
		"it has left the group": {
			given: func(w *GroupWorld) { w.Offline(1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: unlabeled,
		},
		"it has lost its majority": {
			given: func(w *GroupWorld) { w.Seen(2, api.MemberUnreachable, 1).Seen(3, api.MemberUnreachable, 1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: unlabeled,
		},
		"it is unreachable, and the majority has lost it": {
			given: func(w *GroupWorld) { w.Seen(1, api.MemberUnreachable, 2, 3).Unreachable(1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: unlabeled,
		},
		"its last report is healthy, and the majority has lost it": {
			given: func(w *GroupWorld) { w.Seen(1, api.MemberUnreachable, 2, 3) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: unlabeled,
		},
		"one member has lost it": {
			given: func(w *GroupWorld) { w.Seen(1, api.MemberUnreachable, 2) },
			code:  "PrimaryHealthy", phase: api.PhaseReady,
		},
		"only the operator cannot reach it": {
			given: func(w *GroupWorld) { w.Unreachable(1) },
			code:  "NoAgreedView", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonNoAgreedView, "may still be serving"),
		},
		"the operator reaches only the primary": {
			given: func(w *GroupWorld) { w.Unreachable(2).Unreachable(3) },
			code:  "NoAgreedView", phase: api.PhaseDegraded,
		},
		"the operator reaches no instance": {
			given: func(w *GroupWorld) { w.Unreachable(1).Unreachable(2).Unreachable(3) },
			code:  "NoAgreedView", phase: api.PhaseDegraded,
		},
		"the operator has just started": {
			given: func(w *GroupWorld) {
				for n := 1; n <= 3; n++ {
					w.Inst(n).Report, w.Inst(n).Asked = nil, false
				}
			},
			code: "NoAgreedView", phase: api.PhaseReady,
		},
		"only the primary reports the next view yet": {
			given: func(w *GroupWorld) { w.Inst(1).Report.Group().View = "17:2" },
			code:  "NoAgreedView", phase: api.PhaseReady,
		},
		"one member claims the role": {
			given: func(w *GroupWorld) {
				g := w.Inst(2).Report.Group()
				g.Members[0].Primary, g.Members[1].Primary = false, true
			},
			code: "PrimaryHealthy", phase: api.PhaseReady,
		},
		"the group has elected another": {
			given: func(w *GroupWorld) { w.Crash(1); w.After(6*time.Second).View(2, 2, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasEvent(api.EventPromoted, "c1-2"), does: []string{`label Pod c1-2 "primary" true`},
		},
		"the elected one still applies its backlog": {
			given: func(w *GroupWorld) {
				w.Crash(1)
				w.After(6*time.Second).View(2, 2, 3).Inst(2).Report.MySQL.SuperReadOnly = true
			},
			code: "PrimaryOpening", phase: api.PhaseFailingOver, does: []string{`label Pod c1-2 "primary" true`},
		},
		"the operator missed the failure": {
			given: func(w *GroupWorld) { w.View(2, 2, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: []string{`label Pod c1-1 "" false`, `label Pod c1-2 "primary" true`},
		},
		"it stays read-only": {
			given: func(w *GroupWorld) {
				w.Inst(1).Report.MySQL.ReadOnly = true
				w.After(10 * time.Second).After(5 * time.Second)
			},
			code: "PrimaryOpening", phase: api.PhaseDegraded, check: HasMessage("kubectl cnmsql promote"),
		},
	})
}

func TestOnlyOnlineSecondariesServeReads(t *testing.T) {
	unrouted := []string{`label Pod c1-3 "replica" false`}
	out := func(w *GroupWorld) *protocol.Report { return w.Offline(3).View(1, 1, 2).Inst(3).Report }
	decideGroupCases(t, map[string]groupCase{
		"recovering": {
			given: func(w *GroupWorld) { w.Seen(3, api.MemberRecovering, 1, 2, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "c1-3 is RECOVERING"), does: unrouted,
		},
		"in a minority": {
			given: func(w *GroupWorld) { w.Seen(1, api.MemberUnreachable, 3).Seen(2, api.MemberUnreachable, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "c1-3 cannot reach a majority"), does: unrouted,
		},
		"expelled without knowing": {
			given: func(w *GroupWorld) { w.View(1, 1, 2) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: unrouted,
		},
		"on a lost node": {
			given: func(w *GroupWorld) { w.View(1, 1, 2).Unreachable(3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "c1-3 has dropped out"), does: unrouted,
		},
		"unreachable for the operator only": {
			given: func(w *GroupWorld) { w.Unreachable(3) },
			code:  "PrimaryHealthy", phase: api.PhaseReady,
		},
		"fenced": {
			given: func(w *GroupWorld) { w.Fence(3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonFenced, "c1-3"), does: unrouted,
		},
		"failing to join": {
			given: func(w *GroupWorld) {
				*out(w).Membership = protocol.Membership{JoinProblem: protocol.JoinFailed, JoinError: "no seed answers"}
			},
			code: "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "c1-3", "no seed answers"), does: unrouted,
		},
		"errant": {
			given: func(w *GroupWorld) { r := out(w); r.Role.Errant, r.MySQL.Executed = GTIDs("3:1"), GTIDs("3:1,4:1-100") },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonDiverged, "c1-3"), does: unrouted,
		},
		"behind the purged binary logs": {
			given: func(w *GroupWorld) { out(w).Membership.JoinProblem = protocol.JoinPurged },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonReplicationBroken, "c1-3 is too far behind"), does: unrouted,
		},
		"back during an election": {
			given: func(w *GroupWorld) { w.Inst(3).Pod.Routable = false; w.Crash(1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: []string{`label Pod c1-1 "" false`},
		},
		"back during an election that takes too long": {
			given: func(w *GroupWorld) { w.Inst(3).Pod.Routable = false; w.Crash(1); w.After(10 * time.Second) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: []string{`label Pod c1-3 "replica" true`},
		},
	})
}

func TestMemberWhoseApplierFailedIsBrokenUntilItIsOnline(t *testing.T) {
	w := Group(3).Offline(3).View(1, 1, 2)
	g := w.Inst(3).Report.Group()
	g.State, g.ApplierErrno, g.ApplierError = api.MemberError, 1062, "Duplicate entry 'secret' for key"
	d := w.Step()
	Want(t, d, HasEvent(api.EventReplicationBroken, "c1-3", "1062"))
	if strings.Contains(d.Status.PhaseReason, "secret") || Condition(d, api.ConditionReady).Reason != api.ReasonReplicationBroken {
		t.Errorf("Ready is %+v", Condition(d, api.ConditionReady))
	}
	if raw, err := w.Dump(); err != nil || strings.Contains(string(raw), "secret") {
		t.Errorf("the dump quotes a row, or failed: %v", err)
	}
	d = w.View(1, 1, 2, 3).Seen(3, api.MemberRecovering, 1, 2, 3).Step()
	if len(d.Events) > 0 || !strings.Contains(d.Status.ReplicationErrorByInstance["c1-3"], "1062") {
		t.Errorf("during a retry: events %v, errors %v", d.Events, d.Status.ReplicationErrorByInstance)
	}
	if d = w.View(1, 1, 2, 3).Step(); len(d.Status.ReplicationBrokenInstances) > 0 || d.Status.Phase != api.PhaseReady {
		t.Errorf("once ONLINE: %s, broken %v", d.Status.Phase, d.Status.ReplicationBrokenInstances)
	}
}
