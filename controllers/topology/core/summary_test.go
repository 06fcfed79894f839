package core

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/protocol"
)

func (w *world) failingCondition(kind, reason, message string) *world {
	meta.SetStatusCondition(&w.Cluster.Status.Conditions, metav1.Condition{Type: kind, Status: metav1.ConditionFalse, Reason: reason, Message: message})
	return w
}

func wantSummary(t *testing.T, d Decision, phase api.Phase, reason string) {
	t.Helper()
	if got := condition(d, api.ConditionReady).Reason; d.Status.Phase != phase || got != reason {
		t.Errorf("%s (%s), want %s (%s): %s", d.Status.Phase, got, phase, reason, d.Status.PhaseReason)
	}
	if degraded := condition(d, api.ConditionDegraded).Status == metav1.ConditionTrue; degraded != (phase == api.PhaseDegraded) {
		t.Errorf("the condition Degraded is %t in phase %s", degraded, phase)
	}
}

func TestBlockedWritesComeFirstWithTheServersOwnCount(t *testing.T) {
	waitsForTwo := func() *world {
		w := sound().acknowledged(1, api.DurabilityRequired)
		w.Cluster.Spec.MinSyncReplicas = 2
		w.i(1).Report.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 2, Clients: 1}
		return w
	}
	const blocked = "writes are blocked: each commit on c1-1 waits for 2 acknowledgements (connected semi-sync replicas: 1)"

	w := waitsForTwo().failingCondition(api.ConditionSemiSyncReady, api.ReasonSemiSyncStalled, "")
	w.Cluster.Status.FencedInstances = []string{"c1-3"}
	d := Decide(w.Snapshot)
	wantSummary(t, d, api.PhaseDegraded, api.ReasonSemiSyncStalled)
	if want := blocked + "; c1-3 is fenced"; d.Status.PhaseReason != want {
		t.Errorf("%q, want %q", d.Status.PhaseReason, want)
	}

	// Every Pod is Ready, and only the heartbeat shows it.
	w = waitsForTwo()
	w.i(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000, Unacknowledged: true}
	d = Decide(w.Snapshot)
	wantSummary(t, d, api.PhaseDegraded, api.ReasonSemiSyncStalled)
	Want(t, d, HasMessagePrefix(blocked))

	// Replicas that are about to connect are no alarm.
	wantSummary(t, Decide(waitsForTwo().Snapshot), api.PhaseReady, api.ReasonHealthy)
}

func TestStalledCommitsComeFirstAndDoNotBlameSemiSync(t *testing.T) {
	w := sound().lose(3)
	w.i(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000}
	d := Decide(w.Snapshot)
	wantSummary(t, d, api.PhaseDegraded, api.ReasonCommitsWait)
	Want(t, d, HasMessage("writes are blocked: commits on c1-1 do not complete, and none waits for an acknowledgement (check"), HasMessagePrefix("writes are blocked"))
}

func TestWithheldPodNamesWhatItWaitsFor(t *testing.T) {
	only := func() *world {
		w := sound().lose(1)
		w.Instances, w.Cluster.Spec.Instances, w.Cluster.Status.InstanceNames = w.Instances[:1], 1, []string{"c1-1"}
		return w
	}
	noCertificate := func(w *world, n int) *world {
		w.i(n).CertificateReady = false
		return w.failingCondition(api.ConditionCertificatesReady, api.ReasonCertificatePending, "the issuer is not ready")
	}
	for _, tc := range []struct {
		name, reason, text string
		world              func() *world
	}{
		{
			"the only instance", api.ReasonCertificatePending,
			"no Pod is created for c1-1: waiting for the certificate in Secret c1-1-server-tls: the issuer is not ready",
			func() *world { return noCertificate(only(), 1) },
		},
		{
			"a replica", api.ReasonInstancesNotReady, "c1-3 has no Pod; no Pod is created for c1-3: waiting for the certificate in Secret c1-3-server-tls",
			func() *world { return noCertificate(sound().lose(3), 3) },
		},
		{"a Secret that all need", api.ReasonInstancesNotReady, "no Pod is created for c1-2, c1-3: waiting for credentials: the Secret c1-control", func() *world {
			w := sound().lose(2).lose(3)
			w.NotReadyYet = "credentials: the Secret c1-control"
			return w
		}},
		{"a spec that endangers data", api.ReasonInvalid, "waiting for a valid spec", func() *world {
			w := only()
			w.SpecProblem, w.SpecDanger = "spec.imageName", "spec.imageName"
			return w
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := Decide(tc.world().Snapshot)
			wantSummary(t, d, api.PhaseDegraded, tc.reason)
			Want(t, d, HasMessage(tc.text))
			if text := d.Status.PhaseReason + WaysOn(&d.Status); strings.Contains(text, " back") || strings.Contains(text, "being created") {
				t.Errorf("misleading: %s", text)
			}
		})
	}
}

func TestScalingAHealthyClusterIsNeverDegraded(t *testing.T) {
	w := sound()
	step := func(phase api.Phase, reason string) {
		t.Helper()
		d := Decide(w.Snapshot)
		wantSummary(t, d, phase, reason)
		w.then(d)
	}
	w.Cluster.Spec.Instances = 4
	step(api.PhaseProvisioning, api.ReasonProvisioning) // it is named
	step(api.PhaseProvisioning, api.ReasonProvisioning) // its Pod starts
	w.Instances = w.Instances[:3]
	w.add(4).Pod.Ready = false
	step(api.PhaseProvisioning, api.ReasonProvisioning) // it has its data
	w.readyWithin(30*time.Second).lag(4, time.Hour)
	step(api.PhaseProvisioning, api.ReasonProvisioning) // it catches up
	w.i(4).Pod.Ready = true
	step(api.PhaseReady, api.ReasonHealthy)
	w.lag(4, 0).i(4).Pod.Ready = false
	step(api.PhaseDegraded, api.ReasonInstancesNotReady) // it is not new any more

	w = sound()
	w.Cluster.Spec.Instances = 2
	step(api.PhaseProvisioning, api.ReasonProvisioning)
}

func TestProblemDuringAScaleUpIsDegraded(t *testing.T) {
	growing := func() *world {
		w := sound()
		w.Cluster.Spec.Instances = 4
		return w.then(Decide(w.Snapshot))
	}
	wantSummary(t, Decide(growing().lose(2).Snapshot), api.PhaseDegraded, api.ReasonInstancesNotReady)
	w := growing()
	w.i(4).Refused, w.i(4).RefusedReason = "exceeded quota", api.ReasonApplyFailed
	wantSummary(t, Decide(w.Snapshot), api.PhaseDegraded, api.ReasonApplyFailed)
}

// The recorded set of a dead primary is up to 30 s old, so its replicas may hold more.
func TestCountsOfAnElectionAgree(t *testing.T) {
	e := Explain(deadPrimary().held(3, "1:1-103", "1:90-103").Snapshot)
	c := e.Decision.Election.Candidates[0]
	if *c.Missing != 3 || c.Reason != "is missing 3 of the transactions of c1-3" || *e.Instances[1].Missing != 3 {
		t.Errorf("the election: missing %d, %q; the instances: missing %d", *c.Missing, c.Reason, *e.Instances[1].Missing)
	}
	if winner := e.Decision.Election.Candidates[1]; *winner.Missing != 0 || *e.Instances[2].Missing != 0 {
		t.Errorf("the winner misses %d and %d", *winner.Missing, *e.Instances[2].Missing)
	}
}
