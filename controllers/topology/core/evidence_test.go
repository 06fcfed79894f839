package core

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/internal/primary"
	"cnmsql.co/operator/instance/protocol"
)

func since(w *world, ago time.Duration) {
	at := metav1.NewMicroTime(now.Add(-ago))
	w.Cluster.Status.PrimaryFailingSince = &at
}

func TestPrimaryState(t *testing.T) {
	seen := map[string]bool{}
	readOnly := func(w *world) { w.i(1).Report.MySQL.ReadOnly, w.i(1).Report.MySQL.SuperReadOnly = true, true }
	for _, tc := range []struct {
		name   string
		change func(*world)
		want   health.State
	}{
		{"writable in this generation", func(*world) {}, health.Healthy},
		{"writable although its manager is stopping", func(w *world) { w.i(1).Report.Stopping = true }, health.Healthy},
		{"writable although its Pod is being stopped", func(w *world) { w.i(1).Pod.Terminating = true }, health.Healthy},
		{"writable although its Pod is not Ready", func(w *world) { w.i(1).Pod.Ready = false }, health.Healthy},
		{"writable in an earlier generation", func(w *world) { w.i(1).Report.Role.Generation = 2 }, health.Opening},
		{"read-only", readOnly, health.Opening},
		{"read-only for a long time", func(w *world) { readOnly(w); since(w, time.Minute) }, health.Failed},
		{"read-only, and the clock was set back", func(w *world) { readOnly(w); since(w, -time.Hour) }, health.Opening},
		{"read-only, its Pod is being stopped", func(w *world) { readOnly(w); w.i(1).Pod.Terminating = true }, health.Failed},
		{"it refuses to resume", func(w *world) { readOnly(w); w.i(1).Report.Role.ResumeRefused = "it lost a transaction" }, health.Failed},
		{"its server hangs", func(w *world) { w.i(1).Report.MySQL = nil }, health.Opening},
		{"its server is down, and replicas reached it a moment ago", func(w *world) {
			w.i(1).Report.MySQL, w.i(1).Report.Server.State = nil, protocol.ServerDown
		}, health.Failed},
		{"its server is starting", func(w *world) { w.i(1).Report.MySQL, w.i(1).Report.Server.State = nil, protocol.ServerStarting }, health.Failed},
		{"its data is gone", func(w *world) {
			w.i(1).Report.Provision = &protocol.Provision{Step: "waiting"}
			w.i(1).Report.MySQL = nil
		}, health.Failed},
		{"its volume is still locked by its predecessor", func(w *world) {
			w.i(1).Report.Provision = &protocol.Provision{Step: protocol.StepLocking}
			w.i(1).Report.MySQL = nil
		}, health.Failed},
		{"its Pod is gone", func(w *world) { w.lose(1) }, health.Failed},
		{"its Pod has failed", func(w *world) { w.i(1).Report = nil; w.i(1).Pod.Ended = "Failed (Evicted)" }, health.Failed},
		{"its Pod was recreated and waits for a node", func(w *world) { w.lose(1); w.i(1).Pod = &Pod{UID: "new"} }, health.Failed},
		{"fenced, and its server still runs", func(w *world) { w.fence(1) }, health.Fencing},
		{"fenced, and its server has stopped", func(w *world) { w.fence(1).halt(1) }, health.Failed},
		{"writable on a full volume", func(w *world) { w.room(0, 1) }, health.StorageFailed},
		{"it was not queried yet", func(w *world) { w.silence(1); w.i(1).Asked = false }, health.Unreachable},
		{"unreachable, Pod Ready, lease renewed", func(w *world) { w.silence(1) }, health.Unreachable},
		{"unreachable, Pod Ready, lease expired", func(w *world) { w.silence(1); w.Lease.Unchanged = api.PrimaryLeaseTTL }, health.Failed},
		{"unreachable, Pod Ready, lease expired, reached by a replica", func(w *world) { w.i(1).Report = nil; w.Lease.Unchanged = api.PrimaryLeaseTTL }, health.Unreachable},
		{"unreachable, Pod Ready, no lease", func(w *world) { w.silence(1); w.Lease = Lease{} }, health.Unreachable},
		{"unreachable, Pod not Ready", func(w *world) { w.silence(1); w.i(1).Pod.Ready = false }, health.Failed},
		{"unreachable, Pod not Ready, reached by a replica", func(w *world) { w.i(1).Report = nil; w.i(1).Pod.Ready = false }, health.Unreachable},
		{"unreachable, Pod not Ready, a replica's receiver runs and gets no heartbeat", func(w *world) {
			w.i(1).Report, w.i(1).Pod.Ready = nil, false
			for _, n := range []int{2, 3} {
				w.i(n).Report.MySQL.Replication.HeartbeatAgeMillis = 6_500
			}
		}, health.Failed},
		{"unreachable, Pod not Ready, and replicas have lost their connections a moment ago", func(w *world) {
			w.i(1).Report, w.i(1).Pod.Ready = nil, false
			for _, n := range []int{2, 3} {
				w.i(n).Report.MySQL.Replication.Connected, w.i(n).Report.MySQL.Replication.HeartbeatAgeMillis = false, 3000
			}
		}, health.Failed},
		{"unreachable, Pod not Ready, and the replicas' reports are old", func(w *world) {
			w.i(1).Report, w.i(1).Pod.Ready = nil, false
			w.i(2).Age, w.i(3).Age = 6*time.Second, 6*time.Second
		}, health.Failed},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := sound()
			tc.change(w)
			p := plan.New(&w.Snapshot)
			s, v := health.Primary(p.View, p.Primary())
			if v.State != tc.want {
				t.Errorf("it %s (%s), want %s", v.State, v.Why, tc.want)
			}
			seen[s.By+s.Seen] = true
		})
	}
	for _, s := range PrimarySigns {
		if !seen[s.By+s.Seen] {
			t.Errorf("no case covers the sign from %s: %s", s.By, s.Seen)
		}
	}
}

