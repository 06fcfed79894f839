package failover_test

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
	"cnmsql.co/operator/internal/protocol"
)

func TestUnreachablePrimaryIsReportedOnceAndKeepsItsLabel(t *testing.T) {
	w := Healthy()
	w.Inst(1).Report = nil
	d := w.Decide()
	Want(t, d, HasEvent(api.EventPrimaryUnreachable, "c1-1"))
	WantActions(t, d)
	if d = w.Apply(d).Decide(); len(d.Events) > 0 {
		t.Errorf("repeated events: %q", Events(d))
	}
}

func TestLeaseOfAnExitedManagerIsReleased(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(w *World)
		free   bool
	}{
		{"its container has exited", func(*World) {}, true},
		{"the previous container has exited too", func(w *World) { w.Inst(1).Pod.EndedBoots = []string{"boot-1", "boot-0"} }, true},
		{"only the previous container has exited", func(w *World) { w.Inst(1).Pod.EndedBoots = []string{"boot-0"} }, false},
		{"no container has exited", func(w *World) { w.Inst(1).Pod.EndedBoots = nil }, false},
		{"the holder did not record its boot ID", func(w *World) { w.Lease.Boot = "" }, false},
		{"a former Pod holds it", func(w *World) { w.Lease.Holder = "c1-1/pod-0" }, false},
		{"it is not renewed, since there is no other instance", func(w *World) { w.Lease.Kept = true }, false},
		{"it has expired", func(w *World) { w.Lease.Unchanged, w.Fresh = api.PrimaryLeaseTTL, true }, true},
		{"the next container runs", func(w *World) { w.Inst(1).Pod.Running = true }, false},
		{"its manager is reachable", func(w *World) { w.Inst(1).Report = Healthy().Inst(1).Report }, false},
		{"a replica reaches it", func(w *World) { w.Inst(2).Report = Healthy().Inst(2).Report }, false},
		{"it is free", func(w *World) { w.Lease.Holder = "" }, false},
		{"its Pod was force-deleted", func(w *World) { w.Inst(1).Pod = nil }, false},
		{"its Pod was force-deleted and it has surrendered", func(w *World) { w.Inst(1).Pod, w.Lease.Surrendered = nil, true }, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Healthy().Unreachable(1)
			w.Lease.Boot = "boot-1"
			w.Inst(1).Pod.Ready, w.Inst(1).Pod.Running, w.Inst(1).Pod.EndedBoots = false, false, []string{"boot-1"}
			tc.change(w)
			d := w.Decide()
			if free := slices.ContainsFunc(d.First, func(a plan.Action) bool { return a.Kind == plan.FreeLease && a.PodUID == "pod-1" && a.Boot == "boot-1" }); free != tc.free {
				t.Errorf("released: %t, want %t; %q", free, tc.free, Actions(d))
			}
			if want := tc.free && !w.Lease.Free(); d.FirstOnly != want {
				t.Errorf("FirstOnly is %t, want %t", d.FirstOnly, want)
			}
		})
	}
}

func TestNewPrimaryGetsTheFullTimeToBecomeWritable(t *testing.T) {
	w := FailingOver()
	FailingFor(w, time.Minute)
	w.RecordPromotion()
	d := w.Decide()
	if d.Code != "PrimaryOpening" || d.Status.PrimaryTransition != nil {
		t.Errorf("rule %q: %s", d.Rule, d.Status.PhaseReason)
	}
	Want(t, d, HasEvent(api.EventPromoted, "c1-2", "(failover, generation 4)"))
	if slices.ContainsFunc(slices.Concat(d.First, d.Actions), func(a plan.Action) bool { return a.Kind == plan.LabelPod && a.Instance == "c1-2" }) {
		t.Errorf("actions %q: it is shown as a replica until it can be shown as the primary", Actions(d))
	}
	if d.Status.Phase != api.PhaseFailingOver || d.Status.PhaseReason != "c1-2 is about to be writable" {
		t.Errorf("%s: %s; want no cause yet", d.Status.Phase, d.Status.PhaseReason)
	}
	// Until it is writable, the other Pods get the new generation, which invalidates label requests still in flight.
	// Clients then wait for only one more request.
	WantActions(t, d, `label Pod c1-1 "" false`, `label Pod c1-3 "replica" true`, "record failover c1")
	w.Apply(d).MakeWritable()
	d = w.Decide()
	if len(d.First) == 0 {
		t.Error("clients wait until the status is written")
	}
	if d.Status.PrimaryFailingSince != nil || d.Status.LastFailoverTarget != "c1-2" {
		t.Errorf("since %v, last failover to %q", d.Status.PrimaryFailingSince, d.Status.LastFailoverTarget)
	}
	WantActions(t, d, `label Pod c1-2 "primary" true`)
}

