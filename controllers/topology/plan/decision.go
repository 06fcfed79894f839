package plan

import (
	"fmt"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Decision is the result of one pass.
type Decision struct {
	// Rule is the name of the primary rule that applied.
	Rule string
	// Code is the stable code of that rule.
	Code string
	// Refresh requests a Snapshot with fresh reports. The rest of the decision is ignored.
	Refresh bool
	// First are actions that depend only on the stored status, and run before the status is written.
	First []Action
	// FirstOnly is set if nothing else of the decision is carried out. The next decision starts from the result of
	// First.
	FirstOnly bool
	// Status is what the status becomes. It is written before any other action, and only if it differs.
	Status api.ClusterStatus
	// Actions run in order. A failure skips the remaining actions of that instance. After a failed label change, the
	// primary label is not added.
	Actions []Action
	// Events announce the changes in Status.
	Events []Event
	// Logs are log lines whose messages are stable API.
	Logs []Log
	// Promoted is the promotion that this decision completes; nil for none.
	Promoted *Promotion
	// Risk is what the failover that this decision starts may lose; zero when it starts none.
	Risk Risk
	// Fallback is why a failover waits for the lease despite fencing by acknowledgements; empty if it does not.
	Fallback FallbackCause
	// Brake is the remaining failover cooldown, failoverPolicy.minTimeBetweenFailovers.
	Brake time.Duration
	// Recheck is when to reconcile again if no event arrives; zero for never.
	Recheck time.Duration
}

// Risk is the possible data loss that the verdict of an election reports.
type Risk struct {
	// UnreadAckers is set when an acknowledged commit may exist only on unreachable instances.
	UnreadAckers bool
	// Unacknowledged is set when the primary's last commits did not wait for an instance's acknowledgement.
	Unacknowledged bool
}

// Soon is how long to wait before retrying after a stale read.
const Soon = 100 * time.Millisecond

// ActionKind is the kind of an Action.
type ActionKind string

// The kinds of action.
const (
	CreateVolumes ActionKind = "create volumes"
	CreatePod     ActionKind = "create Pod"
	DeletePod     ActionKind = "delete Pod"
	LabelPod      ActionKind = "label Pod"
	// PinServices points the rw Services at the primary of a Generation by name, before its label is added.
	PinServices ActionKind = "route writes to"
	// FreeLease releases the primary lease of a holder that has exited.
	FreeLease ActionKind = "free lease"
	// RecordFailover depends only on the stored status, and runs even if the status write fails.
	RecordFailover ActionKind = "record failover"
	// DeleteVolume deletes a PVC and its data, only if status.reinit or status.storage.step lists it.
	DeleteVolume ActionKind = "delete volume claim"
	// DeleteUnbound deletes a PVC that never had a volume, only if the API server confirms that at the time.
	DeleteUnbound ActionKind = "delete unbound volume claim"
	// RewriteReinit removes names from the reinit annotation, if it is unchanged since it was read.
	RewriteReinit ActionKind = "rewrite reinit"
	// ClearAcceptLoss removes the accept-loss annotation, if it is unchanged since it was read.
	ClearAcceptLoss ActionKind = "clear accept-loss"
	// ClearGroupRecover removes the group-recover annotation, if it is unchanged since it was read.
	ClearGroupRecover ActionKind = "clear group-recover"
	// ClearForcePromotion removes the force-promotion annotation, if it is unchanged since it was read.
	ClearForcePromotion ActionKind = "clear force-promotion"
)

// Action is one idempotent change.
type Action struct {
	Kind     ActionKind
	Instance string
	// PodUID is the target of DeletePod, LabelPod and FreeLease. Another Pod of the same name is left alone.
	PodUID string
	// Boot is the manager process whose lease FreeLease releases. A lease that another has acquired is left alone.
	Boot string
	// Grace is the grace period of DeletePod; zero for the Pod's own.
	Grace time.Duration
	// Discards lets DeletePod complete the deletion of a PVC, for a re-clone.
	Discards bool
	// Reclones marks the CreatePod that follows the deletion of the instance's PVCs for a re-clone.
	Reclones bool
	// Replaces is the instance whose zone the Pod of CreatePod takes over in a move to other volumes.
	Replaces string
	// Volume and VolumeUID are the target of DeleteVolume and DeleteUnbound. Another PVC of the same name is left
	// alone.
	Volume, VolumeUID string
	// Role and Routable are the labels that LabelPod sets for the primary's Generation. An empty role removes the
	// label. Seen is the generation that the Pod's labels had when they were read. LabelPod does nothing if that has
	// changed.
	Role     string
	Routable bool
	// NeverPromote is the label for an instance in failoverPolicy.neverPromote.
	NeverPromote     bool
	Generation, Seen int64
	// Record is what RecordFailover writes into the Cluster's annotations; nil removes it.
	Record *FailoverRecord
	// Value is the annotation value to clear, or that RewriteReinit replaces with Next. An empty Next removes the
	// annotation.
	Value, Next string
	// Why is the cause, for the user.
	Why string
	// Done is emitted when the action succeeds; nil for no event.
	Done *Event
}

// Promotion is a completed change of primary.
type Promotion struct {
	Cause api.TransitionCause
	// Took runs from the first observation of the failure, or from the start of a planned transition, until the
	// operator saw the promotion recorded.
	Took time.Duration
}

// Log is a log line.
type Log struct {
	Message string
	// Fields are alternating keys and values.
	Fields []any
}

// Event is a Kubernetes event.
type Event struct {
	Warning bool
	Reason  string
	Message string
}

// FailoverRecord records the last automatic promotion. It is stored in both the status and the annotations, because
// these are separate writes and either can fail alone.
type FailoverRecord struct {
	// At is truncated to seconds, the precision of both copies.
	At         time.Time
	Target     string
	Generation int64
}

// Annotations returns the record as Cluster annotations. For a nil record, every value is nil.
func (r *FailoverRecord) Annotations() map[string]*string {
	all := map[string]*string{api.AnnotationLastFailover: nil, api.AnnotationLastFailoverTarget: nil, api.AnnotationLastFailoverGeneration: nil}
	if r != nil {
		all[api.AnnotationLastFailover] = new(r.At.UTC().Format(time.RFC3339))
		all[api.AnnotationLastFailoverTarget] = &r.Target
		all[api.AnnotationLastFailoverGeneration] = new(strconv.FormatInt(r.Generation, 10))
	}
	return all
}

// String describes the action and its cause.
func (a Action) String() string {
	text := string(a.Kind)
	switch a.Kind {
	case LabelPod:
		text += fmt.Sprintf(" %s: role %s, routable %t", a.Instance, orNone(a.Role), a.Routable)
	case DeleteVolume, DeleteUnbound:
		text += " " + a.Volume
	case RecordFailover, ClearAcceptLoss, ClearGroupRecover, ClearForcePromotion, RewriteReinit:
	default:
		text += " " + a.Instance
	}
	if a.Why != "" {
		text += " (" + a.Why + ")"
	}
	return text
}

func orNone(role string) string {
	if role == "" {
		return "none"
	}
	return role
}

// PollInterval is how often to poll for a change that triggers no event, such as a replica catching up.
const PollInterval = 5 * time.Second
