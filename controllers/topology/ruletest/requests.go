package ruletest

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
)

// Prefer sets failoverPolicy.preferredPrimary.
func (w *World) Prefer(names ...string) *World {
	w.Cluster.Spec.FailoverPolicy.PreferredPrimary = names
	return w
}

// LoseAtMost sets failoverPolicy.maxTransactionsBehind.
func (w *World) LoseAtMost(n int64) *World {
	w.Cluster.Spec.FailoverPolicy.MaxTransactionsBehind = &n
	return w
}

// Cooldown sets failoverPolicy.minTimeBetweenFailovers and, unless it is zero, primaryStabilityWindow.
func (w *World) Cooldown(least, window time.Duration) *World {
	f := w.Cluster.Spec.FailoverPolicy
	f.MinTimeBetweenFailovers, f.PrimaryStabilityWindow = &metav1.Duration{Duration: least}, nil
	if window > 0 {
		f.PrimaryStabilityWindow = &metav1.Duration{Duration: window}
	}
	return w
}

// MaxReadyLag sets replication.maxReadyLag.
func (w *World) MaxReadyLag(d time.Duration) *World {
	w.Cluster.Spec.Replication.MaxReadyLag = &metav1.Duration{Duration: d}
	return w
}

// NewSeries changes the image to a series that cannot be cloned from the primary.
func (w *World) NewSeries() *World {
	w.Cluster.Spec.ImageName, w.Cluster.Status.ServerVersion = "mysql:9.7", "8.4.3"
	w.Inst(1).Report.Server.Version = "8.4.3"
	return w
}

// AcceptLoss requests the promotion of an instance despite this loss.
func (w *World) AcceptLoss(instance, loss string) *World {
	return w.Annotate(api.AnnotationAcceptLoss, instance+"="+GTIDs(loss).String())
}

// Fence lists instances as fenced, as the fencing reconciler does.
func (w *World) Fence(ordinals ...int32) *World {
	for _, n := range ordinals {
		w.Cluster.Status.FencedInstances = append(w.Cluster.Status.FencedInstances, w.Cluster.InstanceName(n))
	}
	return w
}

// StopFenced stops the server of a fenced instance, as its manager does. A primary has released its lease by then.
func (w *World) StopFenced(n int) *World {
	i := w.Inst(n)
	i.Report.Server, i.Report.MySQL = protocol.Server{State: protocol.ServerFenced}, nil
	i.Pod.Ready, i.Report.Lease.Held = false, false
	if w.Lease.HeldBy(i.Name) {
		handoff := GTIDs("1:1-100")
		w.Lease = snapshot.Lease{Known: true, Handoff: &handoff}
	}
	w.DisconnectReplicas(i.Name)
	return w
}

// RestartOrder is a value of the restart annotation.
const RestartOrder = "2026-01-01T00:00:00Z"

// RecreatePod replaces an instance's Pod by a new one that is Ready.
func (w *World) RecreatePod(n int) *World {
	i := w.Inst(n)
	uid := i.Pod.UID + "-again"
	i.Pod = &snapshot.Pod{UID: uid, Ready: true, Running: true, Role: api.RoleReplica, Routable: true, RestartOrder: w.Cluster.Annotations[api.AnnotationRestart]}
	i.Report.PodUID = uid
	return w
}

// Resume makes the servers of these instances run again after a hibernation.
func (w *World) Resume(ordinals ...int) *World {
	for _, n := range ordinals {
		w.Inst(n).Report = SwitchedOver().Inst(n).Report
	}
	return w
}

// OwnPVCs gives every instance a PVC that belongs to this Cluster and has a UID.
func (w *World) OwnPVCs() *World {
	for n := range w.Instances {
		i := &w.Instances[n]
		i.Volumes = []snapshot.Volume{{Name: i.Name, UID: "claim-" + i.Name, Ours: true}}
	}
	return w
}

// Reinit requests that instances be re-cloned.
func (w *World) Reinit(names string) *World { return w.Annotate(api.AnnotationReinit, names) }

// ReinitRequest returns the value of the reinit annotation.
func (w *World) ReinitRequest() string { return w.Cluster.Annotations[api.AnnotationReinit] }

// Discarding is the status.reinit of an instance whose data is being discarded.
func Discarding(name string) []api.ReinitStatus {
	return []api.ReinitStatus{{Instance: name, PodUID: "pod-" + name[len(name)-1:], Claims: []api.DiscardedClaim{{Name: name, UID: "claim-" + name}}}}
}

// FinishDeletions removes an instance's terminating Pod and then its terminating PVCs, which Kubernetes keeps until the
// Pod is gone.
func (w *World) FinishDeletions(n int) *World {
	i := w.Inst(n)
	if i.Pod != nil && i.Pod.Terminating {
		w.LosePod(n)
	}
	if i.Pod != nil {
		return w
	}
	for _, v := range i.Volumes {
		if v.Terminating {
			i.MissingVolumes = append(i.MissingVolumes, v.Name)
		}
	}
	i.Volumes = slices.DeleteFunc(i.Volumes, func(v snapshot.Volume) bool { return v.Terminating })
	return w
}

// FailCondition sets a condition to False, as another reconciler would.
func (w *World) FailCondition(kind, reason, message string) *World {
	meta.SetStatusCondition(&w.Cluster.Status.Conditions, metav1.Condition{Type: kind, Status: metav1.ConditionFalse, Reason: reason, Message: message})
	return w
}

// NotRecovered sets the Recovered condition to False.
func (w *World) NotRecovered(reason, message string) *World {
	meta.SetStatusCondition(&w.Cluster.Status.Conditions, metav1.Condition{
		Type: api.ConditionRecovered, Status: metav1.ConditionFalse, Reason: reason, Message: message,
	})
	return w
}

// SetBy makes these the field managers of an annotation.
func (w *World) SetBy(annotation string, managers ...string) *World {
	w.Cluster.ManagedFields = nil
	for _, name := range managers {
		w.Cluster.ManagedFields = append(w.Cluster.ManagedFields, metav1.ManagedFieldsEntry{
			Manager: name, Operation: metav1.ManagedFieldsOperationUpdate,
			FieldsV1: metav1.NewFieldsV1(`{"f:metadata":{"f:annotations":{".":{},"f:` + annotation + `":{}}}}`),
		})
	}
	return w
}
