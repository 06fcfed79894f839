package election_test

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Power fails everywhere, and the machines boot one after the other.
func TestNodesThatWentDownTogetherGetTimeToBoot(t *testing.T) {
	w := FailedPrimary().SemiSync(1, api.DurabilityPreferred).UnreachableFor(3, time.Minute)
	w.Inst(3).Pod.Running, w.Inst(3).Pod.Trouble = false, "the Pod cannot be scheduled"
	if d := w.Decide(); d.Status.LastElection.Winner != "c1-2" {
		t.Fatalf("c1-2 had reached the primary, and c1-3 has long been down: %+v", d.Status.LastElection)
	}
	w.Inst(2).Report.MySQL.Replication.HeartbeatAgeMillis, w.Inst(3).Unread = -1, time.Second // the operator was down as well
	began := w.Now
	for w.Now.Sub(began) < election.OutageTimeout-5*time.Second {
		w.Apply(w.Decide())
		if e := w.Cluster.Status.LastElection; e.Winner != "" || !strings.Contains(e.Verdict, "c1-3") || !e.WaitingSince.Time.Equal(began) {
			t.Fatalf("after %s: %+v", w.Now.Sub(began), e)
		}
		w.Now = w.Now.Add(5 * time.Second)
		w.Inst(3).Unread += 5 * time.Second
	}
	w.Now = w.Now.Add(10 * time.Second)
	if d := w.Decide(); d.Status.LastElection.Winner != "c1-2" {
		t.Errorf("after %s: %+v", w.Now.Sub(began), d.Status.LastElection)
	}
}

// Nodes are shut down one after the other, the primary's first, and boot minutes later. The downtime does not count
// toward the wait for the primary.
func TestWaitForAPrimaryWithUnreplicatedCommitsRestartsAfterAnOutage(t *testing.T) {
	w := Healthy().Holds(2, "1:1-80", "").Holds(3, "1:1-80", "").LosePod(1).ExpireLease()
	w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync, w.Fresh = nil, nil, true
	w.Apply(w.Decide())

	w.Now = w.Now.Add(3 * time.Minute)
	*w.Inst(1) = *Healthy().StopFenced(1).Inst(1)
	w.Inst(1).Report.Server.State = protocol.ServerStarting
	for _, n := range []int{2, 3} {
		w.Inst(n).Report.MySQL.Replication.HeartbeatAgeMillis = -1
	}
	w.Apply(w.Decide())
	if tr := w.Cluster.Status.PrimaryTransition; tr != nil {
		t.Fatalf("transition %+v as soon as the replicas are back", tr)
	}
	w.Now = w.Now.Add(snapshot.ReturnTimeout)
	if d := w.Decide(); d.Status.PrimaryTransition == nil {
		t.Errorf("45 s later no promotion: %s", d.Status.PhaseReason)
	}
}

// Whether a Pod is overdue is computed from timestamps, and the operator's clock may be ahead.
func TestAckerIsAwaitedEvenIfItsPodIsOverdue(t *testing.T) {
	for overdue, winner := range map[bool]string{true: "", false: "c1-2"} {
		w := FailedPrimary().SemiSync(1, api.DurabilityPreferred).UnreachableFor(3, time.Second)
		w.Inst(3).Pod.Running, w.Inst(3).Pod.Trouble, w.Inst(3).Pod.Overdue = false, "it does not start", overdue
		if e := w.Decide().Status.LastElection; e.Winner != winner {
			t.Errorf("overdue %v: %+v", overdue, e)
		}
	}
}

