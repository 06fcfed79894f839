package rollout

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/rehearsal"
)

// Input is everything that Decide reads.
type Input struct {
	Now time.Time
	// Cluster has its defaults filled in.
	Cluster   *api.Cluster
	Instances []Instance
	// SpecProblem is why the spec is invalid; empty if it is valid.
	SpecProblem string
	// PodRefused is why the API server rejects an instance's Pod with the present spec; see Decision.DryRun.
	PodRefused string
	// Obstacle is why such a Pod would not run although it is accepted; nil if nothing is known.
	Obstacle *Obstacle
	// ResizeRefused is why the API server rejects Decision.Resize.
	ResizeRefused string
	// Trial is the trial of the present spec's image and containers; nil if there is none yet.
	Trial *Trial
	// Rehearsal is that of the present spec; it is empty if there is none.
	Rehearsal rehearsal.State
	// Unreadable are the tables that the primary could not open before the change of series.
	Unreadable protocol.TableCheck
	// Backups are needed only while a rollout is open.
	Backups []api.Backup
}

// Obstacle has a condition reason, and a message with the cause and the remedy.
type Obstacle struct{ Reason, Message string }

// Instance is an instance as the topology sees it, with more facts about its Pod.
type Instance struct {
	snapshot.Instance
	// Revision is the Pod's annotation, and Image the server image that it was created with.
	Revision, Image string
	// Restarts counts the restarts of the server's container.
	Restarts  int32
	CreatedAt time.Time
	// Size is nil if it is unknown, in which case the Pod is never resized.
	Size *PodSize
}

// Trial is the state of the trial Pod. All fields are empty while it is starting or running.
type Trial struct {
	// Version is the server's version text, once the trial has passed.
	Version string
	// Reason and Problem are why it has not passed. Failed is set if waiting will not help.
	Reason, Problem string
	Failed          bool
}

// Decision is what to record and what to do. Status is committed first, conditional on the Cluster that was read.
type Decision struct {
	// Status is the new status.rollout.
	Status   *api.RolloutStatus
	Annotate []Annotation
	Resize   *Resize
	// Trial is set while a trial Pod should exist.
	Trial bool
	// Rehearse is set while the rollout depends on Input.Rehearsal. StartsStep is set if an instance gets the target with
	// this decision. With both, decide again without the rehearsal if the definitions have changed since it ran.
	Rehearse, StartsStep bool
	// DryRun is set if the decision assumes that the instances in Replaced, in that order, can get Pods with the present
	// spec. If they cannot, decide again with Input.PodRefused or Input.Obstacle.
	DryRun   bool
	Replaced []string
	// Events are emitted if Status was written.
	Events []Event
	// Recheck is when to decide again although nothing has changed; zero for never.
	Recheck time.Duration
}

// Annotation changes the revision of a Pod that keeps running.
type Annotation struct {
	Instance, PodUID string
	// From is the annotation's present value; empty if there is none.
	From, To string
}

// Resize changes the CPU and memory of a Pod that keeps running.
type Resize struct {
	Instance, PodUID string
	Size             corev1.ResourceRequirements
	// Try is set if the decision assumes that the API server accepts the change. If it does not, decide again with
	// Input.ResizeRefused. Apply is set once the change is to be made.
	Try, Apply bool
}

// Event is a Kubernetes event about the Cluster.
type Event struct {
	Warning         bool
	Reason, Message string
}
