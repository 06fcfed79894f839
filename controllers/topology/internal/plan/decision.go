package plan

import (
	"fmt"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Decision is what one pass came to.
type Decision struct {
	// Rule is the name of the rule about the primary that spoke.
	Rule string
	// Code is the stable code of that rule.
	Code string
	// Refresh asks for a Snapshot whose reports were all read anew; nothing else of the decision counts.
	Refresh bool
	// First are actions that rest on the status as it is stored, and are not to wait until it is written anew.
	First []Action
	// FirstOnly reports whether nothing else of the decision is carried out: another is made from what these change.
	FirstOnly bool
	// Status is what the status becomes. It is written before any other action, and only if it differs.
	Status api.ClusterStatus
	// Actions are carried out in order. One that fails ends those of its instance; and after a label that could
	// not be changed no primary's label is given.
	Actions []Action
	// Events tell of what the status now says.
	Events []Event
	// Logs are lines of the log whose message is a contract.
	Logs []Log
	// Promoted is the promotion that this decision closes the books on; nil when it closes none.
	Promoted *Promotion
	// Risk is what the failover that this decision starts may lose; zero when it starts none.
	Risk Risk
	// Brake is how long failoverPolicy.minTimeBetweenFailovers would now hold a failover back.
	Brake time.Duration
	// Recheck is when to look again although nothing happened; zero for never.
	Recheck time.Duration
}

// Risk is the possible data loss that the verdict of an election reports.
type Risk struct {
	// UnreadAckers is set when an acknowledged commit may exist only on instances that do not answer.
	UnreadAckers bool
	// Unacknowledged is set when the primary's last commits did not wait for an instance's acknowledgement.
	Unacknowledged bool
}

// Soon is how long to wait before looking again when what was read turned out to be stale.
const Soon = 100 * time.Millisecond

// ActionKind names a thing that the operator does.
type ActionKind string

// The kinds of action.
const (
	CreateVolumes ActionKind = "create volumes"
	CreatePod     ActionKind = "create Pod"
	DeletePod     ActionKind = "delete Pod"
	LabelPod      ActionKind = "label Pod"
	// FreeLease gives the primary lease back for a holder that has ended.
	FreeLease ActionKind = "free lease"
	// RecordFailover rests on the status as it is stored, and is done also when it cannot be written anew.
	RecordFailover ActionKind = "record failover"
	// DeleteVolume deletes a volume claim, with what is in it: only one that status.reinit names.
	DeleteVolume ActionKind = "delete volume claim"
	// DeleteUnbound deletes a volume claim that never had a volume, and so holds nothing: only one of which the API server says
	// so in that moment.
	DeleteUnbound ActionKind = "delete unbound volume claim"
	// RewriteReinit takes names out of the annotation by which a person asked for instances to be made anew, if it is
	// still the one that was read.
	RewriteReinit ActionKind = "rewrite reinit"
	// ClearAcceptLoss removes the annotation by which a person accepted a loss, if it is still the one that was read.
	ClearAcceptLoss ActionKind = "clear accept-loss"
)

// Action is one thing to do. It may be repeated.
type Action struct {
	Kind     ActionKind
	Instance string
	// PodUID is the Pod that DeletePod, LabelPod and FreeLease mean: any other of the same name is left alone.
	PodUID string
	// Boot is the manager that FreeLease means: a lease that another has taken is left alone.
	Boot string
	// Grace is how long DeletePod leaves the Pod at most; zero is as long as the Pod's own specification says.
	Grace time.Duration
	// Volume and VolumeUID are the claim that DeleteVolume and DeleteUnbound mean: any other of the same name is left alone.
	Volume, VolumeUID string
	// Role and Routable are what LabelPod sets, in a Generation of the primary; an empty role removes the label. Seen is the
	// generation in which the Pod's labels were last written, as it was read: they are left alone if that has changed.
	Role             string
	Routable         bool
	Generation, Seen int64
	// Record is what RecordFailover writes into the Cluster's annotations; nil removes it.
	Record *FailoverRecord
	// Value is what ClearAcceptLoss removes, or RewriteReinit replaces by Next; by nothing when that is empty.
	Value, Next string
	// Why is for people.
	Why string
	// Done is told when it is done; nil for nothing.
	Done *Event
}

// Promotion is a change of primary that was completed.
type Promotion struct {
	Cause api.TransitionCause
	// Took is how long it took: from when the former one was first seen to have failed, or for a planned change from its
	// transition, to the claim of the role as the operator saw it.
	Took time.Duration
}

// Log is a line of the log.
type Log struct {
	Message string
	// Fields are names and values in turn.
	Fields []any
}

// Event is something that happened, for people.
type Event struct {
	Warning bool
	Reason  string
	Message string
}

// FailoverRecord is the memory of the last automatic promotion. It is kept twice, in the status and in annotations
// of the Cluster, because the two are written by different ways, and may fail one without the other.
type FailoverRecord struct {
	// At has the precision of a second, in which both copies are written.
	At         time.Time
	Target     string
	Generation int64
}

// Annotations are the record as the Cluster carries it; every value is nil when there is none.
func (r *FailoverRecord) Annotations() map[string]*string {
	all := map[string]*string{api.AnnotationLastFailover: nil, api.AnnotationLastFailoverTarget: nil, api.AnnotationLastFailoverGeneration: nil}
	if r != nil {
		all[api.AnnotationLastFailover] = new(r.At.UTC().Format(time.RFC3339))
		all[api.AnnotationLastFailoverTarget] = &r.Target
		all[api.AnnotationLastFailoverGeneration] = new(strconv.FormatInt(r.Generation, 10))
	}
	return all
}

// String is what is done and why, in a sentence.
func (a Action) String() string {
	text := string(a.Kind)
	switch a.Kind {
	case LabelPod:
		text += fmt.Sprintf(" %s: role %s, routable %t", a.Instance, orNone(a.Role), a.Routable)
	case DeleteVolume, DeleteUnbound:
		text += " " + a.Volume
	case RecordFailover, ClearAcceptLoss, RewriteReinit:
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

// PollInterval is how soon to check again for what no event announces, such as a replica that has caught up.
const PollInterval = 5 * time.Second