func TestUnreachablePrimaryIsReportedOnceAndKeepsItsLabel(t *testing.T) {
	w := sound()
	w.i(1).Report = nil
	d := Decide(w.Snapshot)
	Want(t, d, HasEvent(api.EventPrimaryUnreachable, "c1-1"))
	does(t, d)
	if d = Decide(w.then(d).Snapshot); len(d.Events) > 0 {
		t.Errorf("repeated events: %q", events(d))
	}
}

func TestUnreachablePrimaryKeepsItsLabelUntilItHasFailed(t *testing.T) {
	w := sound().silence(1)
	does(t, Decide(w.Snapshot))
	w.i(1).Pod.Ready = false
	does(t, Decide(w.Snapshot), `label Pod c1-1 "" false`)
}

func TestLeaseOfAnExitedManagerIsReleased(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(w *world)
		free   bool
	}{
		{"its container has exited", func(*world) {}, true},
		{"the previous container has exited too", func(w *world) { w.i(1).Pod.EndedBoots = []string{"boot-1", "boot-0"} }, true},
		{"only the previous container has exited", func(w *world) { w.i(1).Pod.EndedBoots = []string{"boot-0"} }, false},
		{"no container has exited", func(w *world) { w.i(1).Pod.EndedBoots = nil }, false},
		{"the holder did not record its boot ID", func(w *world) { w.Lease.Boot = "" }, false},
		{"a former Pod holds it", func(w *world) { w.Lease.Holder = "c1-1/pod-0" }, false},
		{"it is not renewed, since there is no other instance", func(w *world) { w.Lease.Kept = true }, false},
		{"it has expired", func(w *world) { w.Lease.Unchanged, w.Fresh = api.PrimaryLeaseTTL, true }, true},
		{"the next container runs", func(w *world) { w.i(1).Pod.Running = true }, false},
		{"its manager is reachable", func(w *world) { w.i(1).Report = sound().i(1).Report }, false},
		{"a replica reaches it", func(w *world) { w.i(2).Report = sound().i(2).Report }, false},
		{"it is free", func(w *world) { w.Lease.Holder = "" }, false},
		{"its Pod was force-deleted", func(w *world) { w.i(1).Pod = nil }, false},
		{"its Pod was force-deleted and it has surrendered", func(w *world) { w.i(1).Pod, w.Lease.Surrendered = nil, true }, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := sound().silence(1)
			w.Lease.Boot = "boot-1"
			w.i(1).Pod.Ready, w.i(1).Pod.Running, w.i(1).Pod.EndedBoots = false, false, []string{"boot-1"}
			tc.change(w)
			d := Decide(w.Snapshot)
			if free := slices.ContainsFunc(d.First, func(a Action) bool { return a.Kind == FreeLease && a.PodUID == "pod-1" && a.Boot == "boot-1" }); free != tc.free {
				t.Errorf("released: %t, want %t; %q", free, tc.free, actions(d))
			}
			if want := tc.free && !w.Lease.Free(); d.FirstOnly != want {
				t.Errorf("FirstOnly is %t, want %t", d.FirstOnly, want)
			}
		})
	}
}