func TestSlowPromotionReportsItsCause(t *testing.T) {
	w := FailingOver()
	FailingFor(w, time.Minute)
	w.RecordPromotion()
	d := w.Decide()
	if d.Recheck > transition.OpeningQuietPeriod {
		t.Errorf("recheck after %s", d.Recheck)
	}
	w.Apply(d)
	w.Inst(2).Report.Role.Doing = "taking the lease"
	w.Now = w.Now.Add(transition.OpeningQuietPeriod)
	Want(t, w.Decide(), HasPhase(api.PhaseFailingOver, api.ReasonNoPrimary, "c1-2", "taking the lease"))
}

func TestSelfFencedPrimaryReportsItsCause(t *testing.T) {
	const why = "it made itself read-only because it could not renew its lease: taking the primary lease"
	w := Healthy()
	r := w.Inst(1).Report
	r.MySQL.ReadOnly, r.MySQL.SuperReadOnly = true, true
	r.Lease, r.Role.Doing = protocol.Lease{Fenced: true}, "taking the primary lease"
	FailingFor(w, transition.OpeningQuietPeriod)
	Want(t, w.Decide(), HasPhase(api.PhaseFailingOver, api.ReasonNoPrimary, "c1-1", why))
	FailingFor(w, api.PrimaryLeaseTTL)
	w.ExpireLease().Fresh = true
	Want(t, w.Decide(), HasEvent(api.EventFailoverStarted, "15 s: "+why))
}

func TestRecoveryIsReportedOnlyAfterAFailure(t *testing.T) {
	w := SwitchingOver().StepDown("1:1-100").RecordPromotion()
	d := w.Decide()
	d = w.Apply(d).MakeWritable().Decide()
	for _, e := range d.Events {
		if e.Reason == api.EventPrimaryRecovered {
			t.Errorf("after a switchover: %q", e.Message)
		}
	}
	w = Healthy()
	was := *w.Inst(1).Report
	d = w.LosePod(1).Decide()
	w.Apply(d)
	w.Inst(1).Pod, w.Inst(1).Report = &snapshot.Pod{UID: "new", Ready: true, Running: true}, &was
	d = w.Decide()
	Want(t, d, HasEvent(api.EventPrimaryRecovered, "c1-1"))
	if d.Status.PrimaryFailingSince != nil {
		t.Error("it still counts as failing")
	}
}