// The wait times out even if the candidate is sometimes unreachable, and the primary, which had more, keeps restarting.
func TestWaitForBootingNodesIsNotRestarted(t *testing.T) {
	w := FailedPrimary().SemiSync(1, api.DurabilityPreferred).UnreachableFor(3, time.Second)
	w.Inst(2).Report.MySQL.Replication.HeartbeatAgeMillis = -1
	w.Cluster.Status.GTIDExecutedByInstance["c1-1"] = GTIDs("1:1-105").String()
	report, began := w.Inst(2).Report, w.Now
	for n := 0; w.Cluster.Status.LastElection == nil || w.Cluster.Status.LastElection.Winner == ""; n++ {
		if w.Now.Sub(began) > election.OutageTimeout+time.Minute {
			t.Fatalf("it still waits: %+v", w.Cluster.Status.LastElection)
		}
		w.Inst(2).Report = report
		if n%7 == 3 {
			w.Inst(2).Report = nil
		}
		if w.Inst(1).Report != nil {
			w.Inst(1).Report.Server.State = protocol.ServerDown
			if n%2 == 0 {
				w.Inst(1).Report.Server.State = protocol.ServerStarting
			}
		}
		w.Apply(w.Decide())
		w.Now = w.Now.Add(5 * time.Second)
	}
	if took := w.Now.Sub(began); took < election.OutageTimeout {
		t.Errorf("it waited only %s", took)
	}
}

