package failover_test

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestUnroutedPrimaryIsReplaced(t *testing.T) {
	const long = api.PrimaryLeaseTTL
	unreachable := func(w *World) *World { w.Inst(1).Report = nil; return w }
	for _, tc := range []struct {
		name string
		w    *World
		kind api.TransitionKind // empty: nothing is done
		to   string
	}{
		{"it renews its lease: it switches over", Unrouted(long), api.TransitionSwitchover, "c1-2"},
		{"the operator does not reach it, and its replicas do", unreachable(Unrouted(long)), api.TransitionSwitchover, "c1-2"},
		{"it does not renew its lease: it stops first", Partitioned(long), api.TransitionFailover, ""},
		{"it does not renew its lease, and the operator does not reach it", unreachable(Partitioned(long)), api.TransitionFailover, ""},
		{"the operator has just started and has not queried it yet", func() *World { w := unreachable(Unrouted(long)); w.Inst(1).Asked = false; return w }(), "", ""},
		{"only for a moment", Partitioned(long - time.Second), "", ""},
		{"the clock was set back", Partitioned(-time.Hour), "", ""},
		{"the first replica's Pod is not Ready either", func() *World { w := Unrouted(long); w.Inst(2).Pod.Ready = false; return w }(), api.TransitionSwitchover, "c1-3"},
		{"no replica's Pod is Ready, as after an outage of the API server", func() *World {
			w := Partitioned(long)
			w.Inst(2).Pod.Ready, w.Inst(3).Pod.Ready = false, false
			return w
		}(), "", ""},
		{"no replica is eligible", Partitioned(long).Crash(2).Crash(3), "", ""},
		{"the failover cooldown blocks it", Partitioned(long).Cooldown(time.Hour, 0).LastFailover(time.Minute, 3), "", ""},
		{"it cannot write either", Unrouted(long).DiskSpace(0, 1), "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.w.Decide()
			switch tr := d.Status.PrimaryTransition; {
			case tr == nil && tc.kind != "":
				t.Fatalf("nothing is done: %s: %s", d.Rule, d.Status.PhaseReason)
			case tr != nil && (tr.Kind != tc.kind || tr.To != tc.to || tr.Cause != api.CauseUnreachable):
				t.Errorf("transition %+v", tr)
			case tr != nil && d.Status.PrimaryFailingSince == nil:
				t.Error("primaryFailingSince is not set")
			}
		})
	}
}

// The operator cannot reach it, its replicas and the API server can.
func TestPrimaryThatOnlyTheOperatorCannotReachSwitchesOverOnRequest(t *testing.T) {
	w := Healthy()
	w.Inst(1).Report = nil
	Want(t, w.Decide(), HasEvent(api.EventPrimaryUnreachable, "c1-1"))
	w.Cluster.Status.TargetPrimary = "c1-3"
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Kind != api.TransitionSwitchover {
		t.Errorf("transition %+v", tr)
	}
}

func TestPrimaryUnroutedSinceIsTracked(t *testing.T) {
	since := func(w *World) *metav1.MicroTime {
		return w.Apply(w.Decide()).Cluster.Status.PrimaryUnroutedSince
	}
	w := Healthy()
	w.Inst(1).Pod.Ready = false
	first := since(w)
	if first == nil || !first.Time.Equal(Now) {
		t.Fatalf("not Ready since %v", first)
	}
	w.Now = w.Now.Add(time.Second)
	unreachable := w.Inst(1).Report
	w.Inst(1).Report, w.Inst(1).Asked = nil, false
	if at := since(w); at == nil || !at.Equal(first) {
		t.Errorf("forgotten by an operator that has just started: %v", at)
	}
	w.Inst(1).Report, w.Inst(1).Asked, w.Inst(1).Pod.Ready = unreachable, true, true
	if at := since(w); at != nil {
		t.Errorf("Ready again, and since %v", at)
	}
	// The Pod is Ready but never got the primary label, because the operator cannot reach it. It is not routed either.
	w.Inst(1).Report, w.Inst(1).Pod.Role = nil, api.RoleReplica
	if since(w) == nil {
		t.Error("its Pod does not carry the primary's label")
	}
}

