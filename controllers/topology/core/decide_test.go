package core

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/election"
	"cnmsql.co/operator/controllers/topology/internal/record"
	"cnmsql.co/operator/instance/protocol"
)

// situations are worlds by what is the matter with them, with the rule that speaks.
var situations = []struct {
	name, code string
	world      func() *world
	phase      api.Phase
}{
	{"the Cluster is healthy", "PrimaryHealthy", sound, api.PhaseReady},
	{"a rollout recreates the primary's Pod", "PrimaryUpdating", primaryBeingUpdated, api.PhaseUpgrading},
	{"a new Cluster", "NoPrimary", fresh, api.PhaseProvisioning},
	{"the first primary is being created", "Bootstrapping", bootstrapping, api.PhaseProvisioning},
	{"the status was wiped", "StatusLost", wiped, api.PhaseBlocked},
	{"the primary is fenced and its server still runs", "PrimaryFenced", func() *world { return sound().fence(1) }, api.PhaseFailingOver},
	{"the primary's volume is full", "PrimaryStorageFailed", func() *world { return sound().room(0, 1) }, api.PhaseDegraded},
	{"the primary's server is down", "PrimaryFailed", deadPrimary, api.PhaseFailingOver},
	{"the primary's Pod is gone", "PrimaryFailed", func() *world { return sound().lose(1).free() }, api.PhaseFailingOver},
	{"the primary failed a moment ago", "PrimaryFailed", func() *world { return sound().lose(1) }, api.PhaseFailingOver},
	{"a switchover is running", "SwitchoverRunning", moving, api.PhaseSwitchover},
	{"the primary handed over", "SwitchoverRunning", func() *world { return moving().stepDown("1:1-100") }, api.PhaseSwitchover},
	{"the target has recorded its promotion", "PrimaryOpening", func() *world { return moving().stepDown("1:1-100").claimed() }, api.PhaseFailingOver},
	{"the target is writable", "PrimaryHealthy", func() *world { return moving().stepDown("1:1-100").claimed().opened() }, api.PhaseReady},
	{"a failover is running", "FailoverRunning", failingOver, api.PhaseFailingOver},
	{"only the replicas reach the primary", "PrimaryUnreachable", func() *world { w := sound(); w.i(1).Report = nil; return w }, api.PhaseDegraded},
	{"the primary's machine shuts down", "PrimaryStopping", func() *world { w := sound(); w.i(1).Report.Stopping = true; return w }, api.PhaseSwitchover},
	{"the primary's Pod is being stopped", "PrimaryStopping", func() *world { w := sound(); w.i(1).Pod.Terminating = true; return w }, api.PhaseSwitchover},
	{"a switchover is requested", "SwitchoverRequested", func() *world { w := sound(); w.Cluster.Status.TargetPrimary = "c1-3"; return w }, api.PhaseSwitchover},
	{"the target of a switchover lags", "SwitchoverWaiting", func() *world { w := sound(); w.Cluster.Status.TargetPrimary = "c1-3"; return w.late(3, time.Minute) }, api.PhaseReady},
	{"the primary's node is cordoned", "PrimaryCordoned", func() *world { w := sound(); w.i(1).Pod.Cordoned = true; return w }, api.PhaseSwitchover},
	{"only the primary needs a restart", "PrimaryRestart", func() *world { return sound().with(api.AnnotationRestart, "c1-1@"+order) }, api.PhaseSwitchover},
	{"a replica needs a restart", "PrimaryHealthy", func() *world { return sound().with(api.AnnotationRestart, order) }, api.PhaseReady},
	{"a preferred instance is eligible", "Failback", func() *world { return sound().prefer("c1-3") }, api.PhaseSwitchover},
	{"no instance is eligible, and a loss was accepted", "LossAccepted", func() *world { return torn().with(api.AnnotationAcceptLoss, "c1-2="+set("3:1").String()) }, api.PhaseFailingOver},
	{"no instance is eligible", "PrimaryFailed", func() *world { return deadPrimary().held(2, "1:1-99, 2:1", "").held(3, "1:1-99, 3:1", "") }, api.PhaseBlocked},
	{"-rw does not route to the primary", "PrimaryUnroutable", func() *world { return unrouted(time.Minute) }, api.PhaseSwitchover},
	{"no client reaches the primary, which cannot hand over", "PrimaryUnroutable", func() *world { return byTheirWord(time.Minute) }, api.PhaseFailingOver},
	{"the primary has not stopped yet", "FailoverRunning", func() *world { w := byTheirWord(0); w.transition(api.TransitionFailover, ""); return w }, api.PhaseFailingOver},
	{"a replica is lost", "PrimaryHealthy", func() *world { return sound().lose(3) }, api.PhaseDegraded},
	{"a replica is being re-cloned", "PrimaryHealthy", func() *world { return sound().claims().reinit("c1-3") }, api.PhaseDegraded},
	{"a re-clone of the primary is requested", "PrimaryHealthy", func() *world { return sound().claims().reinit("c1-1,c1-9") }, api.PhaseReady},
	{"a re-clone is requested during a switchover", "SwitchoverRunning", func() *world { return moving().claims().reinit("c1-3") }, api.PhaseSwitchover},
	{"a replica is too far behind", "PrimaryHealthy", func() *world { return sound().purged("1:1-95").cutAt(3, "1:1-90") }, api.PhaseDegraded},
	{"the only instance failed", "PrimaryFailed", alone, api.PhaseDegraded},
	{"hibernation is requested", "Hibernated", func() *world { return sound().with(api.AnnotationHibernation, "on") }, api.PhaseHibernated},
	{"the Cluster is hibernated", "Hibernated", sleeping, api.PhaseHibernated},
	{"the Cluster is waking", "Hibernated", rousing, api.PhaseProvisioning},
}

