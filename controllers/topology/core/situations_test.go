package core

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/record"
	"cnmsql.co/operator/instance/protocol"
)

// These are situations that systems of this kind got wrong, followed over several passes.

func TestPrimaryThatReturnsDuringItsFailoverDoesNotCancelIt(t *testing.T) {
	w := sound().silence(1).free()
	w.i(1).Pod.Ready = false
	d := Decide(w.Snapshot)
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Fatalf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
	w.then(d)
	// Its node is reachable again. It has not read the transition yet, and still accepts writes.
	back := sound()
	*w.i(1) = *back.i(1)
	w.Lease = Lease{Known: true, Holder: "c1-1/pod-1", Unchanged: time.Second}
	promotions := 0
	for range 3 {
		d = Decide(w.Snapshot)
		if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-2" || tr.Attempt != "attempt-new" || d.Status.TargetPrimary != "c1-2" {
			t.Fatalf("transition %+v, target %s", tr, d.Status.TargetPrimary)
		}
		if slices.ContainsFunc(slices.Concat(d.First, d.Actions), func(a Action) bool { return a.Role == api.RolePrimary }) {
			t.Errorf("a Pod gets the primary label: %q", actions(d))
		}
		w.then(d)
	}
	for _, next := range []func() *world{w.claimed, w.opened, func() *world { return w }} {
		next()
		if d = Decide(w.Snapshot); d.Promoted != nil {
			promotions++
		}
		w.then(d)
	}
	if st := &w.Cluster.Status; promotions != 1 || st.LastFailoverGeneration != 4 || st.CurrentPrimary != "c1-2" || st.PrimaryTransition != nil {
		t.Errorf("%d promotions, last in generation %d, primary %s", promotions, st.LastFailoverGeneration, st.CurrentPrimary)
	}
}

func TestTimedOutSwitchoverDoesNotSuppressALaterFailover(t *testing.T) {
	w := moving()
	w.Now = now.Add(time.Hour)
	w.then(Decide(w.Snapshot))
	if w.Cluster.Status.PrimaryTransition != nil {
		t.Fatal("the switchover was not aborted")
	}
	w.Now = w.Now.Add(30 * time.Second)
	w.then(Decide(w.Snapshot)) // c1-1 is writable again
	w.Now = w.Now.Add(time.Second)
	w.crash(1).free()
	d := Decide(w.Snapshot)
	if tr := d.Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionFailover || !tr.StartedAt.Equal(&metav1.MicroTime{Time: w.Now}) {
		t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
	}
}

func TestUnreachableThirdInstanceBlocksNeitherSwitchoverNorCancel(t *testing.T) {
	w := moving().silence(3)
	w.i(3).Pod.Ready = false
	d := Decide(w.Snapshot)
	if d.Status.PrimaryTransition == nil || d.Code != "SwitchoverRunning" {
		t.Fatalf("%s: %s", d.Rule, d.Status.PhaseReason)
	}
	// An operator that has just started continues from the status alone.
	again := Decide(w.then(d).Snapshot)
	if tr := again.Status.PrimaryTransition; tr == nil || tr.Attempt != "attempt-1" {
		t.Errorf("after a restart: %+v", tr)
	}
	w.Cluster.Status.TargetPrimary = "c1-1"
	if d = Decide(w.Snapshot); d.Status.PrimaryTransition != nil || d.Status.TargetPrimary != "c1-1" {
		t.Errorf("cancelled: %+v", d.Status.PrimaryTransition)
	}
	w.Cluster.Status.PrimaryTransition, w.Cluster.Status.TargetPrimary = nil, "c1-2"
	if d = Decide(w.Snapshot); d.Status.PrimaryTransition == nil || d.Status.PrimaryTransition.To != "c1-2" {
		t.Errorf("requested while c1-3 is unreachable: %s", d.Status.PhaseReason)
	}
}

func TestSwitchoverRequestNeedsNoTimestamp(t *testing.T) {
	w := sound()
	w.Cluster.Status.TargetPrimary, w.Cluster.Status.TargetPrimaryTimestamp = "c1-2", nil
	d := Decide(w.Snapshot)
	if at := d.Status.TargetPrimaryTimestamp; d.Status.PrimaryTransition == nil || at == nil || !at.Time.Equal(now) {
		t.Errorf("transition %+v, requested at %v", d.Status.PrimaryTransition, at)
	}
}