func TestDataDurabilityDecidesAFailoverThatMayLoseACommit(t *testing.T) {
	blocked := func(parts ...string) Check { return HasPhase(api.PhaseBlocked, api.ReasonWitnessesMissing, parts...) }
	lossless := All(IsMissing("c1-2", 0), HasRisk(plan.Risk{}))
	unacknowledged := HasRisk(plan.Risk{Unacknowledged: true})
	for _, tc := range []struct {
		name   string
		world  func() *World
		winner string
		check  Check
	}{
		{"all are reachable", func() *World { return FailedPrimary().SemiSync(1, api.DurabilityRequired) }, "c1-2", lossless},
		{"one acknowledges, one is unreachable, required", func() *World { return FailedPrimary().SemiSync(1, api.DurabilityRequired).Unreachable(3) }, "",
			blocked("unreachable instances (c1-3)", "before c1-2 is promoted", "kubectl cnmsql accept-loss c1")},
		{"one acknowledges, one has long been unreachable, preferred", func() *World {
			return FailedPrimary().SemiSync(1, api.DurabilityPreferred).UnreachableFor(3, snapshot.ReturnTimeout)
		}, "c1-2", HasRisk(plan.Risk{UnreadAckers: true})},
		{"two acknowledge, one is unreachable, required", func() *World { return FailedPrimary().SemiSync(2, api.DurabilityRequired).Unreachable(3) }, "c1-2", All(lossless, IsUnread("c1-3"), HasVerdict("c1-3"))},
		{"semi-sync is off, required", func() *World {
			w := FailedPrimary().SemiSync(1, api.DurabilityRequired).Unreachable(3)
			w.Cluster.Spec.MySQL.SemiSync.Enabled, w.Cluster.Status.SemiSync = new(false), nil
			return w
		}, "c1-2", All(IsUnread("c1-3"), HasVerdict("c1-3"))},
		{"the primary's acknowledgement count is not known yet", func() *World {
			w := FailedPrimary().SemiSync(2, api.DurabilityRequired).Unreachable(3)
			w.Cluster.Status.SemiSync = nil
			return w
		}, "", blocked("may have committed while no replica acknowledged")},
		{"fewer acknowledge than are configured", func() *World {
			w := FailedPrimary().SemiSync(2, api.DurabilityRequired).Unreachable(3)
			w.Cluster.Status.SemiSync.Effective = 1
			return w
		}, "", blocked("(c1-3)")},
		{"it was switched off a moment ago, and the primary still waited", func() *World {
			w := FailedPrimary().SemiSync(1, api.DurabilityRequired).Unreachable(3)
			w.Cluster.Spec.MySQL.SemiSync.Enabled = new(false)
			return w
		}, "", blocked("(c1-3)")},
		{"the primary committed without acknowledgements, required", func() *World {
			return FailedPrimary().SemiSync(1, api.DurabilityRequired).Lapse(3, "1:1-117")
		}, "", All(blocked("c1-1 must come back", "kubectl cnmsql accept-loss c1"), IsMissing("c1-2", 17))},
		{"the same, preferred", func() *World {
			return FailedPrimary().SemiSync(1, api.DurabilityPreferred).Lapse(3, "1:1-117")
		}, "c1-2", All(unacknowledged, IsMissing("c1-2", 17))},
		{"the same, and the winner has received all that was seen", func() *World {
			return FailedPrimary().SemiSync(1, api.DurabilityRequired).Lapse(3, "1:1-117").Holds(2, "1:1-100", "1:101-117")
		}, "c1-2", All(unacknowledged, IsMissing("c1-2", 0))},
		{"external replicas acknowledged, required", func() *World {
			return FailedPrimary().SemiSync(1, api.DurabilityRequired).ExternalAckers()
		}, "", blocked("external replicas", "c1-1 must come back", "kubectl cnmsql accept-loss c1", "accept the loss")},
		{"the same, preferred", func() *World {
			return FailedPrimary().SemiSync(1, api.DurabilityPreferred).ExternalAckers()
		}, "c1-2", All(unacknowledged, HasVerdict("external replicas"))},
		{"the same, required, and the primary can be read again", func() *World {
			w := FailedPrimary().SemiSync(1, api.DurabilityRequired).ExternalAckers()
			report := Healthy().Inst(1).Report
			report.MySQL.ReadOnly, report.MySQL.SuperReadOnly, report.Role.ResumeRefused = true, true, "its watchdog process does not run"
			w.Inst(1).Report = report
			return w
		}, "c1-2", IsMissing("c1-2", 0)},
		{"the lapse was an earlier primary's", func() *World {
			return FailedPrimary().SemiSync(1, api.DurabilityRequired).Lapse(2, "1:1-117")
		}, "c1-2", lossless},
		{"semi-sync is off, and lapsed earlier", func() *World {
			w := FailedPrimary().SemiSync(1, api.DurabilityRequired).Lapse(3, "1:1-117")
			w.Cluster.Spec.MySQL.SemiSync.Enabled = new(false)
			return w
		}, "c1-2", lossless},
		{"the lapse's GTID set is unreadable", func() *World {
			return FailedPrimary().SemiSync(1, api.DurabilityPreferred).Lapse(3, "").LapseText("garbage")
		}, "", HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "status.semiSync.lapse.executed")},
		{"an instance that never had data acknowledged nothing", func() *World {
			w := FailedPrimary().SemiSync(1, api.DurabilityRequired).Unreachable(3)
			delete(w.Cluster.Status.GTIDExecutedByInstance, "c1-3")
			return w
		}, "c1-2", lossless},
		{"an instance that lost its data and is re-cloned may have acknowledged", func() *World {
			w := FailedPrimary().SemiSync(1, api.DurabilityRequired)
			w.Inst(3).Report.Provision, w.Inst(3).Report.MySQL = &protocol.Provision{Step: "cloning"}, nil
			return w
		}, "", blocked("c1-3")},
		{"a server that hangs is not read", func() *World {
			w := FailedPrimary().SemiSync(1, api.DurabilityRequired)
			w.Inst(3).Report.MySQL = nil
			return w
		}, "", blocked("c1-3")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world().Decide()
			e := d.Status.LastElection
			if e == nil || e.Winner != tc.winner {
				t.Fatalf("election %+v, want %q", e, tc.winner)
			}
			if tr := d.Status.PrimaryTransition; (tr == nil) != (tc.winner == "") {
				t.Errorf("transition %+v", tr)
			}
			Want(t, d, tc.check)
		})
	}
}