func fresh() *world {
	w := sound()
	w.Cluster.Status = api.ClusterStatus{}
	w.Instances, w.Lease = nil, Lease{Known: true}
	return w
}

func bootstrapping() *world {
	w := fresh()
	w.Cluster.Status = Decide(w.Snapshot).Status
	return w
}

func wiped() *world {
	w := sound()
	w.Cluster.Status = api.ClusterStatus{}
	return w
}

func failingOver() *world {
	w := deadPrimary()
	w.transition(api.TransitionFailover, "c1-2")
	return w
}

func alone() *world {
	w := sound().crash(1)
	w.Cluster.Spec.Instances = 1
	w.Cluster.Status.InstanceNames = []string{"c1-1"}
	w.Instances = w.Instances[:1]
	return w
}

func TestEachSituationIsDecidedByItsRule(t *testing.T) {
	covered := map[string]bool{}
	for _, s := range situations {
		t.Run(s.name, func(t *testing.T) {
			d := Decide(s.world().Snapshot)
			if d.Code != s.code || d.Status.Phase != s.phase {
				t.Errorf("rule %q, phase %s (%s); want %q, %s", d.Code, d.Status.Phase, d.Status.PhaseReason, s.code, s.phase)
			}
		})
		covered[s.code] = true
	}
	for _, r := range PrimaryRules {
		if !covered[r.Code] {
			t.Errorf("no situation covers the rule %q", r.Code)
		}
	}
}

func TestDecideIsDeterministicAndConverges(t *testing.T) {
	for _, s := range situations {
		t.Run(s.name, func(t *testing.T) {
			before := s.world()
			d := Decide(before.Snapshot)
			if again := Decide(s.world().Snapshot); !reflect.DeepEqual(d, again) {
				t.Errorf("the same snapshot, another decision:\n%s", cmp.Diff(d, again))
			}
			if !reflect.DeepEqual(before.Cluster, s.world().Cluster) {
				t.Error("the snapshot was changed")
			}
			// The operator dies after the commit: the next one decides the same status.
			restarted := s.world()
			d.Status.DeepCopyInto(&restarted.Cluster.Status)
			next := Decide(restarted.Snapshot)
			if !equality.Semantic.DeepEqual(next.Status, d.Status) {
				t.Errorf("the status changes without a cause:\n%s", cmp.Diff(d.Status, next.Status))
			}
			// Once all actions are done, nothing is left to do.
			done := s.world().then(d)
			for range 4 {
				d = Decide(done.Snapshot)
				done.then(d)
			}
			if got := Decide(done.Snapshot); len(got.Actions) > 0 || !equality.Semantic.DeepEqual(got.Status, done.Cluster.Status) {
				t.Errorf("it keeps acting: %q\n%s", actions(got), cmp.Diff(done.Cluster.Status, got.Status))
			}
		})
	}
}

