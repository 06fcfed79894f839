package switchover_test

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// The possible outcomes of a running switchover.
const (
	continues = "continues"
	withdrawn = "withdrawn"
	failover  = "failover"
	resumes   = "resumes"
)

func TestSwitchoverIsRefusedWithTheReason(t *testing.T) {
	replication := func(w *World) *protocol.Replication { return w.Inst(2).Report.MySQL.Replication }
	for want, change := range map[string]func(*World){
		"c1-7 cannot become the primary: there is no such instance": func(w *World) { w.Cluster.Status.TargetPrimary = "c1-7" },
		"it has no Pod":                        func(w *World) { w.LosePod(2) },
		"its Pod is being deleted":             func(w *World) { w.Inst(2).Pod.Terminating = true },
		"it has diverged":                      func(w *World) { w.Holds(2, "1:1-100, 2:1", "") },
		"its instance manager is unreachable":  func(w *World) { w.UnreachableFor(2, protocol.SilentAfter) },
		"it does not have its data yet":        func(w *World) { w.Inst(2).Report.Provision = &protocol.Provision{Step: "cloning"} },
		"its server is not running":            func(w *World) { w.Crash(2) },
		"it is not a replica":                  func(w *World) { w.Inst(2).Report.MySQL.Replication = nil },
		"it replicates from c1-3":              func(w *World) { replication(w).SourceHost = "c1-3.shop.svc" },
		"its applier stopped with error 1062":  func(w *World) { replication(w).SQLErrno, replication(w).SourceHost = 1062, "c1-3.shop.svc" },
		"its receiver stopped with error 1236": func(w *World) { replication(w).IOErrno, replication(w).IORunning = 1236, false },
		"its replication is stopped":           func(w *World) { replication(w).SQLRunning = false },
		"it has no connection":                 func(w *World) { replication(w).Connected = false },
		"it is 7200 s behind":                  func(w *World) { replication(w).SecondsBehind = new(int64(7200)) },
	} {
		t.Run(want, func(t *testing.T) {
			w := Healthy()
			w.Cluster.Status.TargetPrimary = "c1-2"
			change(w)
			d := w.Decide()
			if d.Status.PrimaryTransition != nil || d.Status.TargetPrimary != "c1-1" {
				t.Errorf("transition %+v, target %s", d.Status.PrimaryTransition, d.Status.TargetPrimary)
			}
			Want(t, d, HasEvent(api.EventSwitchoverRefused, want))
			if p := w.Apply(d).Inst(1).Pod; p.Role != api.RolePrimary || !p.Routable || p.Terminating {
				t.Error("the primary was touched")
			}
		})
	}
}

// An operator that has just started may get the primary's report before the others.
func TestSwitchoverWaitsBrieflyForATargetWithoutAReport(t *testing.T) {
	for name, change := range map[string]func(*World){
		"it has not reported yet":     func(w *World) { w.UnreachableFor(2, time.Second) },
		"its server was not read yet": func(w *World) { w.Inst(2).Report.MySQL, w.Inst(2).Unread = nil, time.Second },
		"it was started a moment ago, and connects": func(w *World) {
			w.Inst(2).Report.MySQL.Replication.Connected, w.Inst(2).Report.Server.Since = false, Now.Add(time.Second)
		},
	} {
		w := Healthy()
		w.Cluster.Status.TargetPrimary = "c1-2"
		change(w)
		d := w.Decide()
		if d.Status.TargetPrimary != "c1-2" || d.Status.PrimaryTransition != nil || d.Recheck > time.Second || len(d.Events) > 0 {
			t.Errorf("%s: target %s, transition %+v, recheck %s, events %v", name, d.Status.TargetPrimary, d.Status.PrimaryTransition, d.Recheck, d.Events)
		}
	}
}

