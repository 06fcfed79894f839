package decide_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func wantSummary(t *testing.T, d plan.Decision, phase api.Phase, reason string) {
	t.Helper()
	if got := Condition(d, api.ConditionReady).Reason; d.Status.Phase != phase || got != reason {
		t.Errorf("%s (%s), want %s (%s): %s", d.Status.Phase, got, phase, reason, d.Status.PhaseReason)
	}
	if degraded := Condition(d, api.ConditionDegraded).Status == metav1.ConditionTrue; degraded != (phase == api.PhaseDegraded) {
		t.Errorf("the condition Degraded is %t in phase %s", degraded, phase)
	}
}

func TestCauseOfAMissingReportIsShownAfterADelay(t *testing.T) {
	const why = "its manager answers 500 Internal Server Error: the disk is on fire"
	for name, n := range map[string]int{"the primary": 1, "a replica": 3} {
		t.Run(name, func(t *testing.T) {
			w := Healthy().UnreachableFor(n, decide.UnreachableDelay-time.Second)
			w.Inst(n).Silence = why
			d := w.Decide()
			if strings.Contains(d.Status.PhaseReason, why) || d.Recheck == 0 || d.Recheck > time.Second {
				t.Errorf("at first: %q, recheck after %s", d.Status.PhaseReason, d.Recheck)
			}
			d = w.Apply(d).UnreachableFor(n, decide.UnreachableDelay).Decide()
			if c := Condition(d, api.ConditionReady); !strings.Contains(c.Message, "the operator gets no report from "+w.Inst(n).Name+": "+why) {
				t.Errorf("then: %q", c.Message)
			}
			w.Apply(d).Inst(n).Pod.Running = false
			if message := w.Decide().Status.PhaseReason; strings.Contains(message, why) {
				t.Errorf("for a container that does not run: %q", message)
			}
		})
	}
}

func TestBlockedWritesComeFirstWithTheServersOwnCount(t *testing.T) {
	waitsForTwo := func() *World {
		w := Healthy().SemiSync(1, api.DurabilityRequired)
		w.Cluster.Spec.MinSyncReplicas = 2
		w.Inst(1).Report.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 2, Clients: 1}
		return w
	}
	const blocked = "writes are blocked: each commit on c1-1 waits for 2 acknowledgements (connected semi-sync replicas: 1)"

	w := waitsForTwo().FailCondition(api.ConditionSemiSyncReady, api.ReasonSemiSyncStalled, "")
	w.Cluster.Status.FencedInstances = []string{"c1-3"}
	d := w.Decide()
	wantSummary(t, d, api.PhaseDegraded, api.ReasonSemiSyncStalled)
	if want := blocked + "; c1-3 is fenced"; d.Status.PhaseReason != want {
		t.Errorf("%q, want %q", d.Status.PhaseReason, want)
	}

	// Every Pod is Ready, and only the heartbeat shows it.
	w = waitsForTwo()
	w.Inst(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000, Unacknowledged: true}
	d = w.Decide()
	wantSummary(t, d, api.PhaseDegraded, api.ReasonSemiSyncStalled)
	Want(t, d, HasMessagePrefix(blocked))

	// MariaDB limits logins meanwhile.
	w.Cluster.Spec.Flavor = api.FlavorMariaDB
	Want(t, w.Decide(), HasMessagePrefix(blocked+", and new connections may get error 1203"))

	// Replicas that are about to connect are no alarm.
	wantSummary(t, waitsForTwo().Decide(), api.PhaseReady, api.ReasonHealthy)
}

func TestStalledCommitsComeFirstAndDoNotBlameSemiSync(t *testing.T) {
	w := Healthy().LosePod(3)
	w.Inst(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000}
	d := w.Decide()
	wantSummary(t, d, api.PhaseDegraded, api.ReasonCommitsWait)
	Want(t, d, HasMessage("writes are blocked: commits on c1-1 do not complete, and none waits for an acknowledgement (check"), HasMessagePrefix("writes are blocked"))
}