func TestEverySituationIsRechecked(t *testing.T) {
	for _, s := range situations {
		if d := Decide(s.world().Snapshot); d.Recheck <= 0 || d.Recheck > record.Interval {
			t.Errorf("%s: recheck after %s", s.name, d.Recheck)
		}
	}
}

func TestSteadyStateChangesNothing(t *testing.T) {
	w := sound()
	d := Decide(w.Snapshot)
	if !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) || len(d.Actions)+len(d.Events) > 0 {
		t.Errorf("actions %q, events %q, status:\n%s", actions(d), events(d), cmp.Diff(w.Cluster.Status, d.Status))
	}
	// Writes continue, but the status is not updated for each of them.
	w.held(1, "1:1-2000", "").held(2, "1:1-1990", "1:1-2000").held(3, "1:1-1980", "1:1-2000")
	if d := Decide(w.Snapshot); !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) {
		t.Errorf("a write changes the status:\n%s", cmp.Diff(w.Cluster.Status, d.Status))
	}
	w.Now = now.Add(record.Interval)
	if d := Decide(w.Snapshot); d.Status.GTIDExecutedByInstance["c1-1"] != set("1:1-2000").String() {
		t.Errorf("the record is not renewed: %v", d.Status.GTIDExecutedByInstance)
	}
}

func TestRestartedOperatorChangesNothing(t *testing.T) {
	w := sound()
	for n := range w.Instances {
		w.Instances[n].Report, w.Instances[n].Asked = nil, false
	}
	d := Decide(w.Snapshot)
	if !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) || len(d.Actions)+len(d.Events) > 0 {
		t.Errorf("actions %q, events %q, status:\n%s", actions(d), events(d), cmp.Diff(w.Cluster.Status, d.Status))
	}
	if d.Recheck > time.Second {
		t.Errorf("recheck after %s", d.Recheck)
	}
}

func TestDeletedClusterIsLeftAlone(t *testing.T) {
	w := sound().lose(2)
	at := metav1.NewTime(now)
	w.Cluster.DeletionTimestamp = &at
	d := Decide(w.Snapshot)
	does(t, d)
	if d.Status.Phase != api.PhaseDeleting {
		t.Errorf("phase %s", d.Status.Phase)
	}
}

func TestInvalidSpecIsReportedOnceAndDoesNotBlockAFailover(t *testing.T) {
	w := deadPrimary()
	w.SpecProblem = "spec.instances: too many"
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition == nil || !meta.IsStatusConditionFalse(d.Status.Conditions, api.ConditionSpecValid) {
		t.Errorf("transition %+v, conditions %+v", d.Status.PrimaryTransition, d.Status.Conditions)
	}
	Want(t, d, HasEvent(api.EventInvalidSpec, w.SpecProblem))
	w.then(d)
	if again := Decide(w.Snapshot); slices.ContainsFunc(again.Events, func(e Event) bool { return e.Reason == api.EventInvalidSpec }) {
		t.Error("the event is repeated")
	}
}

func TestInstanceProblemSetsTheDegradedReason(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*Instance)
		reason string
	}{
		"image":        {func(i *Instance) { i.Pod.Trouble, i.Pod.TroubleReason = "no image", api.ReasonImagePull }, api.ReasonImagePull},
		"volume":       {func(i *Instance) { i.Volumes[0].Trouble = "no class" }, api.ReasonVolumeNotBound},
		"provisioning": {func(i *Instance) { i.Report.Provision = &protocol.Provision{Step: "cloning", LastError: "denied"} }, api.ReasonServerDoesNotStart},
		"server": {func(i *Instance) {
			i.Report.MySQL, i.Report.Server = nil, protocol.Server{State: protocol.ServerDown, FailedStarts: 3, LastError: "corrupt"}
		}, api.ReasonServerDoesNotStart},
		"password": {func(i *Instance) {
			i.Report.MySQL, i.Report.Server = nil, protocol.Server{State: protocol.ServerStarting, LoginRefused: true}
		}, api.ReasonServerDoesNotStart},
		"replication": {func(i *Instance) { i.Report.MySQL.Replication.SQLErrno = 1062 }, api.ReasonReplicationBroken},
	} {
		t.Run(name, func(t *testing.T) {
			w := sound()
			w.i(3).Pod.Ready = false
			tc.change(w.i(3))
			d := Decide(w.Snapshot)
			c := meta.FindStatusCondition(d.Status.Conditions, api.ConditionDegraded)
			if d.Status.Phase != api.PhaseDegraded || c.Reason != tc.reason || c.Message == "" {
				t.Errorf("phase %s, condition %+v", d.Status.Phase, c)
			}
		})
	}
}