// Instances that stopped together come back one after the other. The first is not promoted while another, which may
// hold an acknowledged commit, is expected back.
func TestReplicasLostWithThePrimaryAreAwaitedUntilATimeout(t *testing.T) {
	server := func(state protocol.ServerState) func(*World) {
		return func(w *World) { w.Inst(3).Report.MySQL, w.Inst(3).Report.Server = nil, protocol.Server{State: state} }
	}
	provisioning := func(step string, attempts int32) func(*World) {
		return func(w *World) {
			server(protocol.ServerProvisioning)(w)
			w.Inst(3).Report.Provision = &protocol.Provision{Step: step, Attempts: attempts}
		}
	}
	for _, tc := range []struct {
		name   string
		change func(*World)
		after  time.Duration
		waits  bool
	}{
		{"its server is starting", server(protocol.ServerStarting), 10 * time.Second, true},
		{"its server has exited and is about to restart", server(protocol.ServerDown), 10 * time.Second, true},
		{"its server is being stopped", server(protocol.ServerStopping), 10 * time.Second, true},
		{"its manager has just started", provisioning(protocol.StepLocking, 0), 10 * time.Second, true},
		{"it has no data and waits for some", provisioning(protocol.StepWaiting, 0), 10 * time.Second, false},
		{"its container is being started", func(w *World) { w.Unreachable(3).Inst(3).Pod.Running = false }, 10 * time.Second, true},
		{"its manager is not reachable yet", func(w *World) { w.Unreachable(3).Inst(3).Pod.Ready = false }, 10 * time.Second, true},
		{"the primary failed long ago", func(w *World) { w.UnreachableFor(3, time.Second) }, time.Hour, true},
		{"its Pod is terminating", func(w *World) { w.Unreachable(3).Inst(3).Pod.Terminating = true }, 10 * time.Second, true},
		{"its Pod is gone and being recreated", func(w *World) { w.LosePod(3) }, 10 * time.Second, true},
		{"it became unreachable a moment ago", func(w *World) { w.UnreachableFor(3, time.Second) }, 10 * time.Second, true},
		{"for too long", func(w *World) { server(protocol.ServerStarting)(w); w.ElectionWaited(snapshot.ReturnTimeout) }, snapshot.ReturnTimeout, false},
		{"for some time", func(w *World) {
			server(protocol.ServerStarting)(w)
			w.ElectionWaited(snapshot.ReturnTimeout - 5*time.Second)
		}, time.Hour, true},
		{"for too long, after an earlier failure", func(w *World) { server(protocol.ServerStarting)(w); w.ElectionWaited(time.Hour) }, 10 * time.Second, true},
		{"for long, by an earlier operator", func(w *World) { server(protocol.ServerStarting)(w); w.ElectionWaited(time.Hour) }, 2 * time.Hour, true},
		{"it was down long before the primary failed", func(w *World) { w.UnreachableFor(3, snapshot.ReturnTimeout) }, 0, false},
		{"its server does not start", func(w *World) { server(protocol.ServerDown)(w); w.Inst(3).Unread = snapshot.ReturnTimeout }, 0, false},
		{"it cannot start", func(w *World) {
			w.Unreachable(3).Inst(3).Pod.Running, w.Inst(3).Pod.Trouble = false, "its image cannot be had"
		}, 10 * time.Second, false},
		{"its Pod cannot be created", func(w *World) { w.LosePod(3).Inst(3).Refused = "the quota is used up" }, 10 * time.Second, false},
		{"its data are gone", func(w *World) { w.LosePod(3).Inst(3).MissingVolumes = []string{"c1-3"} }, 10 * time.Second, false},
		{"its data are being deleted", func(w *World) { w.Unreachable(3).Inst(3).Volumes[0].Terminating = true }, 10 * time.Second, false},
		{"it is being re-cloned", provisioning(protocol.StepCloning, 1), 10 * time.Second, false},
		{"it is fenced", func(w *World) { w.Unreachable(3).Cluster.Status.FencedInstances = []string{"c1-3"} }, 10 * time.Second, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := FailedPrimary().SemiSync(1, api.DurabilityPreferred)
			since := metav1.NewMicroTime(w.Now.Add(-tc.after))
			w.Cluster.Status.PrimaryFailingSince = &since
			tc.change(w)
			d := w.Decide()
			e := d.Status.LastElection
			if e == nil || (e.Winner == "") != tc.waits || (d.Status.PrimaryTransition == nil) != tc.waits {
				t.Fatalf("election %+v, transition %+v", e, d.Status.PrimaryTransition)
			}
			if tc.waits && (!strings.Contains(e.Verdict, "c1-3") || d.Recheck == 0) {
				t.Errorf("verdict %q, recheck after %s", e.Verdict, d.Recheck)
			}
			// The failover continues without help, so it must not alert the user.
			for kind, want := range map[string]metav1.ConditionStatus{api.ConditionFailoverBlocked: metav1.ConditionFalse, api.ConditionProgressing: metav1.ConditionTrue} {
				if c := Condition(d, kind); c.Status != want {
					t.Errorf("%s is %s (%s)", kind, c.Status, c.Reason)
				}
			}
			if c := Condition(d, api.ConditionReady); tc.waits && c.Reason != api.ReasonWitnessesAwaited {
				t.Errorf("Ready is %s", c.Reason)
			}
			Want(t, d, HasNoEvent(api.EventFailoverBlocked))
		})
	}
}

