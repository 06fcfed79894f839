package election_test

import (
	"slices"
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

func TestIneligibleInstanceIsNeverPromoted(t *testing.T) {
	for way, situation := range map[string]func() *World{
		"a switchover is requested": func() *World { w := Healthy(); w.Cluster.Status.TargetPrimary = "c1-2"; return w },
		"the primary has failed":    func() *World { return FailedPrimary().Prefer("c1-2") },
		"a loss was accepted":       func() *World { return Torn().AcceptLoss("c1-2", "3:1") },
		"the status was lost":       func() *World { return StatusLost().Prefer("c1-2") },
	} {
		for obstacle, change := range map[string]func(*World){
			"":                       func(*World) {},
			"it is fenced":           func(w *World) { w.Fence(2) },
			"it is being re-cloned":  func(w *World) { w.Cluster.Status.Reinit = Discarding("c1-2") },
			"its volume is full":     func(w *World) { w.DiskSpace(0, 2) },
			"its Pod is terminating": func(w *World) { w.Inst(2).Pod.Terminating = true },
		} {
			w := situation()
			change(w)
			tr := w.Decide().Status.PrimaryTransition
			if gets := tr != nil && tr.To == "c1-2"; gets != (obstacle == "") {
				t.Errorf("%s, %s: transition %+v", way, obstacle, tr)
			}
		}
	}
}

func TestFencedInstanceIsIneligible(t *testing.T) {
	w := FailedPrimary().Fence(2)
	d := w.Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	if c := d.Status.LastElection.Candidates[0]; c.Instance != "c1-2" || c.Eligible || c.Reason != "is fenced" {
		t.Errorf("candidate %+v", c)
	}

	w = Healthy().Fence(2)
	w.Cluster.Status.TargetPrimary = "c1-2"
	Want(t, w.Decide(), HasEvent(api.EventSwitchoverRefused, "c1-2", "fenced"))
}

func TestInstanceBeingReclonedIsIneligible(t *testing.T) {
	w := FailedPrimary().OwnPVCs()
	w.Cluster.Status.Reinit = Discarding("c1-2")
	w.Inst(2).Volumes[0].Terminating = true
	d := w.Decide()
	if tr := d.Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	w = Healthy().OwnPVCs()
	w.Cluster.Status.Reinit, w.Cluster.Status.TargetPrimary = Discarding("c1-2"), "c1-2"
	w.Inst(2).Volumes[0].Terminating = true
	Want(t, w.Decide(), HasEvent(api.EventSwitchoverRefused, "c1-2", "re-cloned"))
}

func TestTargetThatCannotReachTheAPIServerIsNotPromoted(t *testing.T) {
	for _, tc := range []struct {
		name    string
		attempt string
		ago     time.Duration
		to      string
	}{
		{"it has seen the attempt", "attempt-1", election.NoticeTimeout, "c1-2"},
		{"it has seen no attempt", "", election.NoticeTimeout, "c1-3"},
		{"it has seen another attempt", "attempt-0", election.NoticeTimeout, "c1-3"},
		{"it still has time to see the attempt", "", election.NoticeTimeout - time.Second, "c1-2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := FailingOver()
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-tc.ago))
			w.Inst(2).Report.Role.Attempt = tc.attempt
			if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != tc.to {
				t.Errorf("transition %+v", tr)
			}
			w = SwitchingOver()
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-tc.ago))
			w.Inst(2).Report.Role.Attempt = tc.attempt
			if tr := w.Decide().Status.PrimaryTransition; (tr != nil) != (tc.to == "c1-2") {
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
			w := FailingOver()
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-tc.free))
			w.Lease = snapshot.Lease{Known: true, Unchanged: time.Minute}
			w.Inst(2).Report = nil
			d := w.Decide()
			if tr := d.Status.PrimaryTransition; tr == nil || tr.To != tc.to {
				t.Errorf("transition %+v: %s", tr, d.Status.PhaseReason)
			}
			w = SwitchingOver().StepDown("1:1-100")
			w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-time.Minute))
			w.Lease.Unchanged = tc.free
			w.Inst(2).Report = nil
			if d = w.Decide(); (d.Status.PrimaryTransition != nil) != (tc.to == "c1-2") {
				t.Errorf("of a switchover: %+v: %s", d.Status.PrimaryTransition, d.Status.PhaseReason)
			}
			if d.Status.PrimaryTransition != nil && (d.Recheck == 0 || d.Recheck > plan.PollInterval) {
				t.Errorf("recheck after %s", d.Recheck)
			}
		})
	}
}

func TestTargetThatLetsItsLeaseExpireIsReplaced(t *testing.T) {
	w := FailingOver()
	w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now.Add(-time.Minute))
	w.Lease = snapshot.Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: api.PrimaryLeaseTTL}
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	w.Lease = snapshot.Lease{Known: true, Unchanged: time.Hour}
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-3" {
		t.Errorf("it does not take a lease that is free: transition %+v", tr)
	}
	// The expired lease is from an earlier attempt, and it has only just been elected.
	w.Lease = snapshot.Lease{Known: true, Holder: "c1-2/pod-2", Unchanged: time.Hour}
	w.Cluster.Status.PrimaryTransition.StartedAt = metav1.NewMicroTime(Now)
	if tr := w.Decide().Status.PrimaryTransition; tr == nil || tr.To != "c1-2" {
		t.Errorf("transition %+v", tr)
	}
}

func TestReplicaOnAFullVolumeIsReportedAndIneligible(t *testing.T) {
	d := Healthy().DiskSpace(0, 2).Decide()
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonVolumeNotWritable, "c1-2", "data volume is full"))

	w := FailedPrimary().DiskSpace(0, 2)
	w.Inst(3).Report.Volumes = []protocol.Volume{{Name: protocol.VolumeBinlog, AvailableBytes: 1 << 30}}
	tr := w.Decide().Status.PrimaryTransition
	if tr == nil || tr.To != "c1-3" {
		t.Errorf("transition %+v", tr)
	}
	// What it alone holds may have been acknowledged.
	w = FailedPrimary().DiskSpace(0, 2).Holds(2, "1:1-100", "1:90-105")
	d = w.Decide()
	if d.Status.PrimaryTransition != nil {
		t.Fatalf("transition %+v", d.Status.PrimaryTransition)
	}
	Want(t, d, HasPhase(api.PhaseBlocked, api.ReasonNoSafeCandidate, "c1-2 holds transactions that c1-3 does not"))
	if slices.ContainsFunc(d.Status.LastElection.Candidates, func(c api.Candidate) bool { return c.Instance == "c1-2" && c.Eligible }) {
		t.Error("c1-2 is eligible")
	}
}