func TestAcceptedSwitchoverIsATransitionWithADeadline(t *testing.T) {
	w := Healthy()
	w.Cluster.Status.TargetPrimary = "c1-3"
	w.Cluster.Spec.MaxSwitchoverDelay = 60
	d := w.Decide()
	tr := d.Status.PrimaryTransition
	if tr == nil || tr.Kind != api.TransitionSwitchover || tr.From != "c1-1" || tr.To != "c1-3" || tr.Generation != 4 ||
		tr.Attempt != "attempt-new" || !tr.Deadline.Time.Equal(Now.Add(time.Minute)) {
		t.Errorf("transition %+v", tr)
	}
	// The routable label stays. A node that had to apply that change too would route to the new primary a second later.
	WantActions(t, d, `label Pod c1-1 "" true`)
}

func TestFormerPrimaryServesNoReadsDuringASlowSwitchover(t *testing.T) {
	w := Healthy()
	w.Cluster.Status.TargetPrimary = "c1-3"
	d := w.Decide()
	w.Commit(d)
	w.Inst(1).Pod.Role = ""
	if d = w.Decide(); d.Recheck == 0 || d.Recheck > 2*time.Second {
		t.Errorf("recheck after %s", d.Recheck)
	}
	WantActions(t, d)
	w.Now = w.Now.Add(2 * time.Second)
	WantActions(t, w.Decide(), `label Pod c1-1 "" false`)
}

func TestRequestedSwitchoverWaitsForAWritablePrimary(t *testing.T) {
	w := Healthy()
	w.Cluster.Status.TargetPrimary = "c1-2"
	w.Inst(1).Report.MySQL.ReadOnly = true
	d := w.Decide()
	if d.Code != "PrimaryOpening" || d.Status.TargetPrimary != "c1-2" || d.Status.PrimaryTransition != nil {
		t.Errorf("rule %q, target %s", d.Rule, d.Status.TargetPrimary)
	}
}

func TestDrainedPrimaryHandsOverToTheBestReplica(t *testing.T) {
	w := Healthy().Holds(2, "1:1-98", "1:99-100")
	w.Inst(1).Pod.Terminating = true
	d := w.Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || tr.Kind != api.TransitionSwitchover {
		t.Errorf("transition %+v", tr)
	}
	w.LosePod(2).LosePod(3)
	d = w.Decide()
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonInstancesNotReady, "no replica can take over"))
	if d.Recheck > time.Second {
		t.Errorf("recheck after %s", d.Recheck)
	}
}