func TestWithheldPodNamesWhatItWaitsFor(t *testing.T) {
	only := func() *World {
		w := Healthy().LosePod(1)
		w.Instances, w.Cluster.Spec.Instances, w.Cluster.Status.InstanceNames = w.Instances[:1], 1, []string{"c1-1"}
		return w
	}
	noCertificate := func(w *World, n int) *World {
		w.Inst(n).CertificateReady = false
		return w.FailCondition(api.ConditionCertificatesReady, api.ReasonCertificatePending, "the issuer is not ready")
	}
	for _, tc := range []struct {
		name, reason, text string
		world              func() *World
	}{
		{
			"the only instance", api.ReasonCertificatePending,
			"no Pod is created for c1-1: waiting for the certificate in Secret c1-1-server-tls: the issuer is not ready",
			func() *World { return noCertificate(only(), 1) },
		},
		{
			"a replica", api.ReasonInstancesNotReady, "c1-3 has no Pod; no Pod is created for c1-3: waiting for the certificate in Secret c1-3-server-tls",
			func() *World { return noCertificate(Healthy().LosePod(3), 3) },
		},
		{"a Secret that all need", api.ReasonInstancesNotReady, "no Pod is created for c1-2, c1-3: waiting for credentials: the Secret c1-control", func() *World {
			w := Healthy().LosePod(2).LosePod(3)
			w.NotReadyYet = "credentials: the Secret c1-control"
			return w
		}},
		{"a spec that endangers data", api.ReasonInvalid, "waiting for a valid spec", func() *World {
			w := only()
			w.SpecProblem, w.SpecDanger = "spec.imageName", "spec.imageName"
			return w
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			d := tc.world().Decide()
			wantSummary(t, d, api.PhaseDegraded, tc.reason)
			Want(t, d, HasMessage(tc.text))
			if text := d.Status.PhaseReason + explain.WaysOn(&d.Status); strings.Contains(text, " back") || strings.Contains(text, "being created") {
				t.Errorf("misleading: %s", text)
			}
		})
	}
}

func TestScalingAHealthyClusterIsNeverDegraded(t *testing.T) {
	w := Healthy()
	step := func(phase api.Phase, reason string) {
		t.Helper()
		d := w.Decide()
		wantSummary(t, d, phase, reason)
		w.Apply(d)
	}
	w.Cluster.Spec.Instances = 4
	step(api.PhaseProvisioning, api.ReasonProvisioning) // it is named
	step(api.PhaseProvisioning, api.ReasonProvisioning) // its Pod starts
	w.Instances = w.Instances[:3]
	w.Add(4).Pod.Ready = false
	step(api.PhaseProvisioning, api.ReasonProvisioning) // it has its data
	w.MaxReadyLag(30*time.Second).Lag(4, time.Hour)
	step(api.PhaseProvisioning, api.ReasonProvisioning) // it catches up
	w.Inst(4).Pod.Ready = true
	step(api.PhaseReady, api.ReasonHealthy)
	w.Lag(4, 0).Inst(4).Pod.Ready = false
	step(api.PhaseDegraded, api.ReasonInstancesNotReady) // it is not new any more

	w = Healthy()
	w.Cluster.Spec.Instances = 2
	step(api.PhaseProvisioning, api.ReasonProvisioning)
}

func TestProblemDuringAScaleUpIsDegraded(t *testing.T) {
	growing := func() *World {
		w := Healthy()
		w.Cluster.Spec.Instances = 4
		return w.Apply(w.Decide())
	}
	wantSummary(t, growing().LosePod(2).Decide(), api.PhaseDegraded, api.ReasonInstancesNotReady)
	w := growing()
	w.Inst(4).Refused, w.Inst(4).RefusedReason = "exceeded quota", api.ReasonApplyFailed
	wantSummary(t, w.Decide(), api.PhaseDegraded, api.ReasonApplyFailed)
}

// A maintenance window stays visible while it is open, in case the user forgets it. It does not degrade the Cluster.
func TestNodeMaintenanceIsReported(t *testing.T) {
	w := Healthy()
	w.Cluster.Spec.NodeMaintenanceWindow = &api.NodeMaintenanceWindow{InProgress: true}
	reported := w.Decide().Status
	w.Cluster.Spec.NodeMaintenanceWindow.InProgress = false
	not := w.Decide().Status
	if reported.Phase != api.PhaseReady || !strings.Contains(reported.PhaseReason, "node maintenance is in progress") || not.PhaseReason != "" {
		t.Errorf("in the window: %s (%s); after it: %s", reported.Phase, reported.PhaseReason, not.PhaseReason)
	}
}

// The kubelet probes only periodically. A Cluster is not Ready while a replica's manager reports that its server is
// down.
func TestExitedServerIsNotReadyEvenIfItsPodIs(t *testing.T) {
	w := Healthy()
	w.Inst(3).Report.Server.State, w.Inst(3).Report.MySQL = protocol.ServerDown, nil
	d := w.Decide()
	if !w.Inst(3).Pod.Ready || d.Status.ReadyInstances != 2 || d.Status.Phase != api.PhaseDegraded {
		t.Errorf("%d ready, phase %s: %s", d.Status.ReadyInstances, d.Status.Phase, d.Status.PhaseReason)
	}
}

