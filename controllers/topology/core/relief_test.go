package core

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/election"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/internal/primary"
)

// unrouted is a Cluster whose primary lives while its node's Pods are not Ready, and have not been for so long.
func unrouted(d time.Duration) *world {
	w := sound()
	w.i(1).Pod.Ready = false
	w.Cluster.Status.PrimaryUnroutedSince = new(metav1.NewMicroTime(now.Add(-d)))
	return w
}

// vouching makes the replicas have given their word that they do not take the lease.
func (w *world) vouching(is ...bool) *world {
	for n := range is {
		w.i(n + 2).Report.Lease.Vouching = is[n]
	}
	return w
}

// byTheirWord is the same with a primary that is cut off from the API server and goes on by the others' word.
func byTheirWord(d time.Duration) *world {
	w := unrouted(d).vouching(true, true)
	w.Lease.Unchanged = api.PrimaryLeaseTTL
	return w
}

func TestUnroutedPrimaryIsReplaced(t *testing.T) {
	const long = api.PrimaryLeaseTTL
	unreachable := func(w *world) *world { w.i(1).Report = nil; return w }
	for _, tc := range []struct {
		name string
		w    *world
		kind api.TransitionKind // empty: nothing is done
		to   string
	}{
		{"it renews its lease: it switches over", unrouted(long), api.TransitionSwitchover, "c1-2"},
		{"the operator does not reach it, and its replicas do", unreachable(unrouted(long)), api.TransitionSwitchover, "c1-2"},
		{"it does not renew its lease: it stops first", byTheirWord(long), api.TransitionFailover, ""},
		{"it does not renew its lease, and the operator does not reach it", unreachable(byTheirWord(long)), api.TransitionFailover, ""},
		{"the operator has just started and has not queried it yet", func() *world { w := unreachable(unrouted(long)); w.i(1).Asked = false; return w }(), "", ""},
		{"only for a moment", byTheirWord(long - time.Second), "", ""},
		{"the clock was set back", byTheirWord(-time.Hour), "", ""},
		{"the first replica's Pod is not Ready either", func() *world { w := unrouted(long); w.i(2).Pod.Ready = false; return w }(), api.TransitionSwitchover, "c1-3"},
		{"no replica's Pod is Ready, as after an outage of the API server", func() *world {
			w := byTheirWord(long)
			w.i(2).Pod.Ready, w.i(3).Pod.Ready = false, false
			return w
		}(), "", ""},
		{"no replica is eligible", byTheirWord(long).crash(2).crash(3), "", ""},
		{"the failover cooldown blocks it", byTheirWord(long).braked(time.Hour, 0).remember(time.Minute, 3), "", ""},
		{"it cannot write either", unrouted(long).room(0, 1), "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.w.Snapshot)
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
	w := sound()
	w.i(1).Report = nil
	Want(t, Decide(w.Snapshot), HasEvent(api.EventPrimaryUnreachable, "c1-1"))
	w.Cluster.Status.TargetPrimary = "c1-3"
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Kind != api.TransitionSwitchover {
		t.Errorf("transition %+v", tr)
	}
}

func TestPrimaryUnroutedSinceIsTracked(t *testing.T) {
	since := func(w *world) *metav1.MicroTime {
		return w.then(Decide(w.Snapshot)).Cluster.Status.PrimaryUnroutedSince
	}
	w := sound()
	w.i(1).Pod.Ready = false
	first := since(w)
	if first == nil || !first.Time.Equal(now) {
		t.Fatalf("not Ready since %v", first)
	}
	w.Now = w.Now.Add(time.Second)
	unreachable := w.i(1).Report
	w.i(1).Report, w.i(1).Asked = nil, false
	if at := since(w); at == nil || !at.Equal(first) {
		t.Errorf("forgotten by an operator that has just started: %v", at)
	}
	w.i(1).Report, w.i(1).Asked, w.i(1).Pod.Ready = unreachable, true, true
	if at := since(w); at != nil {
		t.Errorf("Ready again, and since %v", at)
	}
	// The Pod is Ready but never got the primary label, because the operator cannot reach it. It is not routed either.
	w.i(1).Report, w.i(1).Pod.Role = nil, api.RoleReplica
	if since(w) == nil {
		t.Error("its Pod does not carry the primary's label")
	}
}

// While peers confirm its lease the primary may still commit, so the replicas' GTID sets are not final.
func TestNoElectionWhilePeersConfirmThePrimarysLease(t *testing.T) {
	gone := byTheirWord(0).lose(1)
	gone.Fresh = true
	moved := byTheirWord(0)
	moved.transition(api.TransitionSwitchover, "c1-2")
	moved.Fresh, moved.i(1).Report.Role.Attempt = true, new("")
	given := byTheirWord(0).lose(1).accepting("c1-2", "")
	given.Fresh = true
	for name, w := range map[string]*world{"its Pod object was deleted": gone, "a switchover was requested": moved, "a loss was accepted": given} {
		t.Run(name, func(t *testing.T) {
			w.then(Decide(w.Snapshot))
			before := w.Cluster.Status.PrimaryTransition
			if before == nil || w != moved && before.To != "" {
				t.Fatalf("transition %+v", before)
			}
			// A peer that has not seen the transition yet may still confirm the lease.
			w.NewAttempt = "attempt-after"
			d := Decide(w.Snapshot)
			if tr := d.Status.PrimaryTransition; tr.Attempt != before.Attempt || d.Refresh || d.Recheck > time.Second {
				t.Fatalf("transition %+v, refresh %t, recheck after %s", tr, d.Refresh, d.Recheck)
			}
			Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "no peer confirms it"))
			w.vouching(true, false)
			d = Decide(w.Snapshot)
			if tr := d.Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionFailover || tr.To != "c1-2" || tr.Attempt == before.Attempt {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
		})
	}
}

// A peer that the primary does not query proves nothing: it was created while the primary could not learn of it.
// Neither does a peer that is unreachable, or the primary itself.
func TestOnlyPeersThatThePrimaryKnowsCanEndItsLease(t *testing.T) {
	for name, change := range map[string]func(*world){
		"created later":   func(w *world) { w.Cluster.Status.PrimaryKnows = []string{"c1-1", "c1-2"} },
		"removed":         func(w *world) { w.Cluster.Status.InstanceNames = []string{"c1-1", "c1-2"} },
		"not read":        func(w *world) { w.i(3).Report.MySQL = nil },
		"unreachable":     func(w *world) { w.silence(3) },
		"it confirms too": func(w *world) { w.vouching(true, true) },
		"the holder alone": func(w *world) {
			w.Cluster.Status.InstanceNames = []string{"c1-1", "c1-2"}
			w.i(1).Report.Lease.Vouching = false
		},
	} {
		w := byTheirWord(0).vouching(true, false)
		change(w)
		if !primary.PeersConfirmLease(plan.New(&w.Snapshot)) {
			t.Errorf("%s: taken for a proof that the primary has stopped", name)
		}
	}
	if primary.PeersConfirmLease(plan.New(&byTheirWord(0).vouching(true, false).Snapshot)) {
		t.Error("c1-3 does not confirm the lease, and the primary needs its confirmation")
	}
	held := byTheirWord(0)
	held.Lease.Unchanged = 0
	if primary.PeersConfirmLease(plan.New(&held.Snapshot)) {
		t.Error("a lease that is renewed needs no confirmation")
	}
}

func TestFailoverWaitsForAnUnroutedPrimaryToStop(t *testing.T) {
	stopping := func() *world {
		w := byTheirWord(0).vouching(false, false)
		w.transition(api.TransitionFailover, "")
		w.Cluster.Status.PrimaryTransition.Cause = api.CauseUnreachable
		w.Cluster.Status.TargetPrimary = "c1-1"
		w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = true, true
		w.i(1).Report.Role.Attempt = new("")
		return w.free()
	}
	for _, tc := range []struct {
		name   string
		change func(*world)
		want   string // the instance that is promoted; empty for none
		ends   bool
	}{
		{"it has stopped: another is elected, although it holds as much", func(*world) {}, "c1-2", false},
		{"its lease has not expired for this operator yet", func(w *world) { w.Lease.Unchanged, w.Lease.Holder = time.Second, "c1-9/x" }, "", false},
		{"there is no Lease", func(w *world) { w.Lease = Lease{} }, "", false},
		{"it renews its lease again", func(w *world) { w.Lease.Unchanged = time.Second }, "", true},
		{"it reached the API server and handed over", func(w *world) { w.stepDown("1:1-100").Fresh = true; w.i(1).Report.Role.Attempt = new("attempt-1") }, "c1-1", true},
		{"it handed over, and its Pod is being stopped", func(w *world) { w.stepDown("1:1-100").Fresh = true; w.i(1).Pod.Terminating = true }, "c1-2", false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := stopping()
			tc.change(w)
			d := Decide(w.Snapshot)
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
	w := unrouted(time.Minute)
	w.then(Decide(w.Snapshot))
	if w.Cluster.Status.PrimaryTransition == nil {
		t.Fatal("no transition")
	}
	w.i(2).Report.Role.PromotionRefused, w.i(2).Report.Role.PromotionRefusedAttempt = "it cannot", w.Cluster.Status.PrimaryTransition.Attempt
	w.then(Decide(w.Snapshot))
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr != nil {
		t.Errorf("retried at once: %+v", tr)
	}
}

func TestTargetThatCannotReachTheAPIServerIsNotPromoted(t *testing.T) {
	for _, tc := range []struct {
		name    string
		attempt *string
		ago     time.Duration
		to      string
	}{
		{"it has seen the attempt", new("attempt-1"), election.NoticeTimeout, "c1-2"},
		{"it has seen no attempt", new(""), election.NoticeTimeout, "c1-3"},
		{"it has seen another attempt", new("attempt-0"), election.NoticeTimeout, "c1-3"},
		{"it still has time to see the attempt", new(""), election.NoticeTimeout - time.Second, "c1-2"},
		{"its manager does not report attempts", nil, election.NoticeTimeout, "c1-2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := failingOver()
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now.Add(-tc.ago))
			w.i(2).Report.Role.Attempt = tc.attempt
			if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != tc.to {
				t.Errorf("transition %+v", tr)
			}
			w = moving()
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now.Add(-tc.ago))
			w.i(2).Report.Role.Attempt = tc.attempt
			if tr := Decide(w.Snapshot).Status.PrimaryTransition; (tr != nil) != (tc.to == "c1-2") {
				t.Errorf("of a switchover: %+v", tr)
			}
		})
	}
}