// While peers confirm its lease the primary may still commit, so the replicas' GTID sets are not final.
func TestNoElectionWhilePeersConfirmThePrimarysLease(t *testing.T) {
	gone := Partitioned(0).LosePod(1)
	gone.Fresh = true
	moved := Partitioned(0)
	moved.StartTransition(api.TransitionSwitchover, "c1-2")
	moved.Fresh, moved.Unaware, moved.Inst(1).Report.Role.Attempt = true, true, ""
	given := Partitioned(0).LosePod(1).AcceptLoss("c1-2", "")
	given.Fresh = true
	for name, w := range map[string]*World{"its Pod object was deleted": gone, "a switchover was requested": moved, "a loss was accepted": given} {
		t.Run(name, func(t *testing.T) {
			w.Apply(w.Decide())
			before := w.Cluster.Status.PrimaryTransition
			if before == nil || w != moved && before.To != "" {
				t.Fatalf("transition %+v", before)
			}
			// A peer that has not seen the transition yet may still confirm the lease.
			w.NewAttempt = "attempt-after"
			d := w.Decide()
			if tr := d.Status.PrimaryTransition; tr.Attempt != before.Attempt || d.Refresh || d.Recheck > time.Second {
				t.Fatalf("transition %+v, refresh %t, recheck after %s", tr, d.Refresh, d.Recheck)
			}
			Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "no peer confirms it"))
			w.ConfirmLease(true, false)
			d = w.Decide()
			if tr := d.Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionFailover || tr.To != "c1-2" || tr.Attempt == before.Attempt {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
		})
	}
}

// A peer that the primary does not query proves nothing: it was created while the primary could not learn of it.
// Neither does a peer that is unreachable, or the primary itself.
func TestOnlyPeersThatThePrimaryKnowsCanEndItsLease(t *testing.T) {
	for name, change := range map[string]func(*World){
		"created later":   func(w *World) { w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-2"} },
		"removed":         func(w *World) { w.Cluster.Status.InstanceNames = []string{"c1-1", "c1-2"} },
		"not read":        func(w *World) { w.Inst(3).Report.MySQL = nil },
		"unreachable":     func(w *World) { w.Unreachable(3) },
		"it confirms too": func(w *World) { w.ConfirmLease(true, true) },
		"the holder alone": func(w *World) {
			w.Cluster.Status.InstanceNames = []string{"c1-1", "c1-2"}
			w.Inst(1).Report.Lease.Vouching = false
		},
	} {
		w := Partitioned(0).ConfirmLease(true, false)
		change(w)
		if !failover.PeersConfirmLease(plan.New(&w.Snapshot)) {
			t.Errorf("%s: taken for a proof that the primary has stopped", name)
		}
	}
	if failover.PeersConfirmLease(plan.New(&Partitioned(0).ConfirmLease(true, false).Snapshot)) {
		t.Error("c1-3 does not confirm the lease, and the primary needs its confirmation")
	}
	held := Partitioned(0)
	held.Lease.Unchanged = 0
	if failover.PeersConfirmLease(plan.New(&held.Snapshot)) {
		t.Error("a lease that is renewed needs no confirmation")
	}
}

func TestFailoverWaitsForAnUnroutedPrimaryToStop(t *testing.T) {
	stopping := func() *World {
		w := Partitioned(0).ConfirmLease(false, false)
		w.StartTransition(api.TransitionFailover, "")
		w.Cluster.Status.PrimaryTransition.Cause = api.CauseUnreachable
		w.Cluster.Status.TargetPrimary = "c1-1"
		w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true
		w.Inst(1).Report.Role.Attempt = ""
		return w.ExpireLease()
	}
	for _, tc := range []struct {
		name   string
		change func(*World)
		want   string // the instance that is promoted; empty for none
		ends   bool
	}{
		{"it has stopped: another is elected, although it holds as much", func(*World) {}, "c1-2", false},
		{"its lease has not expired for this operator yet", func(w *World) { w.Lease.Unchanged, w.Lease.Holder = time.Second, "c1-9/x" }, "", false},
		{"there is no Lease", func(w *World) { w.Lease = snapshot.Lease{} }, "", false},
		{"it renews its lease again", func(w *World) { w.Lease.Unchanged = time.Second }, "", true},
		{"it reached the API server and handed over", func(w *World) { w.StepDown("1:1-100").Fresh = true; w.Inst(1).Report.Role.Attempt = "attempt-1" }, "c1-1", true},
		{"it handed over, and its Pod is being stopped", func(w *World) { w.StepDown("1:1-100").Fresh = true; w.Inst(1).Pod.Terminating = true }, "c1-2", false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := stopping()
			tc.change(w)
			d := w.Decide()
			tr := d.Status.PrimaryTransition
			if (tr == nil) != tc.ends {
				t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			if tr != nil && (tr.To != tc.want || tr.Cause != api.CauseUnreachable) || tc.want != "" && d.Status.TargetPrimary != tc.want {
				t.Errorf("transition %+v, target %s", tr, d.Status.TargetPrimary)
			}
			for _, a := range d.Actions {
				if a.Role == api.RolePrimary {
					t.Errorf("action %+v", a)
				}
			}
		})
	}
}

func TestAbortedSwitchoverIsNotRetriedAtOnce(t *testing.T) {
	w := Unrouted(time.Minute)
	w.Apply(w.Decide())
	if w.Cluster.Status.PrimaryTransition == nil {
		t.Fatal("no transition")
	}
	w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "it cannot", w.Cluster.Status.PrimaryTransition.Attempt
	w.Apply(w.Decide())
	if tr := w.Decide().Status.PrimaryTransition; tr != nil {
		t.Errorf("retried at once: %+v", tr)
	}
}

func TestTargetWhoseLeasePeersConfirmIsStoppedFirst(t *testing.T) {
	w := FailingOver()
	w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-time.Minute))
	w.Lease = snapshot.Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: api.PrimaryLeaseTTL}
	w.Inst(3).Report.Lease.Vouching = true
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "" {
		t.Errorf("transition %+v", tr)
	}
}