// If the winner cannot finish, the election is repeated, long after the primary failed. Any instance lost since then
// may hold an acknowledged commit, including the former winner.
func TestRepeatedElectionRestartsTheWait(t *testing.T) {
	w := FailedPrimary().SemiSync(1, api.DurabilityPreferred)
	failed := metav1.NewMicroTime(w.Now.Add(-time.Hour))
	w.Cluster.Status.PrimaryFailingSince = &failed
	w.Apply(w.Decide())
	if tr := w.Cluster.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Fatalf("transition %+v", tr)
	}
	w.Unreachable(2).Inst(2).Pod.Ready = false
	for range 9 {
		w.Apply(w.Decide())
		if tr := w.Cluster.Status.PrimaryTransition; tr.To != "c1-2" {
			t.Fatalf("after %s: transition %+v", w.Inst(2).Unread, tr)
		}
		w.Now, w.Inst(2).Unread = w.Now.Add(5*time.Second), w.Inst(2).Unread+5*time.Second
	}
	w.Apply(w.Decide())
	if tr := w.Cluster.Status.PrimaryTransition; tr.To != "c1-3" {
		t.Errorf("45 s later: transition %+v, %s", tr, w.Cluster.Status.PhaseReason)
	}
}

func TestAwaitedInstanceIsRecheckedAtItsOwnTimeout(t *testing.T) {
	w := FailedPrimary().SemiSync(1, api.DurabilityPreferred).UnreachableFor(3, snapshot.ReturnTimeout-5*time.Second)
	d := w.Decide()
	if e := d.Status.LastElection; e == nil || e.Winner != "" || d.Recheck == 0 || d.Recheck > 5*time.Second {
		t.Errorf("election %+v, recheck after %s", e, d.Recheck)
	}
}

// Only the primary has what it committed without acknowledgements. The failover continues once it can be read and a
// replica has received the rest, and is cancelled if it becomes writable again.
func TestFailoverBlockedByALapseContinuesOnceThePrimaryIsRead(t *testing.T) {
	w := FailedPrimary().SemiSync(1, api.DurabilityRequired).Lapse(3, "1:1-117")
	primary := Healthy().Inst(1).Report
	d := w.Decide()
	if c := Condition(d, api.ConditionFailoverBlocked); c.Reason != api.ReasonWitnessesMissing || c.Status != "True" || d.Recheck == 0 {
		t.Errorf("condition %+v, recheck after %s", c, d.Recheck)
	}
	w.Apply(d)
	w.Inst(1).Report = primary
	w.Holds(1, "1:1-120", "")
	w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly, w.Inst(1).Report.Role.ResumeRefused = true, true, "its watchdog process does not run"
	if d := w.Decide(); d.Status.PrimaryTransition != nil {
		t.Errorf("transition %+v while it alone has everything", d.Status.PrimaryTransition)
	}
	if d := w.Holds(2, "1:1-120", "").Decide(); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
		t.Errorf("transition %+v although c1-2 has received everything", d.Status.PrimaryTransition)
	}
}