func TestHungPrimaryThatKeepsItsLeaseIsStopped(t *testing.T) {
	hung := func(waited time.Duration) *World {
		w := Healthy()
		w.Inst(1).Report.MySQL = nil
		w.Lease.Holder = api.LeaseHolder("c1-1", w.Inst(1).Pod.UID)
		FailingFor(w, waited)
		return w
	}
	is := func(d plan.Decision) bool {
		return slices.ContainsFunc(d.Actions, func(a plan.Action) bool { return a.Kind == plan.DeletePod && a.Instance == "c1-1" })
	}
	if d := hung(api.PrimaryLeaseTTL - time.Second).Decide(); is(d) {
		t.Error("it was stopped before its timeout")
	}
	d := hung(api.PrimaryLeaseTTL).Decide()
	if !is(d) || d.Status.PrimaryTransition != nil {
		t.Errorf("rule %q, actions %q, transition %+v", d.Rule, Actions(d), d.Status.PrimaryTransition)
	}
	accepted := hung(api.PrimaryLeaseTTL).AcceptLoss("c1-2", "")
	moved := hung(api.PrimaryLeaseTTL)
	moved.StartTransition(api.TransitionSwitchover, "c1-2")
	target := Healthy().Crash(1)
	target.StartTransition(api.TransitionFailover, "c1-2")
	target.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-api.PrimaryLeaseTTL))
	target.Hang(2).Lease.Holder = api.LeaseHolder("c1-2", target.Inst(2).Pod.UID)
	instead := &World{Snapshot: target.Snapshot}
	instead.Cluster = target.Cluster.DeepCopy()
	instead.AcceptLoss("c1-3", "")
	for name, w := range map[string]*World{
		"c1-1 with a loss accepted": accepted, "c1-1 during a switchover": moved,
		"c1-2, which is to replace it": target, "c1-2 while a loss is accepted to have c1-3 instead": instead,
	} {
		d := w.Decide()
		fenced := slices.ContainsFunc(d.Actions, func(a plan.Action) bool { return a.Kind == plan.DeletePod && a.Instance == name[:4] && a.PodUID != "" })
		if !fenced || d.Status.PrimaryTransition != nil && d.Status.PrimaryTransition.Attempt == w.NewAttempt {
			t.Errorf("%s hangs and keeps the lease: rule %q, actions %q", name, d.Rule, Actions(d))
		}
	}
	// The accepted loss takes effect once the lease is free.
	if tr := instead.LosePod(2).ExpireLease().Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Cause != api.CauseAcceptedLoss {
		t.Errorf("transition %+v", tr)
	}
	refused := hung(api.PrimaryLeaseTTL)
	refused.Inst(1).Report.Role.ResumeRefused = "it lost transactions"
	other := hung(api.PrimaryLeaseTTL)
	other.Lease.Holder = api.LeaseHolder("c1-1", "an earlier Pod")
	for name, w := range map[string]*World{"it refuses to resume": refused, "its lease is an earlier Pod's": other} {
		if is(w.Decide()) {
			t.Error(name)
		}
	}
}

func TestEachServerStartGetsTheFullTimeToBecomeWritable(t *testing.T) {
	stopped := func(d plan.Decision) bool {
		return slices.ContainsFunc(d.Actions, func(a plan.Action) bool { return a.Kind == plan.DeletePod && a.Instance == "c1-1" })
	}
	for name, restart := range map[string]func(*World){
		"a new Pod": func(w *World) {
			w.Inst(1).Pod, w.Inst(1).Report = nil, nil
			w.Apply(w.Decide())
		},
		"a new Pod, which was not seen to be gone": func(w *World) { w.Apply(w.Decide()) },
		"the server, in the same Pod": func(w *World) {
			w.Inst(1).Report.Server.State, w.Inst(1).Report.MySQL = protocol.ServerStarting, nil
			w.Apply(w.Decide())
		},
	} {
		t.Run(name, func(t *testing.T) {
			// It hangs until the timeout, and is stopped.
			w := Healthy()
			first := *w.Inst(1).Report
			w.Inst(1).Report.MySQL = nil
			w.Lease.Holder = api.LeaseHolder("c1-1", w.Inst(1).Pod.UID)
			w.Apply(w.Decide())
			w.Now = w.Now.Add(api.PrimaryLeaseTTL)
			if d := w.Decide(); !stopped(d) {
				t.Fatalf("it is not stopped: %q", Actions(d))
			}
			restart(w)
			// It comes back a minute later, acquires its lease, and is about to become writable.
			w.Now = w.Now.Add(time.Minute)
			report, mysql := first, *Healthy().Inst(2).Report.MySQL
			mysql.Replication = nil
			report.MySQL, report.Server.Since = &mysql, w.Now
			uid := "pod-1-again"
			if name == "the server, in the same Pod" {
				uid = "pod-1"
			}
			w.Inst(1).Report, w.Inst(1).Pod = &report, &snapshot.Pod{UID: uid, Running: true}
			w.Lease = snapshot.Lease{Known: true, Holder: api.LeaseHolder("c1-1", uid)}
			d := w.Decide()
			if stopped(d) || d.Code != "PrimaryOpening" || d.Status.PrimaryTransition != nil {
				t.Errorf("rule %q, actions %q, transition %+v", d.Rule, Actions(d), d.Status.PrimaryTransition)
			}
			w.Apply(d)
			w.Now = w.Now.Add(api.PrimaryLeaseTTL)
			if d = w.Decide(); !stopped(d) {
				t.Errorf("the wait does not end: %q", Actions(d))
			}
		})
	}
	w := Healthy()
	FailingFor(w, time.Minute)
	w.Cluster.Status.PrimaryOpening = &api.PrimaryOpening{}
	if d := w.Decide(); d.Status.PrimaryOpening != nil {
		t.Error("a healthy primary still has status.primaryOpening")
	}
}