func TestTerminatingTargetIsPromotedAndSwitchesOverAgain(t *testing.T) {
	w := moving().stepDown("1:1-100").claimed().opened()
	for _, n := range []int{1, 3} {
		m := w.i(n).Report.MySQL
		m.ReadOnly, m.SuperReadOnly = true, true
		following := *sound().i(2).Report.MySQL.Replication
		following.SourceHost = w.Cluster.InstanceHost("c1-2")
		m.Replication = &following
	}
	w.i(2).Pod.Terminating = true
	w.Cluster.Spec.Instances = 2
	d := Decide(w.Snapshot)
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

// c1-1 crashed with its transactions 101 to 103, which no replica received, and c1-2 was promoted. c1-1 comes back just
// as c1-2 fails, so there is no primary to compare with.
func TestDeadBranchOfAFormerPrimaryIsFoundWithoutALivePrimary(t *testing.T) {
	for name, held := range map[string]struct{ executed, received string }{"executed": {"1:1-103", ""}, "received and not applied": {"1:1-100", "1:101-103"}} {
		w := moving().stepDown("1:1-100").claimed().opened().held(3, "1:1-100, 2:1-20", "")
		w.held(2, "1:1-100, 2:1-20", "")
		w.then(Decide(w.Snapshot))
		w.Now = w.Now.Add(record.Interval)
		w.then(Decide(w.Snapshot))
		following := *sound().i(2).Report.MySQL.Replication
		w.i(1).Report.MySQL.Replication = &following
		w.held(1, held.executed, held.received).crash(2).free()
		d := Decide(w.Snapshot)
		if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" || !slices.Equal(d.Status.DivergedInstances, []string{"c1-1"}) {
			t.Errorf("%s: transition %+v, diverged %v: %s", name, tr, d.Status.DivergedInstances, d.Status.PhaseReason)
		}
	}
}

func TestLivePrimaryIsNeverMarkedDiverged(t *testing.T) {
	// Its report is older than those of the others, and c1-3 comes back with transactions of its own.
	w := sound().held(1, "1:1-90", "").held(2, "1:1-108", "").held(3, "1:1-100, 3:1-4", "")
	w.i(1).Age = 2 * time.Second
	w.then(Decide(w.Snapshot))
	w.Now = w.Now.Add(4 * time.Second) // until the primary was read again, which is again before the others
	d := Decide(w.Snapshot)
	if !slices.Equal(d.Status.DivergedInstances, []string{"c1-3"}) || d.Status.PrimaryFailingSince != nil {
		t.Errorf("diverged %v, failing since %v", d.Status.DivergedInstances, d.Status.PrimaryFailingSince)
	}
	for _, a := range slices.Concat(d.First, d.Actions) {
		if a.Instance == "c1-1" {
			t.Errorf("the primary is touched: %q", a)
		}
	}
}

func TestEstablishedClusterIsDegradedAndNamesTheMissingInstance(t *testing.T) {
	w := sound().lose(3)
	for range 3 {
		d := Decide(w.Snapshot)
		if d.Status.Phase != api.PhaseDegraded || !strings.Contains(d.Status.PhaseReason, "c1-3") || d.Status.EstablishedAt == nil {
			t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
		}
		w.then(d)
	}
}

func TestBlockedFailoverOutranksOtherProblems(t *testing.T) {
	w := deadPrimary().held(2, "1:1-99, 2:1", "").held(3, "1:1-99, 3:1", "")
	w.i(2).Pod.Trouble, w.i(2).Pod.TroubleReason = "no image", api.ReasonImagePull
	w.Instances[0].Pod = nil
	d := Decide(w.Snapshot)
	if d.Status.Phase != api.PhaseBlocked || condition(d, api.ConditionFailoverBlocked).Reason != api.ReasonNoSafeCandidate || condition(d, api.ConditionReady).Reason != api.ReasonNoSafeCandidate {
		t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
	}
	if !slices.Contains(actions(d), "create Pod c1-1") {
		t.Errorf("actions %q", actions(d))
	}
}

// A crash-looping server changes its report constantly. The status is written only when there is news, because each
// write loads the API server and every watcher.
func TestCrashLoopIsWrittenOnceAndNotInEveryPass(t *testing.T) {
	w := sound()
	var writes []string
	for n := range 40 {
		i := w.i(3)
		i.Pod.Ready = false
		i.Report.MySQL = nil
		i.Report.Server = protocol.Server{State: protocol.ServerDown, Since: w.Now, Restarts: n + 1, FailedStarts: n + 1, LastExit: "exit status 1", LastError: "Found 4 prepared transactions"}
		if n%2 == 1 {
			i.Report.Server.State = protocol.ServerStarting
		}
		d := Decide(w.Snapshot)
		for _, c := range Explain(w.Snapshot).Decision.Writes {
			writes = append(writes, c.Field)
		}
		if d.Status.PrimaryFailingSince != nil || d.Code != "PrimaryHealthy" || len(d.Actions) > 1 {
			t.Fatalf("pass %d: rule %s, %q", n, d.Rule, actions(d))
		}
		if n == 1 {
			writes = nil // the problem has been reported
		}
		w.then(d)
		w.Now = w.Now.Add(2 * time.Second)
	}
	if len(writes) > 0 {
		t.Errorf("written in 38 passes in which nothing was new: %q", writes)
	}
	Want(t, Decide(w.Snapshot), HasPhase(api.PhaseDegraded, api.ReasonServerDoesNotStart, "Found 4 prepared transactions"))
}