func TestFailoverBlockedByAnAckerIsReportedOnceAndContinuesWhenItReturns(t *testing.T) {
	w := FailedPrimary().SemiSync(1, api.DurabilityRequired)
	third := w.Inst(3).Report
	d := w.Unreachable(3).Decide()
	Want(t, d, HasEvent(api.EventFailoverBlocked, "c1-1"))
	if c := Condition(d, api.ConditionFailoverBlocked); c.Reason != api.ReasonWitnessesMissing || c.Status != "True" {
		t.Errorf("condition %+v", c)
	}
	if d.Recheck == 0 {
		t.Error("there is no recheck")
	}
	again := w.Apply(d).Decide()
	if len(again.Events) > 0 {
		t.Errorf("repeated events: %q", Events(again))
	}
	if got := again.Status.LastElection; !got.At.Equal(&d.Status.LastElection.At) || got.Candidates[0].Eligible || got.Candidates[0].Reason != "waits for c1-3" {
		t.Errorf("election %+v", got)
	}
	// It holds more, and so is the one to be promoted.
	w.Inst(3).Report = third
	d = w.Holds(3, "1:1-101", "").Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
}

func TestFailoverRiskMatchesItsVerdict(t *testing.T) {
	semiSync := func() *World { return waitingForAcks(FailedPrimary()) }
	for _, tc := range []struct {
		world *World
		risk  plan.Risk
		text  string
	}{
		{semiSync(), plan.Risk{}, "it holds all known transactions of the primary"},
		{semiSync().UnreachableFor(3, time.Hour), plan.Risk{UnreadAckers: true}, "an acknowledged commit may exist only there"},
		{semiSync().Lapse(3, "1:1-100"), plan.Risk{Unacknowledged: true}, "committed without acknowledgements, so commits confirmed to clients may be lost"},
	} {
		d := tc.world.Decide()
		if d.Risk != tc.risk || d.Status.PrimaryTransition == nil {
			t.Errorf("risk %+v, want %+v: %s", d.Risk, tc.risk, d.Status.PhaseReason)
		}
		Want(t, d, HasVerdict(tc.text))
	}
}

func waitingForAcks(w *World) *World {
	w.SemiSync(1, api.DurabilityPreferred).Cluster.Status.SemiSync.Active = true
	return w
}

func TestFailoverWarnsUnlessALapseIsRuledOut(t *testing.T) {
	const warning, claim = "commits confirmed to clients may be lost", "holds all"
	timeout := func(w *World) { w.Cluster.Spec.MySQL.SemiSync.TimeoutMillis = 1000 }
	for name, tc := range map[string]struct {
		change func(*World)
		// cause is empty if nothing can be lost.
		cause string
	}{
		"no timeout": {func(*World) {}, ""},
		"a timeout":  {timeout, "semi-sync timeout (1s)"},
		"a timeout that the spec dropped during the partition": {func(w *World) {
			last := &protocol.Report{MySQL: &protocol.MySQL{SemiSync: protocol.SemiSync{SourceEnabled: true, SourceActive: true, TimeoutMillis: 1000}}}
			w.UnreachableFor(1, time.Minute).Inst(1).LastReport = last
		}, "semi-sync timeout (1s)"},
		"a timeout, and the primary was read": {func(w *World) {
			*w = *waitingForAcks(Healthy().ExpireLease())
			timeout(w)
			w.Inst(1).Pod.Terminating, w.Inst(1).Report.MySQL.ReadOnly, w.Inst(1).Report.MySQL.SuperReadOnly = true, true, true
		}, ""},
		"a recorded lapse":   {func(w *World) { w.Lapse(3, "1:1-100") }, "committed without acknowledgements"},
		"semi-sync inactive": {func(w *World) { w.Cluster.Status.SemiSync.Active = false }, "not last seen waiting"},
		"no semi-sync":       {func(w *World) { w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync = nil, nil }, "is asynchronous"},
	} {
		t.Run(name, func(t *testing.T) {
			w := waitingForAcks(FailedPrimary())
			tc.change(w)
			d := w.Decide()
			if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
				t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			verdict, warns := d.Status.LastElection.Verdict, tc.cause != ""
			if strings.Contains(verdict, warning) != warns || strings.Contains(verdict, claim) == warns {
				t.Errorf("verdict %q", verdict)
			}
			Want(t, d, All(HasVerdict(tc.cause), HasEvent(api.EventFailoverStarted, verdict)))
		})
	}
}
