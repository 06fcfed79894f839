package core

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

// room sets what is left of the data volumes of instances.
func (w *world) room(available uint64, ordinals ...int) *world {
	for _, n := range ordinals {
		w.i(n).Report.Volumes = []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 1 << 30, AvailableBytes: available, Full: available == 0}}
	}
	return w
}

func TestPrimaryOnAFullVolumeIsReplacedByAReplicaWithSpace(t *testing.T) {
	w := sound().room(0, 1).room(1<<29, 2, 3)
	d := Decide(w.Snapshot)
	does(t, d)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable, "c1-1", "data volume is full"))
	Want(t, d, HasEvent(api.EventVolumeNotWritable, "c1-1", "data volume is full"))
	if c := condition(d, api.ConditionReady); c.Reason != api.ReasonVolumeNotWritable || d.Recheck != api.PrimaryLeaseTTL {
		t.Errorf("reason %s, recheck %s", c.Reason, d.Recheck)
	}

	w.then(d)
	w.Now = w.Now.Add(api.PrimaryLeaseTTL)
	d = Decide(w.Snapshot)
	// It cannot hand over. Its manager stops the server, which frees the lease.
	does(t, d, "delete Pod c1-1")
	if d.Code != "PrimaryFailed" {
		t.Errorf("rule %s", d.Rule)
	}

	w.then(d).crash(1).free()
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}
}

func TestPrimaryIsHealthyOnceItHasDiskSpaceAgain(t *testing.T) {
	w := sound().room(0, 1)
	w.then(Decide(w.Snapshot))
	w.Now = w.Now.Add(10 * time.Second)
	d := Decide(w.room(1<<29, 1).Snapshot)
	if d.Status.PrimaryFailingSince != nil || d.Status.Phase != api.PhaseReady {
		t.Errorf("failing since %s, phase %s", d.Status.PrimaryFailingSince, d.Status.Phase)
	}
}

func TestPrimaryOnAFullVolumeIsKeptIfAllVolumesAreFull(t *testing.T) {
	w := sound().room(0, 1, 2, 3)
	w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(now.Add(-time.Hour)))
	d := Decide(w.Snapshot)
	does(t, d)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable, "no replica can take over"))
	w.Cluster.Status.TargetPrimary = "c1-2"
	Want(t, Decide(w.Snapshot), HasEvent(api.EventSwitchoverRefused, "c1-2", "data volume is full"))
}

func TestSwitchoverFromAFullVolumeStartsAtOnce(t *testing.T) {
	w := sound().room(0, 1)
	w.Cluster.Status.TargetPrimary = "c1-3"
	if tr := Decide(w.Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
}

// It would keep renewing the lease, and apply nothing.
func TestElectedInstanceOnAFullVolumeIsReplacedIfAnotherHasSpace(t *testing.T) {
	w := failingOver().room(0, 2)
	w.Lease = Lease{Known: true, Holder: "c1-2/pod-2"}
	does(t, Decide(w.Snapshot), "delete Pod c1-2")
	d := Decide(w.room(0, 3).Snapshot)
	does(t, d)
	Want(t, d, HasCode("FailoverRunning"), HasMessage("c1-2", "data volume is full"))
	w.room(1<<29, 3).i(2).Pod.Terminating = true
	if tr := Decide(w.free().Snapshot).Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
}

func TestReplicaOnAFullVolumeIsReportedAndIneligible(t *testing.T) {
	d := Decide(sound().room(0, 2).Snapshot)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable, "c1-2", "data volume is full"))

	w := deadPrimary().room(0, 2)
	w.i(3).Report.Volumes = []protocol.Volume{{Name: protocol.VolumeBinlog, AvailableBytes: 1 << 30}}
	tr := Decide(w.Snapshot).Status.PrimaryTransition
	if tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	// What it alone holds may have been acknowledged.
	w = deadPrimary().room(0, 2).held(2, "1:1-100", "1:90-105")
	d = Decide(w.Snapshot)
	if d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "c1-2 holds transactions that c1-3 does not"))
	if slices.ContainsFunc(d.Status.LastElection.Candidates, func(c api.Candidate) bool { return c.Instance == "c1-2" && c.Eligible }) {
		t.Error("c1-2 is eligible")
	}
}

