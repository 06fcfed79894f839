package health_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// failures returns the messages of the ProvisioningFailed warnings.
func failures(d plan.Decision) []string {
	var all []string
	for _, e := range d.Events {
		if e.Reason == api.EventProvisioningFailed && e.Warning {
			all = append(all, e.Message)
		}
	}
	return all
}

func TestStartupProblemIsReportedOnceWithItsCause(t *testing.T) {
	for name, tc := range map[string]struct {
		damage func(*snapshot.Instance)
		parts  []string
	}{
		"image": {func(i *snapshot.Instance) {
			i.Pod, i.Report = &snapshot.Pod{Trouble: "the image mysql:0 cannot be pulled: correct spec.imageName", TroubleReason: api.ReasonImagePull}, nil
		}, []string{"c1-1: the image mysql:0", "correct spec.imageName"}},
		"storage class": {func(i *snapshot.Instance) { i.Volumes[0].Trouble = "the storage class fast does not exist" }, []string{"c1-1: PVC c1-1: the storage class fast"}},
		"parameter": {func(i *snapshot.Instance) {
			i.Report.Provision.LastError = "initialising the server: exit code 1: MY-000067 unknown variable 'nonsense=1'."
		}, []string{"nonsense=1'; correct spec.mysql.parameters"}},
		"parameter of a server that has its data": {func(i *snapshot.Instance) {
			i.Report.Provision, i.Report.Server = nil, protocol.Server{State: protocol.ServerDown, FailedStarts: 1, LastError: "MY-000067 unknown variable 'nonsense=1'."}
		}, []string{"does not start", "correct spec.mysql.parameters"}},
		"server that exits without an error message": {func(i *snapshot.Instance) {
			i.Report.Provision, i.Report.Server = nil, protocol.Server{State: protocol.ServerStarting, FailedStarts: 1, LastExit: "signal 11 (segmentation fault)"}
		}, []string{"c1-1: the server does not start: signal 11 (segmentation fault); see kubectl logs c1-1"}},
		"server that the kernel kills": {func(i *snapshot.Instance) {
			i.Report.Provision.LastError = "initialising the server: signal 9 (killed): its log has no error"
		}, []string{"signal 9 (killed)", "raise spec.resources.limits.memory"}},
		"server without a process": {func(i *snapshot.Instance) {
			i.Report.Provision, i.Report.Server = nil, protocol.Server{State: protocol.ServerDown, FailedStarts: 1, LastExit: protocol.NotStarted + "no such file"}
		}, []string{"c1-1: the server does not start: no such file; see kubectl"}},
		"server that does not stay up": {func(i *snapshot.Instance) {
			i.Report.Provision, i.Report.Server = nil, protocol.Server{State: protocol.ServerStarting, EndsInARow: 3, LastError: "MY-013183 Assertion failure: page0page.cc"}
		}, []string{"c1-1: the server is crash-looping: MY-013183 Assertion failure: page0page.cc; see kubectl"}},
		"what only the log explains": {func(i *snapshot.Instance) { i.Report.Provision.LastError = "denied" }, []string{"c1-1: initialising failed: denied; see kubectl logs c1-1"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := Initializing()
			tc.damage(w.Inst(1))
			d := w.Decide()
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
			w.Apply(d)
			if pr := w.Inst(1).Report; pr != nil && pr.Provision != nil {
				pr.Provision.Attempts++
			}
			next := w.Decide()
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
		w := Initializing()
		i := w.Inst(1)
		i.Report.Provision, i.Report.MySQL, i.Report.Server = nil, nil, server
		i.Report.Server.LastError = "MY-013129 something of the last run"
		if d := w.Decide(); len(failures(d)) > 0 || strings.Contains(d.Status.PhaseReason, "something of the last run") {
			t.Errorf("%s: events %q, phase %q", name, failures(d), d.Status.PhaseReason)
		}
	}
}

func TestNewProblemOfTheSameInstanceIsReported(t *testing.T) {
	w := Initializing()
	w.Inst(1).Volumes[0].Trouble = "no class"
	w.Apply(w.Decide())
	w.Inst(1).Volumes[0].Trouble, w.Inst(1).Pod.Trouble, w.Inst(1).Pod.TroubleReason = "", "no image", api.ReasonImagePull
	d := w.Decide()
	if got := failures(d); len(got) != 1 || got[0] != "c1-1: no image" {
		t.Errorf("events %q", got)
	}
	if got := failures(w.Apply(d).Decide()); len(got) != 0 {
		t.Errorf("repeated events: %q", got)
	}
}

func TestProblemsOfSeveralInstancesAreEachReportedOnce(t *testing.T) {
	w := Healthy()
	for n := range 2 {
		w.Inst(n+2).Pod.Ready, w.Inst(n+2).Pod.Trouble, w.Inst(n+2).Pod.TroubleReason = false, "no image", api.ReasonImagePull
	}
	w.Inst(3).Pod.TroubleReason = api.ReasonPodUnschedulable
	d := w.Decide()
	if got := failures(d); len(got) != 2 {
		t.Errorf("events %q", got)
	}
	if got := failures(w.Apply(d).Decide()); len(got) != 0 {
		t.Errorf("repeated events: %q", got)
	}
}

// Each status write loads the API server, and causes a pass in every watcher.
func TestRepeatedExitsDoNotEachWriteTheStatus(t *testing.T) {
	w := Healthy()
	written, reported := 0, 0
	for n := range 20 {
		r := w.Inst(3).Report
		r.MySQL, r.Server = nil, protocol.Server{State: protocol.ServerDown, Since: w.Now, Restarts: n, FailedStarts: n, LastExit: "exit code 1"}
		if n%2 == 1 {
			r.Server.State = protocol.ServerStarting
		}
		w.Inst(3).Pod.Ready = false
		d := w.Decide()
		if !equality.Semantic.DeepEqual(d.Status, w.Cluster.Status) {
			written++
		}
		reported += len(Events(d))
		w.Apply(d)
		w.Now = w.Now.Add(time.Second)
	}
	if written == 0 || written > 2 || reported > 1 {
		t.Errorf("written %d times, %d events", written, reported)
	}
}

func TestAccountRepairGivesNoAdviceAboutTheSecret(t *testing.T) {
	i := Healthy().Inst(2)
	i.Report.Server, i.Report.Accounts = protocol.Server{State: protocol.ServerStarting, LoginRefused: true}, &protocol.Accounts{}
	if message, _ := health.Problem(i); !strings.HasSuffix(message, "is repairing the internal accounts from the Secrets") {
		t.Error(message)
	}
}

func TestInstanceProblemSetsTheDegradedReason(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*snapshot.Instance)
		reason string
	}{
		"image":  {func(i *snapshot.Instance) { i.Pod.Trouble, i.Pod.TroubleReason = "no image", api.ReasonImagePull }, api.ReasonImagePull},
		"volume": {func(i *snapshot.Instance) { i.Volumes[0].Trouble = "no class" }, api.ReasonVolumeNotBound},
		"provisioning": {func(i *snapshot.Instance) {
			i.Report.Provision = &protocol.Provision{Step: "cloning", LastError: "denied"}
		}, api.ReasonServerDoesNotStart},
		"server": {func(i *snapshot.Instance) {
			i.Report.MySQL, i.Report.Server = nil, protocol.Server{State: protocol.ServerDown, FailedStarts: 3, LastError: "corrupt"}
		}, api.ReasonServerDoesNotStart},
		"password": {func(i *snapshot.Instance) {
			i.Report.MySQL, i.Report.Server = nil, protocol.Server{State: protocol.ServerStarting, LoginRefused: true}
		}, api.ReasonServerDoesNotStart},
		"replication": {func(i *snapshot.Instance) { i.Report.MySQL.Replication.SQLErrno = 1062 }, api.ReasonReplicationBroken},
	} {
		t.Run(name, func(t *testing.T) {
			w := Healthy()
			w.Inst(3).Pod.Ready = false
			tc.change(w.Inst(3))
			d := w.Decide()
			c := meta.FindStatusCondition(d.Status.Conditions, api.ConditionDegraded)
			if d.Status.Phase != api.PhaseDegraded || c.Reason != tc.reason || c.Message == "" {
				t.Errorf("phase %s, condition %+v", d.Status.Phase, c)
			}
		})
	}
}