func TestRunningSwitchover(t *testing.T) {
	held := snapshot.Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: time.Second}
	for _, tc := range []struct {
		name    string
		change  func(*World)
		want    string
		actions []string
	}{
		{"just begun", func(*World) {}, continues, nil},
		{"the old primary is read-only", func(w *World) { w.StepDown("1:1-100"); w.Lease = snapshot.Lease{Known: true, Holder: "c1-1/pod-1"} }, continues, nil},
		{"the old primary is read-only and its Pod is being stopped", func(w *World) {
			w.StepDown("1:1-100")
			w.Lease = snapshot.Lease{Known: true, Holder: "c1-1/pod-1"}
			w.Inst(1).Pod.Terminating = true
		}, continues, nil},
		{"handed over, and the target still receives", func(w *World) { w.StepDown("1:1-105"); w.Inst(1).Pod.Terminating = true }, continues, nil},
		{"handed over, received, then the old primary dies", func(w *World) { w.StepDown("1:1-100").Crash(1) }, continues, nil},
		{"handed over, not all received, then the old primary dies", func(w *World) { w.StepDown("1:1-105").Crash(1).Fresh = true }, failover, nil},
		{"the old primary dies before it hands over", func(w *World) { w.Crash(1).Fresh = true }, failover, nil},
		{"a handoff of another attempt does not count", func(w *World) { w.StepDown("1:1-100").Crash(1).ExpireLease().Lease.HandoffAttempt = "attempt-0" }, failover, nil},
		{"the old primary's node is lost", func(w *World) { w.Unreachable(1).Inst(1).Pod.Ready = false }, continues, nil},
		{"the lease was released without a handoff", func(w *World) {
			w.StepDown("1:1-100").ExpireLease()
			w.Lease.Handoff, w.Lease.HandoffAttempt = nil, ""
			w.Inst(1).Pod.Terminating = true
		}, failover, nil},
		{"the lease was released without a handoff, and the old primary holds more", func(w *World) {
			w.Holds(1, "1:1-120", "").StepDown("1:1-100").ExpireLease()
			w.Lease.Handoff, w.Lease.HandoffAttempt = nil, ""
		}, resumes, nil},
		{"cancelled", func(w *World) { w.Cluster.Status.TargetPrimary = "c1-1" }, withdrawn, nil},
		{"cancelled after the handoff", func(w *World) { w.StepDown("1:1-100").Cluster.Status.TargetPrimary = "c1-1" }, withdrawn, nil},
		{"cancelled when the target holds the lease", func(w *World) { w.StepDown("1:1-100").Lease = held; w.Cluster.Status.TargetPrimary = "c1-1" }, continues, nil},
		{"the target's server dies", func(w *World) { w.Crash(2) }, withdrawn, nil},
		{"the target's server dies after the handoff", func(w *World) { w.StepDown("1:1-100").Crash(2) }, withdrawn, nil},
		{"the target is gone", func(w *World) { w.LosePod(2) }, withdrawn, nil},
		{"the target's Pod is being stopped", func(w *World) { w.Inst(2).Pod.Terminating = true }, withdrawn, nil},
		{"the target's Pod is being stopped after the handoff", func(w *World) { w.StepDown("1:1-100").Inst(2).Pod.Terminating = true }, withdrawn, nil},
		{"the target's Pod is being stopped and it holds the lease", func(w *World) {
			w.StepDown("1:1-100").Lease = held
			w.Inst(2).Pod.Terminating = true
		}, continues, nil},
		{"the target refuses", func(w *World) {
			w.Inst(2).Report.Role.PromotionRefused, w.Inst(2).Report.Role.PromotionRefusedAttempt = "no", "attempt-1"
		}, withdrawn, nil},
		{"the deadline passes", func(w *World) { w.Now = Now.Add(time.Hour) }, withdrawn, nil},
		{"the deadline passes while the target holds the lease", func(w *World) {
			w.StepDown("1:1-100").Lease = held
			w.Now = Now.Add(time.Hour)
		}, continues, []string{"delete Pod c1-2"}},
		{"the same, and the target's Pod was recreated", func(w *World) {
			w.StepDown("1:1-100").Lease = held
			w.Now = Now.Add(time.Hour)
			w.Inst(2).Pod.UID = "pod-2b"
		}, continues, nil},
		{"the same, and its lease has expired", func(w *World) {
			w.StepDown("1:1-100").Lease = held
			w.Lease.Unchanged = api.PrimaryLeaseTTL
			w.Now = Now.Add(time.Hour)
		}, withdrawn, nil},
		{"the source rolls a large statement back", func(w *World) { w.BecomingReadOnly().Now = Now.Add(health.ReadOnlyTimeout) }, withdrawn, nil},
		{"the source rolls one back, and began to become read-only a moment ago", func(w *World) { w.BecomingReadOnly() }, continues, nil},
		{"the source rolls a large statement back, and its Pod is being stopped", func(w *World) {
			w.BecomingReadOnly().Inst(1).Pod.Terminating, w.Now = true, Now.Add(health.ReadOnlyTimeout)
		}, continues, nil},
		{"the source became read-only a minute ago", func(w *World) {
			w.StepDown("1:1-105").Now = Now.Add(health.ReadOnlyTimeout)
		}, continues, nil},
		{"a server that hangs for a moment is no reason", func(w *World) { w.Inst(2).Report.MySQL = nil }, continues, nil},
		{"the target's server hangs", func(w *World) { w.Hang(2) }, withdrawn, nil},
		{"the target's server hangs and its manager keeps the lease", func(w *World) { w.StepDown("1:1-100").Hang(2).Lease = held }, continues, []string{`label Pod c1-2 "replica" false`, "delete Pod c1-2"}},
		{"the target's volume is full", func(w *World) { w.DiskSpace(0, 2) }, withdrawn, nil},
		{"the target's volume is full and it keeps the lease", func(w *World) { w.StepDown("1:1-100").DiskSpace(0, 2).Lease = held }, continues, []string{"delete Pod c1-2"}},
		{"the target has lost its connection with all that it needs", func(w *World) { w.StepDown("1:1-100").DisconnectReplicas("c1-1") }, continues, nil},
		{"the target has lost its connection too early", func(w *World) {
			w.StepDown("1:1-105").DisconnectReplicas("c1-1")
			w.Now = Now.Add(api.PrimaryLeaseTTL)
		}, withdrawn, nil},
		{"the target has lost its connection too early, a moment ago", func(w *World) {
			w.StepDown("1:1-105").DisconnectReplicas("c1-1")
			w.Inst(2).Report.MySQL.Replication.HeartbeatAgeMillis = 9_000
			w.Now = Now.Add(api.PrimaryLeaseTTL)
		}, continues, nil},
		{"the target receives a large transaction", func(w *World) {
			w.StepDown("1:1-105").Inst(2).Report.MySQL.Replication.HeartbeatAgeMillis = 60_000
			w.Now = Now.Add(api.PrimaryLeaseTTL)
		}, continues, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := SwitchingOver()
			tc.change(w)
			d := w.Decide()
			got := continues
			switch tr := d.Status.PrimaryTransition; {
			case tr == nil && d.Status.Phase == api.PhaseFailingOver:
				got = resumes
			case tr == nil:
				got = withdrawn
			case tr.Kind == api.TransitionFailover:
				got = failover
			}
			if got != tc.want {
				t.Fatalf("it %s, want %s: %s", got, tc.want, d.Status.PhaseReason)
			}
			if tc.want == withdrawn && d.Status.TargetPrimary != "c1-1" {
				t.Errorf("target %s", d.Status.TargetPrimary)
			}
			if tc.want == withdrawn {
				Want(t, d, HasEvent(api.EventSwitchoverAborted, "from c1-1 to c1-2"))
			}
			if tc.actions != nil {
				WantActions(t, d, tc.actions...)
			}
			for _, a := range d.Actions {
				if a.Role == api.RolePrimary && (tc.want != withdrawn || a.Instance != "c1-1") || a.Kind == plan.DeletePod && tc.actions == nil {
					t.Errorf("action %+v", a)
				}
			}
		})
	}
}

