package failover_test

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

func TestPrimaryOnAFullVolumeIsReplacedByAReplicaWithSpace(t *testing.T) {
	w := Healthy().DiskSpace(0, 1).DiskSpace(1<<29, 2, 3)
	d := w.Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable, "c1-1", "data volume is full"))
	Want(t, d, HasEvent(api.EventVolumeNotWritable, "c1-1", "data volume is full"))
	if c := Condition(d, api.ConditionReady); c.Reason != api.ReasonVolumeNotWritable || d.Recheck != api.PrimaryLeaseTTL {
		t.Errorf("reason %s, recheck %s", c.Reason, d.Recheck)
	}

	w.Apply(d)
	w.Now = w.Now.Add(api.PrimaryLeaseTTL)
	d = w.Decide()
	// It cannot hand over. Its manager stops the server, which frees the lease.
	WantActions(t, d, "delete Pod c1-1")
	if d.Code != "PrimaryFailed" {
		t.Errorf("rule %s", d.Rule)
	}

	w.Apply(d).Crash(1).ExpireLease()
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}
}

func TestPrimaryIsHealthyOnceItHasDiskSpaceAgain(t *testing.T) {
	w := Healthy().DiskSpace(0, 1)
	w.Apply(w.Decide())
	w.Now = w.Now.Add(10 * time.Second)
	d := w.DiskSpace(1<<29, 1).Decide()
	if d.Status.PrimaryFailingSince != nil || d.Status.Phase != api.PhaseReady {
		t.Errorf("failing since %s, phase %s", d.Status.PrimaryFailingSince, d.Status.Phase)
	}
}

func TestPrimaryOnAFullVolumeIsKeptIfAllVolumesAreFull(t *testing.T) {
	w := Healthy().DiskSpace(0, 1, 2, 3)
	w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(Now.Add(-time.Hour)))
	d := w.Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable, "no replica can take over"))
	w.Cluster.Status.TargetPrimary = "c1-2"
	Want(t, w.Decide(), HasEvent(api.EventSwitchoverRefused, "c1-2", "data volume is full"))
}

func TestSwitchoverFromAFullVolumeStartsAtOnce(t *testing.T) {
	w := Healthy().DiskSpace(0, 1)
	w.Cluster.Status.TargetPrimary = "c1-3"
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
}

// It would keep renewing the lease, and apply nothing.
func TestElectedInstanceOnAFullVolumeIsReplacedIfAnotherHasSpace(t *testing.T) {
	w := FailingOver().DiskSpace(0, 2)
	w.Lease = snapshot.Lease{Known: true, Holder: "c1-2/pod-2"}
	WantActions(t, w.Decide(), "delete Pod c1-2")
	d := w.DiskSpace(0, 3).Decide()
	WantActions(t, d)
	Want(t, d, HasCode("FailoverRunning"), HasMessage("c1-2", "data volume is full"))
	w.DiskSpace(1<<29, 3).Inst(2).Pod.Terminating = true
	if tr := w.ExpireLease().Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
}

// It still serves reads. Stopping it for a failover that cannot happen would cause a complete outage, again and again.
func TestPrimaryOnAFullVolumeIsKeptIfTheFailoverWouldBlock(t *testing.T) {
	for _, tc := range []struct {
		name  string
		world func() *World
		text  string
	}{
		{"the failover cooldown is running", func() *World { return Healthy().Cooldown(10*time.Minute, 0).LastFailover(time.Minute, 3) }, "a failover is blocked until"},
		{"a potential acker is unreachable", func() *World { return Healthy().SemiSync(1, api.DurabilityRequired).Unreachable(3) }, "an acknowledged commit may exist only on"},
		{"a replica that is full holds more than one that is not", func() *World {
			return Healthy().Holds(1, "1:1-105", "").Holds(2, "1:1-105", "1:90-105").DiskSpace(0, 2)
		}, "no replica can take over: "},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := tc.world().DiskSpace(0, 1)
			w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(Now.Add(-time.Hour)))
			d := w.Decide()
			if slices.Contains(Actions(d), "delete Pod c1-1") || d.Code != "PrimaryStorageFailed" {
				t.Errorf("%s: %q", d.Rule, Actions(d))
			}
			Want(t, d, HasMessage(tc.text))
		})
	}
}

func TestSwitchoverStalledByAFullVolumeBecomesAFailover(t *testing.T) {
	w := SwitchingOver().DiskSpace(0, 1)
	w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-api.PrimaryLeaseTTL))
	w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(Now.Add(-time.Minute)))
	d := w.Decide()
	WantActions(t, d, "delete Pod c1-1")
	Want(t, d, HasPhase(api.PhaseFailingOver, api.ReasonLeaseHeld, "data volume is full"))
}

func TestLossMayBeAcceptedForAPrimaryThatCannotWrite(t *testing.T) {
	w := Healthy().DiskSpace(0, 1, 2, 3)
	w.Cluster.Status.PrimaryFailingSince = new(metav1.NewMicroTime(Now.Add(-time.Hour)))
	w.Cluster.Annotations = map[string]string{api.AnnotationAcceptLoss: "c1-2="}
	d := w.Decide()
	WantActions(t, d, "delete Pod c1-1")
	if d.Code != "LossAccepted" {
		t.Errorf("rule %s", d.Rule)
	}
}

func TestAFullVolumeIsNamedWhenItHasStoppedTheServer(t *testing.T) {
	w := Healthy().DiskSpace(0, 1)
	r := w.Inst(1).Report
	r.MySQL, r.Server.State = nil, protocol.ServerDown
	Want(t, w.Decide(), HasMessage("c1-1", "data volume is full"))

	w = Healthy().DiskSpace(0, 2)
	r = w.Inst(2).Report
	r.MySQL, r.Server.State, r.Server.FailedStarts = nil, protocol.ServerDown, 1
	Want(t, w.Decide(), HasMessage("c1-2", "data volume is full"))
}