func TestPrimaryThatReturnsDuringItsFailoverDoesNotCancelIt(t *testing.T) {
	w := Healthy().Unreachable(1).ExpireLease()
	w.Inst(1).Pod.Ready = false
	d := w.Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
	w.Apply(d)
	// Its node is reachable again. It has not read the transition yet, and still accepts writes.
	back := Healthy()
	*w.Inst(1) = *back.Inst(1)
	w.Lease = snapshot.Lease{Known: true, Holder: "c1-1/pod-1", Unchanged: time.Second}
	promotions := 0
	for range 3 {
		d = w.Decide()
		if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" || tr.Attempt != "attempt-new" || d.Status.TargetPrimary != "c1-2" {
			t.Fatalf("transition %+v, target %s", tr, d.Status.TargetPrimary)
		}
		if slices.ContainsFunc(slices.Concat(d.First, d.Actions), func(a plan.Action) bool { return a.Role == api.RolePrimary }) {
			t.Errorf("a Pod gets the primary label: %q", Actions(d))
		}
		w.Apply(d)
	}
	for _, next := range []func() *World{w.RecordPromotion, w.MakeWritable, func() *World { return w }} {
		next()
		if d = w.Decide(); d.Promoted != nil {
			promotions++
		}
		w.Apply(d)
	}
	if st := &w.Cluster.Status; promotions != 1 || st.LastFailoverGeneration != 4 || st.CurrentPrimary != "c1-2" || st.PrimaryTransition != nil {
		t.Errorf("%d promotions, last in generation %d, primary %s", promotions, st.LastFailoverGeneration, st.CurrentPrimary)
	}
}

// No replica reaches it either, so only its Pod and its lease show that it is alive.
func TestReadyPrimaryKeepsItsRoleWhileItsControlPortIsBrieflyDown(t *testing.T) {
	w := Healthy().Unreachable(1)
	w.Cluster.Spec.FailoverDelay, w.Fresh = 0, true
	var reported []plan.Event
	for second := range 5 {
		d := w.Decide()
		if d.Status.PrimaryTransition != nil || d.Status.PrimaryFailingSince != nil || d.Recheck <= 0 || d.Recheck > w.Lease.Remaining() {
			t.Fatalf("after %d s: transition %+v, failing since %v, recheck after %s", second, d.Status.PrimaryTransition, d.Status.PrimaryFailingSince, d.Recheck)
		}
		WantActions(t, d)
		reported = append(reported, d.Events...)
		w.Apply(d)
		w.Now, w.Lease.Unchanged, w.Inst(1).Unread = w.Now.Add(time.Second), w.Lease.Unchanged+time.Second, w.Inst(1).Unread+time.Second
	}
	if len(reported) != 1 || reported[0].Reason != api.EventPrimaryUnreachable || !reported[0].Warning {
		t.Errorf("events %+v", reported)
	}

	back := w.Snapshot
	back.Instances = Healthy().Instances
	d := decide.Run(back)
	WantActions(t, d)
	if d.Status.Phase != api.PhaseReady || d.Status.TargetPrimary != "c1-1" {
		t.Errorf("reachable again: phase %s, target %s", d.Status.Phase, d.Status.TargetPrimary)
	}
	if tr := w.ExpireLease().Decide().Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionFailover {
		t.Errorf("unreachable until its lease has expired: transition %+v", tr)
	}
}

func TestPrimaryWhosePodSucceededIsReplacedAndRecreated(t *testing.T) {
	w := Healthy().Unreachable(1)
	w.Inst(1).Pod.Ended, w.Inst(1).Pod.Running, w.Inst(1).Pod.Ready = "Succeeded", false, false
	d := w.Decide()
	Want(t, d, HasEvent(api.EventPrimaryFailing, "Succeeded"))
	if !slices.Contains(Actions(d), "delete Pod c1-1") {
		t.Errorf("actions %q", Actions(d))
	}
	d = w.Apply(d).LosePod(1).ExpireLease().Decide()
	WantActions(t, d, "create Pod c1-1")
	if tr := d.Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionFailover {
		t.Errorf("transition %+v", tr)
	}
}
