package core

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// Users search logs for these codes, so none may be renamed.
func TestGroupRuleCodesAreStable(t *testing.T) {
	want := strings.Fields(`StatusLost NoPrimary Bootstrapping GroupDown Hibernated SwitchoverRunning NoAgreedView PrimaryStopping
		PrimaryFenced SwitchoverRequested PrimaryOpening PrimaryUnroutable PrimaryStorageFailed SwitchoverWaiting PrimaryCordoned PrimaryRestart Failback PrimaryHealthy`)
	var got []string
	for _, r := range GroupRules {
		got = append(got, r.Code)
		if r.Does == "" || len(r.Does) > 110 {
			t.Errorf("%s needs a description of one line, has %q", r.Code, r.Does)
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestConvergedGroupCausesNoWrites(t *testing.T) {
	for _, instances := range []int{1, 2, 3, 5} {
		w := grouped(instances)
		w.Now = w.Now.Add(time.Hour)
		d := Decide(w.Snapshot)
		does(t, d)
		if diff := cmp.Diff(w.Cluster.Status, d.Status); diff != "" || d.Status.Phase != api.PhaseReady || len(d.Events) > 0 {
			t.Errorf("%d instances are %s (%s), with events %v and changes %s", instances, d.Status.Phase, d.Status.PhaseReason, d.Events, diff)
		}
	}
}

func TestLabelOfAGroupsPrimaryFollowsEvidence(t *testing.T) {
	unlabeled := []string{`label Pod c1-1 "" false`}
	decideGroupCases(t, map[string]groupCase{
		"its server has crashed": {
			given: func(w *groupWorld) { w.crash(1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, check: HasEvent(api.EventPrimaryFailing, "its server is down"), does: unlabeled,
		},
		"it has left the group": {
			given: func(w *groupWorld) { w.offline(1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: unlabeled,
		},
		"it has lost its majority": {
			given: func(w *groupWorld) { w.seen(2, api.MemberUnreachable, 1).seen(3, api.MemberUnreachable, 1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: unlabeled,
		},
		"it is unreachable, and the majority has lost it": {
			given: func(w *groupWorld) { w.seen(1, api.MemberUnreachable, 2, 3).silence(1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: unlabeled,
		},
		"its last report is healthy, and the majority has lost it": {
			given: func(w *groupWorld) { w.seen(1, api.MemberUnreachable, 2, 3) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: unlabeled,
		},
		"one member has lost it": {
			given: func(w *groupWorld) { w.seen(1, api.MemberUnreachable, 2) },
			code:  "PrimaryHealthy", phase: api.PhaseReady,
		},
		"only the operator cannot reach it": {
			given: func(w *groupWorld) { w.silence(1) },
			code:  "NoAgreedView", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonNoAgreedView, "may still be serving"),
		},
		"the operator reaches only the primary": {
			given: func(w *groupWorld) { w.silence(2).silence(3) },
			code:  "NoAgreedView", phase: api.PhaseDegraded,
		},
		"the operator reaches no instance": {
			given: func(w *groupWorld) { w.silence(1).silence(2).silence(3) },
			code:  "NoAgreedView", phase: api.PhaseDegraded,
		},
		"the operator has just started": {
			given: func(w *groupWorld) {
				for n := 1; n <= 3; n++ {
					w.i(n).Report, w.i(n).Asked = nil, false
				}
			},
			code: "NoAgreedView", phase: api.PhaseReady,
		},
		"only the primary reports the next view yet": {
			given: func(w *groupWorld) { w.i(1).Report.Group().View = "17:2" },
			code:  "NoAgreedView", phase: api.PhaseReady,
		},
		"one member claims the role": {
			given: func(w *groupWorld) {
				g := w.i(2).Report.Group()
				g.Members[0].Primary, g.Members[1].Primary = false, true
			},
			code: "PrimaryHealthy", phase: api.PhaseReady,
		},
		"the group has elected another": {
			given: func(w *groupWorld) { w.crash(1); w.after(6*time.Second).view(2, 2, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasEvent(api.EventPromoted, "c1-2"), does: []string{`label Pod c1-2 "primary" true`},
		},
		"the elected one still applies its backlog": {
			given: func(w *groupWorld) {
				w.crash(1)
				w.after(6*time.Second).view(2, 2, 3).i(2).Report.MySQL.SuperReadOnly = true
			},
			code: "PrimaryOpening", phase: api.PhaseFailingOver, does: []string{`label Pod c1-2 "primary" true`},
		},
		"the operator missed the failure": {
			given: func(w *groupWorld) { w.view(2, 2, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: []string{`label Pod c1-1 "" false`, `label Pod c1-2 "primary" true`},
		},
		"it stays read-only": {
			given: func(w *groupWorld) {
				w.i(1).Report.MySQL.ReadOnly = true
				w.after(10 * time.Second).after(5 * time.Second)
			},
			code: "PrimaryOpening", phase: api.PhaseDegraded, check: HasMessage("kubectl cnmsql promote"),
		},
	})
}

func TestOnlyOnlineSecondariesServeReads(t *testing.T) {
	unrouted := []string{`label Pod c1-3 "replica" false`}
	out := func(w *groupWorld) *protocol.Report { return w.offline(3).view(1, 1, 2).i(3).Report }
	decideGroupCases(t, map[string]groupCase{
		"recovering": {
			given: func(w *groupWorld) { w.seen(3, api.MemberRecovering, 1, 2, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "c1-3 is RECOVERING"), does: unrouted,
		},
		"in a minority": {
			given: func(w *groupWorld) { w.seen(1, api.MemberUnreachable, 3).seen(2, api.MemberUnreachable, 3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "c1-3 cannot reach a majority"), does: unrouted,
		},
		"expelled without knowing": {
			given: func(w *groupWorld) { w.view(1, 1, 2) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, does: unrouted,
		},
		"on a lost node": {
			given: func(w *groupWorld) { w.view(1, 1, 2).silence(3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "c1-3 has dropped out"), does: unrouted,
		},
		"unreachable for the operator only": {
			given: func(w *groupWorld) { w.silence(3) },
			code:  "PrimaryHealthy", phase: api.PhaseReady,
		},
		"fenced": {
			given: func(w *groupWorld) { w.fence(3) },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonFenced, "c1-3"), does: unrouted,
		},
		"failing to join": {
			given: func(w *groupWorld) {
				*out(w).Membership = protocol.Membership{JoinProblem: protocol.JoinFailed, JoinError: "no seed answers"}
			},
			code: "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonMemberNotOnline, "c1-3", "no seed answers"), does: unrouted,
		},
		"errant": {
			given: func(w *groupWorld) { r := out(w); r.Role.Errant, r.MySQL.Executed = set("3:1"), set("3:1,4:1-100") },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonDiverged, "c1-3"), does: unrouted,
		},
		"behind the purged binary logs": {
			given: func(w *groupWorld) { out(w).Membership.JoinProblem = protocol.JoinPurged },
			code:  "PrimaryHealthy", phase: api.PhaseDegraded, check: HasPhase(api.PhaseDegraded, api.ReasonReplicationBroken, "c1-3 is too far behind"), does: unrouted,
		},
		"back during an election": {
			given: func(w *groupWorld) { w.i(3).Pod.Routable = false; w.crash(1) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: []string{`label Pod c1-1 "" false`},
		},
		"back during an election that takes too long": {
			given: func(w *groupWorld) { w.i(3).Pod.Routable = false; w.crash(1); w.after(10 * time.Second) },
			code:  "NoAgreedView", phase: api.PhaseFailingOver, does: []string{`label Pod c1-3 "replica" true`},
		},
	})
}

func TestMemberWhoseApplierFailedIsBrokenUntilItIsOnline(t *testing.T) {
	w := grouped(3).offline(3).view(1, 1, 2)
	g := w.i(3).Report.Group()
	g.State, g.ApplierErrno, g.ApplierError = api.MemberError, 1062, "Duplicate entry 'secret' for key"
	d := w.step()
	Want(t, d, HasEvent(api.EventReplicationBroken, "c1-3", "1062"))
	if strings.Contains(d.Status.PhaseReason, "secret") || condition(d, api.ConditionReady).Reason != api.ReasonReplicationBroken {
		t.Errorf("Ready is %+v", condition(d, api.ConditionReady))
	}
	if raw, err := w.Dump(); err != nil || strings.Contains(string(raw), "secret") {
		t.Errorf("the dump quotes a row, or failed: %v", err)
	}
	d = w.view(1, 1, 2, 3).seen(3, api.MemberRecovering, 1, 2, 3).step()
	if len(d.Events) > 0 || !strings.Contains(d.Status.ReplicationErrorByInstance["c1-3"], "1062") {
		t.Errorf("during a retry: events %v, errors %v", d.Events, d.Status.ReplicationErrorByInstance)
	}
	if d = w.view(1, 1, 2, 3).step(); len(d.Status.ReplicationBrokenInstances) > 0 || d.Status.Phase != api.PhaseReady {
		t.Errorf("once ONLINE: %s, broken %v", d.Status.Phase, d.Status.ReplicationBrokenInstances)
	}
}