func TestCrashLoopAndBrokenApplierCauseNoExtraRechecks(t *testing.T) {
	w := sound()
	r := w.i(2).Report.MySQL.Replication
	r.SQLRunning, r.SQLErrno, r.SQLError = false, 1062, "Duplicate entry '3' for key 't.PRIMARY'"
	i := w.i(3)
	i.Pod.Ready, i.Report.MySQL = false, nil
	for n := range 40 {
		i.Report.Server = protocol.Server{State: protocol.ServerDown, Since: w.Now, Restarts: n + 1, FailedStarts: n + 1, LastExit: "exit status 1"}
		if n%2 == 1 {
			i.Report.Server.State = protocol.ServerStarting
		}
		d := Decide(w.Snapshot)
		if d.Recheck < record.Interval {
			t.Fatalf("pass %d recheck after %s", n, d.Recheck)
		}
		w.then(d)
		w.Now = w.Now.Add(2 * time.Second)
	}
	if st := w.Cluster.Status; !slices.Equal(st.ReplicationBrokenInstances, []string{"c1-2"}) || !slices.Equal(st.FailedInstances, []string{"c1-3"}) {
		t.Errorf("broken %v, failed %v", st.ReplicationBrokenInstances, st.FailedInstances)
	}
}

// No replica reaches it either, so only its Pod and its lease show that it is alive.
func TestReadyPrimaryKeepsItsRoleWhileItsControlPortIsBrieflyDown(t *testing.T) {
	w := sound().silence(1)
	w.Cluster.Spec.FailoverDelay, w.Fresh = 0, true
	var reported []Event
	for second := range 5 {
		d := Decide(w.Snapshot)
		if d.Status.PrimaryTransition != nil || d.Status.PrimaryFailingSince != nil || d.Recheck <= 0 || d.Recheck > w.Lease.Remaining() {
			t.Fatalf("after %d s: transition %+v, failing since %v, recheck after %s", second, d.Status.PrimaryTransition, d.Status.PrimaryFailingSince, d.Recheck)
		}
		does(t, d)
		reported = append(reported, d.Events...)
		w.then(d)
		w.Now, w.Lease.Unchanged, w.i(1).Unread = w.Now.Add(time.Second), w.Lease.Unchanged+time.Second, w.i(1).Unread+time.Second
	}
	if len(reported) != 1 || reported[0].Reason != api.EventPrimaryUnreachable || !reported[0].Warning {
		t.Errorf("events %+v", reported)
	}

	back := w.Snapshot
	back.Instances = sound().Instances
	d := Decide(back)
	does(t, d)
	if d.Status.Phase != api.PhaseReady || d.Status.TargetPrimary != "c1-1" {
		t.Errorf("reachable again: phase %s, target %s", d.Status.Phase, d.Status.TargetPrimary)
	}
	if tr := Decide(w.free().Snapshot).Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionFailover {
		t.Errorf("unreachable until its lease has expired: transition %+v", tr)
	}
}

func TestPrimaryWhosePodSucceededIsReplacedAndRecreated(t *testing.T) {
	w := sound().silence(1)
	w.i(1).Pod.Ended, w.i(1).Pod.Running, w.i(1).Pod.Ready = "Succeeded", false, false
	d := Decide(w.Snapshot)
	Want(t, d, HasEvent(api.EventPrimaryFailing, "Succeeded"))
	if !slices.Contains(actions(d), "delete Pod c1-1") {
		t.Errorf("actions %q", actions(d))
	}
	d = Decide(w.then(d).lose(1).free().Snapshot)
	does(t, d, "create Pod c1-1")
	if tr := d.Status.PrimaryTransition; tr == nil || tr.Kind != api.TransitionFailover {
		t.Errorf("transition %+v", tr)
	}
}

func TestDivergedFormerPrimaryIsReportedUnroutedAndKeepsItsData(t *testing.T) {
	w := failingOver().claims().claimed().opened()
	w.follows(3, 2)
	w.then(Decide(w.Snapshot))
	r := w.i(1).Report
	r.Server, r.MySQL = protocol.Server{State: protocol.ServerRunning}, sound().stepDown("").held(1, "1:1-101", "").i(1).Report.MySQL
	for range 3 {
		d := Decide(w.Snapshot)
		Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonDiverged, "c1-1", set("1:101").String()))
		if !slices.Equal(d.Status.DivergedInstances, []string{"c1-1"}) || d.Status.PrimaryFailingSince != nil {
			t.Errorf("diverged %v, failing since %v", d.Status.DivergedInstances, d.Status.PrimaryFailingSince)
		}
		w.then(d)
		if i := w.i(1); i.Pod.Routable || i.Pod.Terminating || i.Volumes[0].Terminating {
			t.Errorf("Pod %+v, volumes %+v", i.Pod, i.Volumes)
		}
		if p := w.i(2).Pod; p.Role != api.RolePrimary || !p.Routable {
			t.Errorf("the primary's Pod: %+v", p)
		}
		w.Now = w.Now.Add(time.Hour)
	}
}