func TestCancelAfterThePromotionIsIgnored(t *testing.T) {
	w := SwitchingOver().StepDown("1:1-100").RecordPromotion().MakeWritable()
	w.Cluster.Status.TargetPrimary = "c1-1"
	d := w.Decide()
	if d.Status.TargetPrimary != "c1-2" || d.Status.PrimaryTransition != nil {
		t.Errorf("target %s, transition %+v", d.Status.TargetPrimary, d.Status.PrimaryTransition)
	}
	if err := HasEvent(api.EventSwitchoverRefused)(d); err != nil {
		t.Error(err)
	}
}

func TestStaleTransitionIsDroppedAfterAnotherPromotion(t *testing.T) {
	w := Healthy()
	w.Cluster.Status.PrimaryTransition = &api.PrimaryTransition{
		Attempt: "old", Kind: api.TransitionSwitchover, From: "c1-3", To: "c1-2", Generation: 3, StartedAt: metav1.NewMicroTime(Now),
	}
	if d := w.Decide(); d.Status.PrimaryTransition != nil || len(d.Events) > 0 {
		t.Errorf("transition %+v, events %q", d.Status.PrimaryTransition, Events(d))
	}
}

// A running switchover suppresses some failovers. That must end with it.
func TestAbortedSwitchoverDoesNotBlockAFailover(t *testing.T) {
	w := SwitchingOver()
	w.Cluster.Spec.FailoverDelay = 30
	w.Cluster.Status.PrimaryTransition.Deadline = new(metav1.NewMicroTime(Now.Add(-time.Second)))
	w.Apply(w.Decide())
	if tr := w.Cluster.Status.PrimaryTransition; tr != nil || w.Cluster.Status.TargetPrimary != "c1-1" {
		t.Fatalf("transition %+v, target %s", tr, w.Cluster.Status.TargetPrimary)
	}
	w.Now = w.Now.Add(30 * time.Second)
	w.Apply(w.Crash(1).Decide())
	w.Now = w.Now.Add(30 * time.Second)
	if tr := w.ExpireLease().Decide().Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionFailover {
		t.Errorf("transition %+v", tr)
	}
}