// It still serves reads. Stopping it for a failover that cannot happen would cause a complete outage, again and again.
func TestPrimaryOnAFullVolumeIsKeptIfTheFailoverWouldBlock(t *testing.T) {
	for _, tc := range []struct {
		name  string
		world func() *world
		text  string
	}{
		{"the failover cooldown is running", func() *world { return sound().braked(10*time.Minute, 0).remember(time.Minute, 3) }, "a failover is blocked until"},
		{"a potential acker is unreachable", func() *world { return sound().acknowledged(1, api.DurabilityRequired).silence(3) }, "an acknowledged commit may exist only on"},
		{"a replica that is full holds more than one that is not", func() *world {
			return sound().held(1, "1:1-105", "").held(2, "1:1-105", "1:90-105").room(0, 2)
		}, "no replica can take over: "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := tc.world().room(0, 1)
			w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(now.Add(-time.Hour)))
			d := Decide(w.Snapshot)
			if slices.Contains(actions(d), "delete Pod c1-1") || d.Code != "PrimaryStorageFailed" {
				t.Errorf("%s: %q", d.Rule, actions(d))
			}
			Want(t, d, HasMessage(tc.text))
		})
	}
}

func TestSwitchoverStalledByAFullVolumeBecomesAFailover(t *testing.T) {
	w := moving().room(0, 1)
	w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(now.Add(-api.PrimaryLeaseTTL))
	w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(now.Add(-time.Minute)))
	d := Decide(w.Snapshot)
	does(t, d, "delete Pod c1-1")
	Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "data volume is full"))
}

func TestLossMayBeAcceptedForAPrimaryThatCannotWrite(t *testing.T) {
	w := sound().room(0, 1, 2, 3)
	w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(now.Add(-time.Hour)))
	w.Cluster.Annotations = map[string]string{api.AnnotationAcceptLoss: "c1-2="}
	d := Decide(w.Snapshot)
	does(t, d, "delete Pod c1-1")
	if d.Code != "LossAccepted" {
		t.Errorf("rule %s", d.Rule)
	}
}

// A server that ran out of disk space retries once a minute. Until then its volumes look fine, but its clients' commits
// stall.
func TestStalledCommitsAreReportedDespiteFreeSpace(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*world)
		shown  bool
	}{
		{"a heartbeat write waits", func(*world) {}, true},
		{"for a moment", func(w *world) { w.i(1).Report.Heartbeat.WaitingMillis = 4999 }, false},
		{"for an acker to connect", func(w *world) { w.i(1).Report.Heartbeat.Unacknowledged = true }, false},
		{"for an acknowledgement", func(w *world) { w.i(1).Report.MySQL.SemiSync.Waiting = 1 }, false},
		{"on a replica that was the primary", func(w *world) { w.i(2).Report.Heartbeat, w.i(1).Report.Heartbeat = w.i(1).Report.Heartbeat, nil }, false},
	} {
		w := sound()
		w.i(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000}
		tc.change(w)
		d := Decide(w.Snapshot)
		if c := condition(d, api.ConditionDegraded); (c.Reason == api.ReasonCommitsWait && c.Status == metav1.ConditionTrue) != tc.shown {
			t.Errorf("%s: Degraded is %s, %s: %s", tc.name, c.Status, c.Reason, c.Message)
		}
		if d.Status.PrimaryFailingSince != nil || d.Status.CurrentPrimary != "c1-1" {
			t.Errorf("%s: that is no failure: %+v", tc.name, d.Status.PrimaryFailingSince)
		}
	}
}
