package ruletest

import (
	"errors"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

// Standby is a healthy replica cluster. Its writable source, east, is server 4, and has executed 1:1-100 too.
func Standby() *World {
	w := Healthy().WantReplica(true).ReadOnlyPrimary(1)
	w.Cluster.Status.Replica = &api.ReplicaStatus{State: api.ReplicaFollowing, Source: "east", Since: new(metav1.NewMicroTime(Now.Add(-time.Hour)))}
	w.Settle()
	return w
}

// Promoting is a Standby whose promotion is recorded, and has not been acted on.
func Promoting() *World {
	w := Standby().WantReplica(false)
	w.Settle()
	w.NewAttempt = "attempt-next"
	return w
}

// Demoting is a writable Cluster whose demotion is recorded, and has not been acted on.
func Demoting() *World {
	w := Healthy().WantReplica(true)
	w.Fresh = true
	w.Settle()
	w.Fresh, w.NewAttempt = false, "attempt-next"
	return w
}

// WantReplica sets spec.replica.
func (w *World) WantReplica(enabled bool) *World {
	w.Cluster.Spec.Replica = &api.ReplicaConfiguration{Source: "east", Enabled: &enabled}
	w.Cluster.Spec.ExternalClusters = []api.ExternalCluster{{Name: "east", ConnectionParameters: &api.ConnectionParameters{Host: "east.example", User: "replicator"}}}
	return w
}

// ReadOnlyPrimary makes an instance serve as the primary of a replica cluster, caught up with a writable source.
func (w *World) ReadOnlyPrimary(n int) *World {
	r := w.Inst(n).Report
	r.Role = protocol.Role{Name: api.RolePrimary, Generation: w.Cluster.Status.CurrentPrimaryGeneration, ReadOnlyPrimary: true}
	r.MySQL.ReadOnly, r.MySQL.SuperReadOnly, r.MySQL.Replication = true, true, nil
	r.Following = &protocol.Following{Streaming: true, LagMillis: new(int64(0)), Source: &protocol.SourceState{ServerUUID: UUIDs[3], Executed: r.MySQL.Executed}}
	return w
}

// Following is what c1-1 reports of its source.
func (w *World) Following() *protocol.Following { return w.Inst(1).Report.Following }

// SourceProblem makes c1-1 report a problem with its source.
func (w *World) SourceProblem(reason protocol.SourceReason, message string) *World {
	w.Following().Problems = append(w.Following().Problems, protocol.SourceProblem{Reason: reason, Message: message})
	return w
}

// Complete makes c1-1 complete the promotion or demotion in progress.
func (w *World) Complete() *World {
	if w.Following() == nil {
		w.ReadOnlyPrimary(1).Inst(1).Report.Following = &protocol.Following{}
	}
	w.Following().Streaming, w.Following().Completed = false, w.Cluster.Status.Replica.Attempt
	return w
}

// HasReplicaState checks status.replica.state; empty for no status.replica.
func HasReplicaState(state api.ReplicaState) Check {
	return func(d plan.Decision) error {
		var got api.ReplicaState
		if d.Status.Replica != nil {
			got = d.Status.Replica.State
		}
		return equal("replica state", got, state)
	}
}

// HasReplicaReason checks the reason of the condition ReplicaReady, and parts of its message. Only Following is True,
// and an empty reason means no condition.
func HasReplicaReason(reason string, parts ...string) Check {
	return func(d plan.Decision) error {
		c := Condition(d, api.ConditionReplicaReady)
		return errors.Join(
			equal("reason of ReplicaReady", c.Reason, reason),
			equal("ReplicaReady", c.Status == metav1.ConditionTrue, reason == api.ReasonFollowing),
			Mentions(c.Message, parts...),
		)
	}
}