func TestNewPrimaryGetsTheFullTimeToBecomeWritable(t *testing.T) {
	w := failingOver()
	since(w, time.Minute)
	w.claimed()
	d := Decide(w.Snapshot)
	if d.Code != "PrimaryOpening" || d.Status.PrimaryTransition != nil {
		t.Errorf("rule %q: %s", d.Rule, d.Status.PhaseReason)
	}
	Want(t, d, HasEvent(api.EventPromoted, "c1-2", "(failover, generation 4)"))
	if slices.ContainsFunc(slices.Concat(d.First, d.Actions), func(a Action) bool { return a.Kind == LabelPod && a.Instance == "c1-2" }) {
		t.Errorf("actions %q: it is shown as a replica until it can be shown as the primary", actions(d))
	}
	if d.Status.Phase != api.PhaseFailingOver || d.Status.PhaseReason != "c1-2 is about to be writable" {
		t.Errorf("%s: %s; want no cause yet", d.Status.Phase, d.Status.PhaseReason)
	}
	// Until it is writable, the other Pods get the new generation, which invalidates label requests still in flight.
	// Clients then wait for only one more request.
	does(t, d, `label Pod c1-1 "" false`, `label Pod c1-3 "replica" true`, "record failover c1")
	w.then(d).opened()
	d = Decide(w.Snapshot)
	if len(d.First) == 0 {
		t.Error("clients wait until the status is written")
	}
	if d.Status.PrimaryFailingSince != nil || d.Status.LastFailoverTarget != "c1-2" {
		t.Errorf("since %v, last failover to %q", d.Status.PrimaryFailingSince, d.Status.LastFailoverTarget)
	}
	does(t, d, `label Pod c1-2 "primary" true`)
}

func TestSlowPromotionReportsItsCause(t *testing.T) {
	w := failingOver()
	since(w, time.Minute)
	w.claimed()
	d := Decide(w.Snapshot)
	if d.Recheck > primary.OpeningQuietPeriod {
		t.Errorf("recheck after %s", d.Recheck)
	}
	w.then(d)
	w.i(2).Report.Role.Doing = "taking the lease"
	w.Now = w.Now.Add(primary.OpeningQuietPeriod)
	Want(t, Decide(w.Snapshot), HasPhase(api.PhaseFailingOver, api.ReasonNoPrimary, "c1-2", "taking the lease"))
}

func TestSelfFencedPrimaryReportsItsCause(t *testing.T) {
	const why = "it made itself read-only because it could not renew its lease: taking the primary lease"
	w := sound()
	r := w.i(1).Report
	r.MySQL.ReadOnly, r.MySQL.SuperReadOnly = true, true
	r.Lease, r.Role.Doing = protocol.Lease{Fenced: true}, "taking the primary lease"
	since(w, primary.OpeningQuietPeriod)
	Want(t, Decide(w.Snapshot), HasPhase(api.PhaseFailingOver, api.ReasonNoPrimary, "c1-1", why))
	since(w, api.PrimaryLeaseTTL)
	w.free().Fresh = true
	Want(t, Decide(w.Snapshot), HasEvent(api.EventFailoverStarted, "15 s: "+why))
}