func TestSwitchoverTargetMustBeReady(t *testing.T) {
	const refused, waits, starts = "refused", "waits", "starts"
	for _, tc := range []struct {
		name   string
		change func(*World)
		want   string
		check  Check
	}{
		{"exceeds maxReadyLag", func(w *World) { w.Lag(2, time.Minute) }, refused, HasEvent(api.EventSwitchoverRefused, "c1-2", "maxReadyLag (30s)")},
		{"not Ready for another reason", func(w *World) { w.Lag(2, time.Second) }, refused, HasEvent(api.EventSwitchoverRefused, "its Pod is not Ready")},
		{"just started, and far behind", func(w *World) { w.Lag(2, time.Hour).Inst(2).Report.Server.Since = Now }, refused, HasEvent(api.EventSwitchoverRefused, "maxReadyLag")},
		{"just started, and not probed yet", func(w *World) { w.Lag(2, time.Second).Inst(2).Report.Server.Since = Now }, waits, nil},
		{"just started, and still connecting", func(w *World) {
			w.Inst(2).Report.Server.Since, w.Inst(2).Report.MySQL.Replication.Connected = Now.Add(-10*time.Second), false
		}, waits, nil},
		{"just stepped down, and not a replica yet", func(w *World) {
			w.Cluster.Status.CurrentPrimaryTimestamp, w.Inst(2).Report.MySQL.Replication = &metav1.MicroTime{Time: Now}, nil
		}, waits, nil},
		{"just started, with an applier error", func(w *World) {
			w.Inst(2).Report.Server.Since, w.Inst(2).Report.MySQL.Replication.SQLErrno = Now, 1062
		}, refused, nil},
		{"read later than the primary, with transactions that the primary's report lacks", func(w *World) {
			w.Holds(2, "1:1-100, 3:1", "").Inst(1).Age = time.Second
		}, waits, nil},
		{"the primary cannot write its heartbeat", func(w *World) {
			w.Lag(2, time.Minute).Inst(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 60_000}
		}, starts, HasEvent(api.EventSwitchoverStarted)},
		{"Ready", func(w *World) { w.Lag(2, time.Second).Inst(2).Pod.Ready = true }, starts, HasEvent(api.EventSwitchoverStarted)},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := Healthy().MaxReadyLag(30 * time.Second)
			w.Cluster.Status.TargetPrimary, w.Inst(2).Pod.Ready = "c1-2", false
			tc.change(w)
			d := w.Decide()
			got := waits
			if d.Status.PrimaryTransition != nil {
				got = starts
			} else if d.Status.TargetPrimary == "c1-1" {
				got = refused
			}
			reported := slices.ContainsFunc(d.Events, func(e plan.Event) bool { return e.Warning && e.Reason == api.EventSwitchoverRefused })
			if got != tc.want || reported != (got == refused) {
				t.Errorf("it %s, want %s; events %q", got, tc.want, Events(d))
			}
			Want(t, d, tc.check)
		})
	}
}