func TestAccountThatBypassesReadOnlyDegradesTheCluster(t *testing.T) {
	w := MariaDB()
	w.Inst(1).Report.MySQL.ReadOnlyBypassedBy = []string{"dba@%", "app@%"}
	w.Inst(2).Report.MySQL.ReadOnlyBypassedBy = []string{"dba@%"}
	d := w.DecideResolved(t)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonReadOnlyBypassed, "app@%, dba@%", "on c1-1, c1-2"))
	if got := Condition(d, api.ConditionDegraded).Reason; got != api.ReasonReadOnlyBypassed {
		t.Errorf("reason %s", got)
	}
}

func TestStateOfARolloutShowsInThePhaseAndInUpToDate(t *testing.T) {
	for state, want := range map[api.RolloutState]string{
		api.RolloutChecking: "Ready RollingOut", api.RolloutBlocked: "Ready RolloutBlocked", api.RolloutPaused: "Ready RolloutPaused",
		api.RolloutProgressing: "Upgrading RollingOut", api.RolloutWaitingForUser: "WaitingForUser WaitingForUser",
		api.RolloutHalted: "Ready RolloutHalted", api.RolloutComplete: "Ready RollingOut", // the rollout has not seen the change yet
	} {
		w := Updating(2, "")
		w.Inst(2).Pod.Due, w.Cluster.Status.Rollout.State = "", state
		d := w.Decide()
		upToDate := Condition(d, api.ConditionUpToDate)
		if got := string(d.Status.Phase) + " " + upToDate.Reason; got != want || upToDate.Status != metav1.ConditionFalse || Condition(d, api.ConditionReady).Status != metav1.ConditionTrue {
			t.Errorf("%s: %s, want %s; conditions %+v", state, got, want, d.Status.Conditions)
		}
	}
}

func TestCatalogProblemIsShownAndTheClusterStaysReady(t *testing.T) {
	w := Healthy()
	w.Cluster.Spec.ImageName, w.Cluster.Spec.ImageCatalogRef = "", &api.ImageCatalogRef{Series: "8.4"}
	w.Cluster.Status.Catalog = &api.CatalogStatus{Image: "mysql:8.4", Series: "8.4", Problem: "ImageCatalog images does not exist"}
	s := w.Decide().Status
	valid := meta.FindStatusCondition(s.Conditions, api.ConditionSpecValid)
	if valid.Status != metav1.ConditionFalse || !strings.Contains(valid.Message, "does not exist") || s.Image != "mysql:8.4" || s.Phase != api.PhaseReady {
		t.Errorf("condition %+v, image %q, phase %s", valid, s.Image, s.Phase)
	}
}

func TestNewClusterReportsTheFailedInstanceInsteadOfMissingAcks(t *testing.T) {
	for established, want := range map[bool]string{false: api.ReasonSidecarNotReady, true: api.ReasonSemiSyncStalled} {
		w := Healthy().SemiSync(1, api.DurabilityPreferred)
		if !established {
			w.Cluster.Status.EstablishedAt = nil
		}
		w.Inst(1).Report.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1}
		w.Inst(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000, Unacknowledged: true}
		w.Inst(2).Pod.Ready, w.Inst(2).Pod.Trouble, w.Inst(2).Pod.TroubleReason = false, "its sidecar cannot pull the image", api.ReasonSidecarNotReady
		if ready := meta.FindStatusCondition(w.Decide().Status.Conditions, api.ConditionReady); ready.Reason != want {
			t.Errorf("established %t: Ready is %+v, want the reason %s", established, ready, want)
		}
	}
}

func TestEstablishedClusterIsDegradedAndNamesTheMissingInstance(t *testing.T) {
	w := Healthy().LosePod(3)
	for range 3 {
		d := w.Decide()
		if d.Status.Phase != api.PhaseDegraded || !strings.Contains(d.Status.PhaseReason, "c1-3") || d.Status.EstablishedAt == nil {
			t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
		}
		w.Apply(d)
	}
}

func TestBlockedFailoverOutranksOtherProblems(t *testing.T) {
	w := FailedPrimary().Holds(2, "1:1-99, 2:1", "").Holds(3, "1:1-99, 3:1", "")
	w.Inst(2).Pod.Trouble, w.Inst(2).Pod.TroubleReason = "no image", api.ReasonImagePull
	w.Instances[0].Pod = nil
	d := w.Decide()
	if d.Status.Phase != api.PhaseBlocked || Condition(d, api.ConditionFailoverBlocked).Reason != api.ReasonNoSafeCandidate || Condition(d, api.ConditionReady).Reason != api.ReasonNoSafeCandidate {
		t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
	}
	if !slices.Contains(Actions(d), "create Pod c1-1") {
		t.Errorf("actions %q", Actions(d))
	}
}