func TestLostConnectionDuringAPrimaryChangeIsNotBrokenReplication(t *testing.T) {
	lost := func(w *world) *world {
		for _, n := range []int{2, 3} {
			r := w.i(n).Report.MySQL.Replication
			r.IORunning, r.Connected, r.IOErrno, r.IOError = false, false, 3032, "the server is in offline mode"
		}
		return w
	}
	for name, w := range map[string]*world{
		"a switchover is running": lost(moving()), "the primary is down": lost(deadPrimary()), "the source was the former primary": lost(moving()).stepDown("1:1-100").claimed().opened(),
	} {
		if d := Decide(w.Snapshot); len(d.Status.ReplicationBrokenInstances) > 0 {
			t.Errorf("%s: broken %v", name, d.Status.ReplicationBrokenInstances)
		}
	}
	if d := Decide(lost(sound()).Snapshot); len(d.Status.ReplicationBrokenInstances) != 2 {
		t.Errorf("with a healthy primary: broken %v", d.Status.ReplicationBrokenInstances)
	}
}

func TestRecoveryIsReportedOnlyAfterAFailure(t *testing.T) {
	w := moving().stepDown("1:1-100").claimed()
	d := Decide(w.Snapshot)
	d = Decide(w.then(d).opened().Snapshot)
	for _, e := range d.Events {
		if e.Reason == api.EventPrimaryRecovered {
			t.Errorf("after a switchover: %q", e.Message)
		}
	}
	w = sound()
	was := *w.i(1).Report
	d = Decide(w.lose(1).Snapshot)
	w.then(d)
	w.i(1).Pod, w.i(1).Report = &Pod{UID: "new", Ready: true, Running: true}, &was
	d = Decide(w.Snapshot)
	Want(t, d, HasEvent(api.EventPrimaryRecovered, "c1-1"))
	if d.Status.PrimaryFailingSince != nil {
		t.Error("it still counts as failing")
	}
}

func TestHungPrimaryThatKeepsItsLeaseIsStopped(t *testing.T) {
	hung := func(waited time.Duration) *world {
		w := sound()
		w.i(1).Report.MySQL = nil
		w.Lease.Holder = api.LeaseHolder("c1-1", w.i(1).Pod.UID)
		since(w, waited)
		return w
	}
	is := func(d Decision) bool {
		return slices.ContainsFunc(d.Actions, func(a Action) bool { return a.Kind == DeletePod && a.Instance == "c1-1" })
	}
	if d := Decide(hung(api.PrimaryLeaseTTL - time.Second).Snapshot); is(d) {
		t.Error("it was stopped before its timeout")
	}
	d := Decide(hung(api.PrimaryLeaseTTL).Snapshot)
	if !is(d) || d.Status.PrimaryTransition != nil {
		t.Errorf("rule %q, actions %q, transition %+v", d.Rule, actions(d), d.Status.PrimaryTransition)
	}
	accepted := hung(api.PrimaryLeaseTTL).accepting("c1-2", "")
	moved := hung(api.PrimaryLeaseTTL)
	moved.transition(api.TransitionSwitchover, "c1-2")
	target := sound().crash(1)
	target.transition(api.TransitionFailover, "c1-2")
	target.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now.Add(-api.PrimaryLeaseTTL))
	target.hang(2).Lease.Holder = api.LeaseHolder("c1-2", target.i(2).Pod.UID)
	instead := &world{target.Snapshot}
	instead.Cluster = target.Cluster.DeepCopy()
	instead.accepting("c1-3", "")
	for name, w := range map[string]*world{
		"c1-1 with a loss accepted": accepted, "c1-1 during a switchover": moved,
		"c1-2, which is to replace it": target, "c1-2 while a loss is accepted to have c1-3 instead": instead,
	} {
		d := Decide(w.Snapshot)
		fenced := slices.ContainsFunc(d.Actions, func(a Action) bool { return a.Kind == DeletePod && a.Instance == name[:4] && a.PodUID != "" })
		if !fenced || d.Status.PrimaryTransition != nil && d.Status.PrimaryTransition.Attempt == w.NewAttempt {
			t.Errorf("%s hangs and keeps the lease: rule %q, actions %q", name, d.Rule, actions(d))
		}
	}
	// The accepted loss takes effect once the lease is free.
	if tr := Decide(instead.lose(2).free().Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Cause != api.CauseAcceptedLoss {
		t.Errorf("transition %+v", tr)
	}
	refused := hung(api.PrimaryLeaseTTL)
	refused.i(1).Report.Role.ResumeRefused = "it lost transactions"
	other := hung(api.PrimaryLeaseTTL)
	other.Lease.Holder = api.LeaseHolder("c1-1", "an earlier Pod")
	for name, w := range map[string]*world{"it refuses to resume": refused, "its lease is an earlier Pod's": other} {
		if is(Decide(w.Snapshot)) {
			t.Error(name)
		}
	}
}