// The primary is not routed and cannot hand over. It is not stopped while the replicas are still receiving its
// transactions.
func TestUnroutedPrimaryIsNotStoppedWhileTheReplicasAreBehind(t *testing.T) {
	w := Partitioned(time.Minute).Holds(2, "1:1-40", "").Holds(3, "1:1-40", "")
	d := w.Decide()
	if d.Status.PrimaryTransition != nil || d.Recheck == 0 {
		t.Fatalf("transition %+v, recheck after %s", d.Status.PrimaryTransition, d.Recheck)
	}
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "once c1-2 has received"))
	if d := w.Holds(2, "1:1-100", "").Decide(); d.Status.PrimaryTransition == nil {
		t.Errorf("it has received everything: rule %q", d.Rule)
	}
}

func TestFailingSidecarSwitchesOverOnlyToAPodWithStableSidecars(t *testing.T) {
	for name, tc := range map[string]struct {
		bySidecar bool
		unstable  []int
		to        string
	}{
		"it fails only on the primary":  {true, nil, "c1-2"},
		"it has failed on one replica":  {true, []int{2}, "c1-3"},
		"it has failed everywhere":      {true, []int{2, 3}, ""},
		"the primary has another fault": {false, []int{2, 3}, "c1-2"},
	} {
		t.Run(name, func(t *testing.T) {
			w := Unrouted(api.PrimaryLeaseTTL)
			if tc.bySidecar {
				w.Inst(1).Pod.Trouble, w.Inst(1).Pod.TroubleReason = "its sidecar agent keeps exiting", api.ReasonSidecarNotReady
			}
			for _, n := range tc.unstable {
				w.Inst(n).Pod.SidecarUnstable = true
			}
			d := w.Decide()
			if tr := d.Status.PrimaryTransition; tr != nil || tc.to != "" {
				if tr == nil || tr.To != tc.to || tr.Kind != api.TransitionSwitchover {
					t.Errorf("transition %+v, want a switchover to %q", tr, tc.to)
				}
				return
			}
			Want(t, d, HasEvent(api.ReasonSidecarNotReady, "c1-1: its sidecar agent keeps exiting"))
			if ready := meta.FindStatusCondition(d.Status.Conditions, api.ConditionReady); ready.Reason != api.ReasonSidecarNotReady {
				t.Errorf("Ready: %+v", ready)
			}
		})
	}
}

// The primary runs, but is not routed. The target of a switchover does not compare its GTID set with any other
// instance's.
func TestUnreachablePrimaryDoesNotSwitchOverToAReplicaWithUnknownTransactions(t *testing.T) {
	w := Unrouted(time.Minute).Holds(2, "1:1-100, 2:1", "1:90-100")
	w.Inst(1).Report = nil // c1-2 and c1-3 reach it
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Kind != api.TransitionSwitchover {
		t.Errorf("transition %+v", tr)
	}
}