func TestTimedOutSwitchoverDoesNotSuppressALaterFailover(t *testing.T) {
	w := SwitchingOver()
	w.Now = Now.Add(time.Hour)
	w.Apply(w.Decide())
	if w.Cluster.Status.PrimaryTransition != nil {
		t.Fatal("the switchover was not aborted")
	}
	w.Now = w.Now.Add(30 * time.Second)
	w.Apply(w.Decide()) // c1-1 is writable again
	w.Now = w.Now.Add(time.Second)
	w.Crash(1).ExpireLease()
	d := w.Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionFailover || !tr.StartedAt.Equal(&metav1.MicroTime{Time: w.Now}) {
		t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
}

func TestUnreachableThirdInstanceBlocksNeitherSwitchoverNorCancel(t *testing.T) {
	w := SwitchingOver().Unreachable(3)
	w.Inst(3).Pod.Ready = false
	d := w.Decide()
	if d.Status.PrimaryTransition == nil || d.Code != "SwitchoverRunning" {
		t.Fatalf("%s: %s", d.Rule, d.Status.PhaseReason)
	}
	// An operator that has just started continues from the status alone.
	again := w.Apply(d).Decide()
	if tr := again.Status.PrimaryTransition; tr == nil || tr.Attempt != "attempt-1" {
		t.Errorf("after a restart: %+v", tr)
	}
	w.Cluster.Status.TargetPrimary = "c1-1"
	if d = w.Decide(); d.Status.PrimaryTransition != nil || d.Status.TargetPrimary != "c1-1" {
		t.Errorf("cancelled: %+v", d.Status.PrimaryTransition)
	}
	w.Cluster.Status.PrimaryTransition, w.Cluster.Status.TargetPrimary = nil, "c1-2"
	if d = w.Decide(); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
		t.Errorf("requested while c1-3 is unreachable: %s", d.Status.PhaseReason)
	}
}

func TestSwitchoverRequestNeedsNoTimestamp(t *testing.T) {
	w := Healthy()
	w.Cluster.Status.TargetPrimary, w.Cluster.Status.TargetPrimaryTimestamp = "c1-2", nil
	d := w.Decide()
	if at := d.Status.TargetPrimaryTimestamp; d.Status.PrimaryTransition == nil || at == nil || !at.Time.Equal(Now) {
		t.Errorf("transition %+v, requested at %v", d.Status.PrimaryTransition, at)
	}
}

func TestTerminatingTargetIsPromotedAndSwitchesOverAgain(t *testing.T) {
	w := SwitchingOver().StepDown("1:1-100").RecordPromotion().MakeWritable()
	for _, n := range []int{1, 3} {
		m := w.Inst(n).Report.MySQL
		m.ReadOnly, m.SuperReadOnly = true, true
		following := *Healthy().Inst(2).Report.MySQL.Replication
		following.SourceHost = w.Cluster.InstanceHost("c1-2")
		m.Replication = &following
	}
	w.Inst(2).Pod.Terminating = true
	w.Cluster.Spec.Instances = 2
	d := w.Decide()
	if st := &d.Status; st.CurrentPrimary != "c1-2" || st.CurrentPrimaryGeneration != 4 || d.Promoted == nil {
		t.Errorf("primary %s in generation %d", st.CurrentPrimary, st.CurrentPrimaryGeneration)
	}
	if tr := d.Status.PrimaryTransition; tr == nil || tr.From != "c1-2" || tr.Generation != 5 || tr.Cause != api.CauseStopping || tr.Kind != api.TransitionSwitchover {
		t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
	if !slices.Contains(d.Status.InstanceNames, "c1-2") {
		t.Errorf("members %v", d.Status.InstanceNames)
	}
}
