package core

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/instance/protocol"
)

// failures returns the messages of the ProvisioningFailed warnings.
func failures(d Decision) []string {
	var all []string
	for _, e := range d.Events {
		if e.Reason == api.EventProvisioningFailed && e.Warning {
			all = append(all, e.Message)
		}
	}
	return all
}

// initializing is a Cluster whose first instance is being initialized. Its Pod runs, and its manager is reachable.
func initializing() *world {
	w := bootstrapping()
	i := Instance{Name: "c1-1", Ordinal: 1, CertificateReady: true, Volumes: []Volume{{Name: "c1-1"}}, Pod: &Pod{UID: "pod-1", Running: true}}
	i.Report = &protocol.Report{Instance: "c1-1", PodUID: "pod-1", Provision: &protocol.Provision{Step: "initialising"}}
	w.Instances = []Instance{i}
	w.settled()
	return w
}

func TestStartupProblemIsReportedOnceWithItsCause(t *testing.T) {
	for name, tc := range map[string]struct {
		damage func(*Instance)
		parts  []string
	}{
		"image": {func(i *Instance) {
			i.Pod, i.Report = &Pod{Trouble: "the image mysql:0 cannot be pulled: correct spec.imageName", TroubleReason: api.ReasonImagePull}, nil
		}, []string{"c1-1: the image mysql:0", "correct spec.imageName"}},
		"storage class": {func(i *Instance) { i.Volumes[0].Trouble = "the storage class fast does not exist" }, []string{"c1-1: PVC c1-1: the storage class fast"}},
		"parameter": {func(i *Instance) {
			i.Report.Provision.LastError = "initialising the server: exit code 1: MY-000067 unknown variable 'nonsense=1'."
		}, []string{"nonsense=1'; correct spec.mysql.parameters"}},
		"parameter of a server that has its data": {func(i *Instance) {
			i.Report.Provision, i.Report.Server = nil, protocol.Server{State: protocol.ServerDown, FailedStarts: 1, LastError: "MY-000067 unknown variable 'nonsense=1'."}
		}, []string{"does not start", "correct spec.mysql.parameters"}},
		"server that exits without an error message": {func(i *Instance) {
			i.Report.Provision, i.Report.Server = nil, protocol.Server{State: protocol.ServerStarting, FailedStarts: 1, LastExit: "signal 11 (segmentation fault)"}
		}, []string{"c1-1: the server does not start: signal 11 (segmentation fault); see kubectl logs c1-1"}},
		"server that the kernel kills": {func(i *Instance) {
			i.Report.Provision.LastError = "initialising the server: signal 9 (killed): its log has no error"
		}, []string{"signal 9 (killed)", "raise spec.resources.limits.memory"}},
		"server without a process": {func(i *Instance) {
			i.Report.Provision, i.Report.Server = nil, protocol.Server{State: protocol.ServerDown, FailedStarts: 1, LastExit: protocol.NotStarted + "no such file"}
		}, []string{"c1-1: the server does not start: no such file; see kubectl"}},
		"server that does not stay up": {func(i *Instance) {
			i.Report.Provision, i.Report.Server = nil, protocol.Server{State: protocol.ServerStarting, EndsInARow: 3, LastError: "MY-013183 Assertion failure: page0page.cc"}
		}, []string{"c1-1: the server is crash-looping: MY-013183 Assertion failure: page0page.cc; see kubectl"}},
		"what only the log explains": {func(i *Instance) { i.Report.Provision.LastError = "denied" }, []string{"c1-1: initialising failed: denied; see kubectl logs c1-1"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := initializing()
			tc.damage(w.i(1))
			d := Decide(w.Snapshot)
			got := failures(d)
			if len(got) != 1 {
				t.Fatalf("events %q", got)
			}
			for _, word := range tc.parts {
				if !strings.Contains(got[0], word) || !strings.Contains(d.Status.PhaseReason, word) {
					t.Errorf("event %q, phase %q: neither may lack %q", got[0], d.Status.PhaseReason, word)
				}
			}
			// The next attempt fails the same way: the message does not change, and no event is repeated.
			w.then(d)
			if pr := w.i(1).Report; pr != nil && pr.Provision != nil {
				pr.Provision.Attempts++
			}
			next := Decide(w.Snapshot)
			if again := failures(next); len(again) > 0 || next.Status.PhaseReason != d.Status.PhaseReason {
				t.Errorf("events %q, phase %q after %q", again, next.Status.PhaseReason, d.Status.PhaseReason)
			}
		})
	}
}

// This includes a server that is only restarting, after a kill or after being fenced.
func TestRunningOrRestartingServerIsNotReportedAsFailingToStart(t *testing.T) {
	for name, server := range map[string]protocol.Server{
		"runs and does not answer": {State: protocol.ServerRunning, FailedStarts: 1, EndsInARow: 4},
		"is being stopped":         {State: protocol.ServerStopping, FailedStarts: 1, EndsInARow: 4},
		"is fenced":                {State: protocol.ServerFenced, EndsInARow: 4},
		"was killed":               {State: protocol.ServerDown, Restarts: 7, EndsInARow: 2, LastExit: "signal 9 (killed)"},
		"starts again":             {State: protocol.ServerStarting, Restarts: 7, EndsInARow: 1, LastExit: "exit code 0"},
	} {
		w := initializing()
		i := w.i(1)
		i.Report.Provision, i.Report.MySQL, i.Report.Server = nil, nil, server
		i.Report.Server.LastError = "MY-013129 something of the last run"
		if d := Decide(w.Snapshot); len(failures(d)) > 0 || strings.Contains(d.Status.PhaseReason, "something of the last run") {
			t.Errorf("%s: events %q, phase %q", name, failures(d), d.Status.PhaseReason)
		}
	}
}