// Its Pod stays Ready: only the kubelet reaches it.
func TestWaitForAnUnreachableTargetTimesOut(t *testing.T) {
	for _, tc := range []struct {
		name string
		free time.Duration
		to   string
	}{
		{"it may still take the role", election.NoticeTimeout, "c1-2"},
		{"it has not taken the role", election.NoticeTimeout + api.PrimaryLeaseTTL, "c1-3"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := failingOver()
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now.Add(-tc.free))
			w.Lease = Lease{Known: true, Unchanged: time.Minute}
			w.i(2).Report = nil
			d := Decide(w.Snapshot)
			if tr := d.Status.PrimaryTransition; tr == nil || tr.To != tc.to {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			w = moving().stepDown("1:1-100")
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now.Add(-time.Minute))
			w.Lease.Unchanged = tc.free
			w.i(2).Report = nil
			if d = Decide(w.Snapshot); (d.Status.PrimaryTransition != nil) != (tc.to == "c1-2") {
				t.Errorf("of a switchover: %+v: %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
			}
			if d.Status.PrimaryTransition != nil && (d.Recheck == 0 || d.Recheck > plan.PollInterval) {
				t.Errorf("recheck after %s", d.Recheck)
			}
		})
	}
}

func TestTargetThatLetsItsLeaseExpireIsReplaced(t *testing.T) {
	w := failingOver()
	w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now.Add(-time.Minute))
	w.Lease = Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: api.PrimaryLeaseTTL}
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	w.Lease = Lease{Known: true, Unchanged: time.Hour}
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("it does not take a lease that is free: transition %+v", tr)
	}
	// The expired lease is from an earlier attempt, and it has only just been elected.
	w.Lease = Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: time.Hour}
	w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now)
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}
}

func TestTargetWhoseLeasePeersConfirmIsStoppedFirst(t *testing.T) {
	w := failingOver()
	w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now.Add(-time.Minute))
	w.Lease = Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: api.PrimaryLeaseTTL}
	w.i(3).Report.Lease.Vouching = true
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "" {
		t.Errorf("transition %+v", tr)
	}
}

// The primary is not routed and cannot hand over. It is not stopped while the replicas are still receiving its
// transactions.
func TestUnroutedPrimaryIsNotStoppedWhileTheReplicasAreBehind(t *testing.T) {
	w := byTheirWord(time.Minute).held(2, "1:1-40", "").held(3, "1:1-40", "")
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil || d.Recheck == 0 {
		t.Fatalf("transition %+v, recheck after %s", d.Status.PrimaryTransition, d.Recheck)
	}
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonPrimaryUnreachable, "once c1-2 has received"))
	if d := Decide(w.held(2, "1:1-100", "").Snapshot); d.Status.PrimaryTransition == nil {
		t.Errorf("it has received everything: rule %q", d.Rule)
	}
}