// A crash-looping server changes its report constantly. The status is written only when there is news, because each
// write loads the API server and every watcher.
func TestCrashLoopIsWrittenOnceAndNotInEveryPass(t *testing.T) {
	w := Healthy()
	var writes []string
	for n := range 40 {
		i := w.Inst(3)
		i.Pod.Ready = false
		i.Report.MySQL = nil
		i.Report.Server = protocol.Server{State: protocol.ServerDown, Since: w.Now, Restarts: n + 1, FailedStarts: n + 1, LastExit: "exit status 1", LastError: "Found 4 prepared transactions"}
		if n%2 == 1 {
			i.Report.Server.State = protocol.ServerStarting
		}
		d := w.Decide()
		for _, c := range explain.Explain(w.Snapshot).Decision.Writes {
			writes = append(writes, c.Field)
		}
		if d.Status.PrimaryFailingSince != nil || d.Code != "PrimaryHealthy" || len(d.Actions) > 1 {
			t.Fatalf("pass %d: rule %s, %q", n, d.Rule, Actions(d))
		}
		if n == 1 {
			writes = nil // the problem has been reported
		}
		w.Apply(d)
		w.Now = w.Now.Add(2 * time.Second)
	}
	if len(writes) > 0 {
		t.Errorf("written in 38 passes in which nothing was new: %q", writes)
	}
	Want(t, w.Decide(), HasPhase(api.PhaseDegraded, api.ReasonServerDoesNotStart, "Found 4 prepared transactions"))
}

func TestOnlyAddedInstancesCountAsProgress(t *testing.T) {
	w := Healthy()
	w.Cluster.Spec.Instances = 4
	w.Apply(w.Decide())
	d := w.Decide()
	c := meta.FindStatusCondition(d.Status.Conditions, api.ConditionProgressing)
	if d.Status.Phase != api.PhaseProvisioning || c.Status != metav1.ConditionTrue || c.Reason != api.ReasonProvisioning {
		t.Errorf("a Cluster that grows: phase %s, condition %+v", d.Status.Phase, c)
	}
	w.Cluster.Status.EstablishedAt = nil
	if d := w.Decide(); d.Status.Phase != api.PhaseProvisioning {
		t.Errorf("one that was never complete: phase %s", d.Status.Phase)
	}
	w = Healthy().LosePod(3)
	if d := w.Decide(); !meta.IsStatusConditionFalse(d.Status.Conditions, api.ConditionProgressing) {
		t.Error("a lost instance counts as being created")
	}
}

func TestVolumesThatAreTooSmallAreNamed(t *testing.T) {
	w := Healthy()
	w.Inst(2).Volumes[0].Small = "requests 1Gi but spec.storage.size is 2Gi"
	d := w.Decide()
	c := meta.FindStatusCondition(d.Status.Conditions, api.ConditionUpToDate)
	if c.Status != metav1.ConditionFalse || c.Reason != api.ReasonConfigurationNotApplied || !strings.Contains(c.Message, "not expanded yet: c1-2 requests 1Gi but spec.storage.size is 2Gi") {
		t.Errorf("condition %+v", c)
	}
	if d.Status.Phase != api.PhaseReady {
		t.Errorf("phase %s", d.Status.Phase)
	}
}

// A server that ran out of disk space retries once a minute. Until then its volumes look fine, but its clients' commits
// stall.
func TestStalledCommitsAreReportedDespiteFreeSpace(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*World)
		shown  bool
	}{
		{"a heartbeat write waits", func(*World) {}, true},
		{"for a moment", func(w *World) { w.Inst(1).Report.Heartbeat.WaitingMillis = 4999 }, false},
		{"for an acker to connect", func(w *World) { w.Inst(1).Report.Heartbeat.Unacknowledged = true }, false},
		{"for an acknowledgement", func(w *World) { w.Inst(1).Report.MySQL.SemiSync.Waiting = 1 }, false},
		{"on a replica that was the primary", func(w *World) {
			w.Inst(2).Report.Heartbeat, w.Inst(1).Report.Heartbeat = w.Inst(1).Report.Heartbeat, nil
		}, false},
	} {
		w := Healthy()
		w.Inst(1).Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 6000}
		tc.change(w)
		d := w.Decide()
		if c := Condition(d, api.ConditionDegraded); (c.Reason == api.ReasonCommitsWait && c.Status == metav1.ConditionTrue) != tc.shown {
			t.Errorf("%s: Degraded is %s, %s: %s", tc.name, c.Status, c.Reason, c.Message)
		}
		if d.Status.PrimaryFailingSince != nil || d.Status.CurrentPrimary != "c1-1" {
			t.Errorf("%s: that is no failure: %+v", tc.name, d.Status.PrimaryFailingSince)
		}
	}
}