// The manager keeps running in any image, and when its server has too little memory or cannot write to its volume.
func TestFailingPodIsRecreatedOnceItsSpecIsCorrected(t *testing.T) {
	for _, tc := range []struct {
		name    string
		report  protocol.Report
		deletes bool
	}{
		{"there is no server in the image", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepInitialising, Attempts: 1, LastError: "no mysqld"}}, true},
		{"the volume cannot be written to", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepLocking, Attempts: 1, LastError: "permission denied"}}, true},
		{"a former manager still has the volume", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepLocking, LastError: "another manager holds the volume"}}, false},
		{"its first attempt is running", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepInitialising}}, false},
		{"its second clone is running", protocol.Report{Provision: &protocol.Provision{Step: protocol.StepCloning, Attempts: 1, Percent: 40, LastError: "the primary has changed"}}, false},
		{"the server never starts", protocol.Report{Server: protocol.Server{State: protocol.ServerDown, FailedStarts: health.CrashLoop}}, true},
		{"the server was killed while it recovered", protocol.Report{Server: protocol.Server{State: protocol.ServerStarting, FailedStarts: 1}}, false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := initializing()
			w.i(1).Report = &tc.report
			does(t, Decide(w.Snapshot))
			w.i(1).Pod.Outdated = true
			if d := Decide(w.Snapshot); tc.deletes {
				does(t, d, "delete Pod c1-1")
			} else {
				does(t, d)
			}
		})
	}
}

func TestNewProblemOfTheSameInstanceIsReported(t *testing.T) {
	w := initializing()
	w.i(1).Volumes[0].Trouble = "no class"
	w.then(Decide(w.Snapshot))
	w.i(1).Volumes[0].Trouble, w.i(1).Pod.Trouble, w.i(1).Pod.TroubleReason = "", "no image", api.ReasonImagePull
	d := Decide(w.Snapshot)
	if got := failures(d); len(got) != 1 || got[0] != "c1-1: no image" {
		t.Errorf("events %q", got)
	}
	if got := failures(Decide(w.then(d).Snapshot)); len(got) != 0 {
		t.Errorf("repeated events: %q", got)
	}
}

func TestProblemsOfSeveralInstancesAreEachReportedOnce(t *testing.T) {
	w := sound()
	for n := range 2 {
		w.i(n+2).Pod.Ready, w.i(n+2).Pod.Trouble, w.i(n+2).Pod.TroubleReason = false, "no image", api.ReasonImagePull
	}
	w.i(3).Pod.TroubleReason = api.ReasonPodUnschedulable
	d := Decide(w.Snapshot)
	if got := failures(d); len(got) != 2 {
		t.Errorf("events %q", got)
	}
	if got := failures(Decide(w.then(d).Snapshot)); len(got) != 0 {
		t.Errorf("repeated events: %q", got)
	}
}

func TestOnlyAddedInstancesCountAsProgress(t *testing.T) {
	w := sound()
	w.Cluster.Spec.Instances = 4
	w.then(Decide(w.Snapshot))
	d := Decide(w.Snapshot)
	c := meta.FindStatusCondition(d.Status.Conditions, api.ConditionProgressing)
	if d.Status.Phase != api.PhaseProvisioning || c.Status != metav1.ConditionTrue || c.Reason != api.ReasonProvisioning {
		t.Errorf("a Cluster that grows: phase %s, condition %+v", d.Status.Phase, c)
	}
	w.Cluster.Status.EstablishedAt = nil
	if d := Decide(w.Snapshot); d.Status.Phase != api.PhaseProvisioning {
		t.Errorf("one that was never complete: phase %s", d.Status.Phase)
	}
	w = sound().lose(3)
	if d := Decide(w.Snapshot); !meta.IsStatusConditionFalse(d.Status.Conditions, api.ConditionProgressing) {
		t.Error("a lost instance counts as being created")
	}
}

func TestVolumesThatAreTooSmallAreNamed(t *testing.T) {
	w := sound()
	w.i(2).Volumes[0].Small = "requests 1Gi but spec.storage.size is 2Gi"
	d := Decide(w.Snapshot)
	c := meta.FindStatusCondition(d.Status.Conditions, api.ConditionUpToDate)
	if c.Status != metav1.ConditionFalse || c.Reason != api.ReasonConfigurationNotApplied || !strings.Contains(c.Message, "not expanded yet: c1-2 requests 1Gi but spec.storage.size is 2Gi") {
		t.Errorf("condition %+v", c)
	}
	if d.Status.Phase != api.PhaseReady {
		t.Errorf("phase %s", d.Status.Phase)
	}
}

// Each status write loads the API server, and causes a pass in every watcher.
func TestRepeatedExitsDoNotEachWriteTheStatus(t *testing.T) {
	w := sound()
	written, reported := 0, 0
	for n := range 20 {
		r := w.i(3).Report
		r.MySQL, r.Server = nil, protocol.Server{State: protocol.ServerDown, Since: w.Now, Restarts: n, FailedStarts: n, LastExit: "exit code 1"}
		if n%2 == 1 {
			r.Server.State = protocol.ServerStarting
		}
		w.i(3).Pod.Ready = false
		d := Decide(w.Snapshot)
		if !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) {
			written++
		}
		reported += len(events(d))
		w.then(d)
		w.Now = w.Now.Add(time.Second)
	}
	if written == 0 || written > 2 || reported > 1 {
		t.Errorf("written %d times, %d events", written, reported)
	}
}