// An operator whose clock was ahead wrote the status, and was replaced by one whose clock is right.
func TestTimesInTheFutureCountFromNow(t *testing.T) {
	const ahead = 5 * time.Hour
	future := func() metav1.MicroTime { return metav1.NewMicroTime(now.Add(ahead)) }
	failed := func() *world {
		w := deadPrimary()
		w.Cluster.Status.PrimaryFailingSince = new(future())
		w.Cluster.Spec.FailoverDelay = 30
		return w
	}
	hanging := func() *world {
		w := sound()
		w.i(1).Report.MySQL = nil
		w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(now.Add(-time.Hour)))
		w.Cluster.Status.PrimaryOpening = Decide(w.Snapshot).Status.PrimaryOpening
		w.Cluster.Status.PrimaryOpening.Since = future()
		w.Cluster.Spec.FailoverDelay = 30
		return w
	}
	switching := func() *world {
		w := moving()
		w.Cluster.Spec.MaxSwitchoverDelay = 60
		w.Cluster.Status.PrimaryTransition.StartedAt = future()
		w.Cluster.Status.PrimaryTransition.Deadline = new(metav1.NewMicroTime(now.Add(ahead + time.Minute)))
		return w
	}
	promoting := func() *world {
		w := failingOver()
		w.Cluster.Status.PrimaryTransition.StartedAt = future()
		w.i(2).Report.Role.Attempt = new("")
		return w
	}
	notRouted := func() *world {
		w := unrouted(0)
		w.Cluster.Status.PrimaryUnroutedSince = new(future())
		return w
	}
	for _, tc := range []struct {
		name  string
		world func() *world
		after time.Duration
		check Check
	}{
		{"an unrouted primary", notRouted, api.PrimaryLeaseTTL, HasCause(api.CauseUnreachable)},
		{"a failed primary", failed, 30 * time.Second, HasEvent(api.EventFailoverStarted, "c1-2")},
		{"a primary that does not become writable", hanging, api.PrimaryLeaseTTL + 30*time.Second, All(HasCode("PrimaryFailed"), HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "45 s"))},
		{"a switchover", switching, time.Minute, HasEvent(api.EventSwitchoverAborted, "maxSwitchoverDelay (60 s)")},
		{"a failover", promoting, election.NoticeTimeout, HasEvent(api.EventFailoverStarted, "cannot reach the API server")},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := tc.world()
			begun := Decide(w.Snapshot)
			w.then(begun)
			w.Now = now.Add(tc.after - time.Millisecond)
			early := Decide(w.Snapshot)
			if tc.check(early) == nil {
				t.Errorf("too early: %q, %s", events(early), early.Status.PhaseReason)
			}
			if again := Decide(w.then(early).Snapshot); !equality.Semantic.DeepEqual(early.Status, again.Status) {
				t.Errorf("it is written again:\n%s", cmp.Diff(early.Status, again.Status))
			}
			w.Now = now.Add(tc.after)
			Want(t, Decide(w.Snapshot), tc.check)
		})
	}
}

// Elections use the last recorded GTID sets. Those must not be hours old because a clock was ahead.
func TestGTIDSetsRecordedInTheFutureAreRecordedAgain(t *testing.T) {
	w := sound()
	w.Cluster.Status.GTIDExecutedUpdatedAt = &metav1.Time{Time: now.Add(5 * time.Hour)}
	w.Cluster.Status.Failback = &api.FailbackStatus{EndedAt: metav1.NewTime(now.Add(5 * time.Hour))}
	d := Decide(w.Snapshot)
	if at := d.Status.GTIDExecutedUpdatedAt; at == nil || at.After(now) {
		t.Errorf("recorded at %s", at)
	}
	w.then(d)
	for i := 1; i <= 3; i++ {
		w.held(i, "1:1-200", "")
	}
	w.Now = now.Add(time.Minute)
	if got := Decide(w.Snapshot).Status.GTIDExecutedByInstance["c1-1"]; got != set("1:1-200").String() {
		t.Errorf("a minute later the record is %s", got)
	}
}
