package routing_test

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	. "cnmsql.co/operator/controllers/topology/ruletest"
	"cnmsql.co/operator/internal/protocol"
)

func TestUnreachablePrimaryKeepsItsLabelUntilItHasFailed(t *testing.T) {
	w := Healthy().Unreachable(1)
	WantActions(t, w.Decide())
	w.Inst(1).Pod.Ready = false
	WantActions(t, w.Decide(), `label Pod c1-1 "" false`)
}

func TestFencedReplicaLeavesEveryServiceAtOnce(t *testing.T) {
	w := Healthy().Fence(2)
	d := w.Decide()
	WantActions(t, d, `label Pod c1-2 "replica" false`)
	w.Apply(d).StopFenced(2)
	d = w.Decide()
	WantActions(t, d)
	Want(t, d, HasPhase(api.PhaseDegraded, api.ReasonFenced, "c1-2"))
	if slices.Contains(d.Status.FailedInstances, "c1-2") {
		t.Error("a fenced instance counts as failed")
	}
}

func TestPodLabels(t *testing.T) {
	for name, tc := range map[string]struct {
		change   func(*World)
		instance int
		role     string
		routable bool
	}{
		"a working replica":                  {func(*World) {}, 2, api.RoleReplica, true},
		"the writable primary":               {func(*World) {}, 1, api.RolePrimary, true},
		"the primary in a switchover":        {func(w *World) { w.StartTransition(api.TransitionSwitchover, "c1-2") }, 1, "", false},
		"a primary that is not writable":     {func(w *World) { w.Inst(1).Report.MySQL.SuperReadOnly = true }, 1, "", false},
		"writable, but of an old generation": {func(w *World) { w.Inst(1).Report.Role.Generation = 2 }, 1, "", false},
		"a replica that is writable":         {func(w *World) { m := w.Inst(2).Report.MySQL; m.ReadOnly, m.SuperReadOnly = false, false }, 2, "", false},
		"a replica whose server is down":     {func(w *World) { w.Crash(2) }, 2, api.RoleReplica, false},
		"a replica whose applier broke": {func(w *World) {
			r := w.Inst(2).Report.MySQL.Replication
			r.SQLRunning, r.SQLErrno = false, 1062
		}, 2, api.RoleReplica, false},
		"a replica whose receiver gave up": {func(w *World) {
			r := w.Inst(2).Report.MySQL.Replication
			r.IORunning, r.Connected, r.IOErrno = false, false, 13114
		}, 2, api.RoleReplica, false},
		"a replica that tries to connect": {func(w *World) {
			r := w.Inst(2).Report.MySQL.Replication
			r.Connected, r.IOErrno = false, 2003
		}, 2, api.RoleReplica, true},
		"a replica whose Pod is being stopped":     {func(w *World) { w.Inst(2).Pod.Terminating = true }, 2, api.RoleReplica, false},
		"an unreachable replica":                   {func(w *World) { w.Unreachable(2) }, 2, api.RoleReplica, true},
		"an unreachable replica that is not Ready": {func(w *World) { w.Unreachable(2).Inst(2).Pod.Ready = false }, 2, api.RoleReplica, false},
		"one that is not Ready and was not queried yet": {func(w *World) {
			w.Unreachable(2).Inst(2).Pod.Ready = false
			w.Inst(2).Asked = false
		}, 2, api.RoleReplica, true},
		"an unreachable replica that is not Ready, if Services route only to Ready Pods": {func(w *World) {
			w.Unreachable(2).Inst(2).Pod.Ready = false
			w.Cluster.Spec.Replication.MaxReadyLag = &metav1.Duration{Duration: time.Minute}
		}, 2, api.RoleReplica, true},
		"an unreachable one with the primary's label": {func(w *World) { w.Unreachable(2).Inst(2).Pod.Role = api.RolePrimary }, 2, "", false},
		"one that is being cloned":                    {func(w *World) { w.Inst(2).Report.Provision = &protocol.Provision{} }, 2, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			w := Healthy()
			tc.change(w)
			w.Apply(w.Decide())
			if pod := w.Inst(tc.instance).Pod; pod.Role != tc.role || pod.Routable != tc.routable {
				t.Errorf("role %q, routable %t; want %q, %t", pod.Role, pod.Routable, tc.role, tc.routable)
			}
		})
	}
}

// A commit without a replica to acknowledge it waits, and while it waits no replica can be cloned.
func TestFirstPrimaryIsNotRoutedUntilItHasAnAcker(t *testing.T) {
	w := Healthy()
	w.Cluster.Status.EstablishedAt = nil
	w.Cluster.Spec.MinSyncReplicas = 1
	w.Cluster.Spec.MySQL.SemiSync = &api.SemiSyncConfiguration{Enabled: new(true)}
	pod, semi := w.Inst(1).Pod, &w.Inst(1).Report.MySQL.SemiSync
	pod.Role, pod.Routable = "", false
	*semi = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1}
	for _, a := range w.Decide().First {
		if a.Instance == "c1-1" {
			t.Errorf("without a replica: %+v", a)
		}
	}
	semi.Clients = 1
	WantActions(t, w.Decide(), `label Pod c1-2 "replica" true`, `label Pod c1-3 "replica" true`, `label Pod c1-1 "primary" true`)
	// Once it is routed, it stays routed.
	pod.Role, pod.Routable, semi.Clients = api.RolePrimary, true, 0
	for _, a := range w.Decide().Actions {
		if a.Kind == plan.LabelPod {
			t.Errorf("after losing its replica: %+v", a)
		}
	}
}

// The Cluster may never have had all the instances of its spec.
func TestPromotedPrimaryIsRoutedEvenIfTheClusterWasNeverComplete(t *testing.T) {
	w := Healthy().SemiSync(1, api.DurabilityPreferred)
	w.Cluster.Status.EstablishedAt = nil
	w.Cluster.Status.InstanceNames, w.Instances = w.Cluster.Status.InstanceNames[:2], w.Instances[:2]
	w.Cluster.Status.PrimaryTransition = nil
	w.LosePod(1).RecordPromotion().MakeWritable()
	w.Inst(2).Report.MySQL.SemiSync = protocol.SemiSync{SourceEnabled: true, SourceActive: true, WaitFor: 1}
	d := w.Decide()
	if w.Apply(d); w.Inst(2).Pod.Role != api.RolePrimary || !w.Inst(2).Pod.Routable {
		t.Errorf("c1-2: %+v", w.Inst(2).Pod)
	}
	if d.Status.Phase != api.PhaseDegraded {
		t.Errorf("%s: %s", d.Status.Phase, d.Status.PhaseReason)
	}
}