func TestEachServerStartGetsTheFullTimeToBecomeWritable(t *testing.T) {
	stopped := func(d Decision) bool {
		return slices.ContainsFunc(d.Actions, func(a Action) bool { return a.Kind == DeletePod && a.Instance == "c1-1" })
	}
	for name, restart := range map[string]func(*world){
		"a new Pod": func(w *world) {
			w.i(1).Pod, w.i(1).Report = nil, nil
			w.then(Decide(w.Snapshot))
		},
		"a new Pod, which was not seen to be gone": func(w *world) { w.then(Decide(w.Snapshot)) },
		"the server, in the same Pod": func(w *world) {
			w.i(1).Report.Server.State, w.i(1).Report.MySQL = protocol.ServerStarting, nil
			w.then(Decide(w.Snapshot))
		},
	} {
		t.Run(name, func(t *testing.T) {
			// It hangs until the timeout, and is stopped.
			w := sound()
			first := *w.i(1).Report
			w.i(1).Report.MySQL = nil
			w.Lease.Holder = api.LeaseHolder("c1-1", w.i(1).Pod.UID)
			w.then(Decide(w.Snapshot))
			w.Now = w.Now.Add(api.PrimaryLeaseTTL)
			if d := Decide(w.Snapshot); !stopped(d) {
				t.Fatalf("it is not stopped: %q", actions(d))
			}
			restart(w)
			// It comes back a minute later, acquires its lease, and is about to become writable.
			w.Now = w.Now.Add(time.Minute)
			report, mysql := first, *sound().i(2).Report.MySQL
			mysql.Replication = nil
			report.MySQL, report.Server.Since = &mysql, w.Now
			uid := "pod-1-again"
			if name == "the server, in the same Pod" {
				uid = "pod-1"
			}
			w.i(1).Report, w.i(1).Pod = &report, &Pod{UID: uid, Running: true}
			w.Lease = Lease{Known: true, Holder: api.LeaseHolder("c1-1", uid)}
			d := Decide(w.Snapshot)
			if stopped(d) || d.Code != "PrimaryOpening" || d.Status.PrimaryTransition != nil {
				t.Errorf("rule %q, actions %q, transition %+v", d.Rule, actions(d), d.Status.PrimaryTransition)
			}
			w.then(d)
			w.Now = w.Now.Add(api.PrimaryLeaseTTL)
			if d = Decide(w.Snapshot); !stopped(d) {
				t.Errorf("the wait does not end: %q", actions(d))
			}
		})
	}
	w := sound()
	since(w, time.Minute)
	w.Cluster.Status.PrimaryOpening = &api.PrimaryOpening{}
	if d := Decide(w.Snapshot); d.Status.PrimaryOpening != nil {
		t.Error("a healthy primary still has status.primaryOpening")
	}
}

// The kubelet probes only periodically. A Cluster is not Ready while a replica's manager reports that its server is
// down.
func TestExitedServerIsNotReadyEvenIfItsPodIs(t *testing.T) {
	w := sound()
	w.i(3).Report.Server.State, w.i(3).Report.MySQL = protocol.ServerDown, nil
	d := Decide(w.Snapshot)
	if !w.i(3).Pod.Ready || d.Status.ReadyInstances != 2 || d.Status.Phase != api.PhaseDegraded {
		t.Errorf("%d ready, phase %s: %s", d.Status.ReadyInstances, d.Status.Phase, d.Status.PhaseReason)
	}
}
