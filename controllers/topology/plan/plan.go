package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// Plan is a decision that is being built. View.Status points to Decision.Status.
type Plan struct {
	*View
	// Judge is the Cluster's replication mode.
	Judge    Judge
	Decision Decision
	// Outcome becomes the phase and the conditions.
	Outcome Outcome
	// RecordFailover updates the annotations that record the last failover. ClearAcceptLoss and ClearGroupRecover
	// remove a request annotation that was handled. They run after all other actions.
	RecordFailover, ClearAcceptLoss, ClearGroupRecover *Action
	// Note is a remark on a healthy primary. Waiting describes instances that wait to be removed, re-cloned or restarted.
	Note, Waiting string
	// RecordNow records the executed GTID sets before their interval has passed.
	RecordNow bool
	// CatchUpTracked is set once this pass has continued or started status.catchUp.
	CatchUpTracked bool
	// CaughtUp is the wait that ends with the planned switchover that this pass starts.
	CaughtUp *api.CatchUpStatus
	// Disrupted is set once an action deletes a Pod or a volume: one instance is disrupted at a time.
	Disrupted bool
	// Move is zero unless volumes are to be replaced.
	Move Move
}

// Move is the state of a move to other volumes, with a reason of the condition UpToDate.
type Move struct{ Reason, Message string }

// New returns a plan that changes nothing.
func New(s *snapshot.Snapshot) *Plan {
	p := &Plan{View: &View{Snapshot: s, Cluster: s.Cluster}}
	s.Cluster.Status.DeepCopyInto(&p.Decision.Status)
	p.Status = &p.Decision.Status
	return p
}

// Standing is the replication mode's judgment of an instance.
func (p *Plan) Standing(name string) Standing { return p.Judge.Standing(name) }

// Outcome is a primary rule's summary of the Cluster.
type Outcome struct {
	Phase           api.Phase
	Reason, Message string
	// Blocked is set while a failover is blocked.
	Blocked bool
	// Creating is set while instances are being created in a Cluster that already works.
	Creating bool
	// Keep leaves the phase and conditions unchanged, because nothing is known yet.
	Keep bool
}

// SetOutcome replaces the outcome.
func (p *Plan) SetOutcome(phase api.Phase, reason, format string, args ...any) {
	p.Outcome = Outcome{Phase: phase, Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// Block sets the outcome to a blocked failover.
func (p *Plan) Block(reason, format string, args ...any) {
	p.SetOutcome(api.PhaseBlocked, reason, format, args...)
	p.Outcome.Blocked = true
}

// Event emits a Normal event.
func (p *Plan) Event(reason, format string, args ...any) {
	p.Decision.Events = append(p.Decision.Events, Event{Reason: reason, Message: fmt.Sprintf(format, args...)})
}

// Warn emits a Warning event.
func (p *Plan) Warn(reason, format string, args ...any) {
	p.Decision.Events = append(p.Decision.Events, Event{Warning: true, Reason: reason, Message: fmt.Sprintf(format, args...)})
}

// OnDone returns the event to emit when an action succeeds.
func OnDone(reason, format string, args ...any) *Event {
	return &Event{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// Act appends an action. It drops the deletion of a Pod that has KeptClaims, whichever rule wants it. That is safe in a
// failover, which relies on the lease or the group, never on a deletion.
func (p *Plan) Act(a Action) {
	if a.Kind == DeletePod {
		if len(p.KeptClaims(a.Instance)) > 0 {
			p.suggestFencing(a.Instance)
			return
		}
		a.Discards = p.Discarding(a.Instance)
	}
	p.Decision.Actions = append(p.Decision.Actions, a)
	p.Disrupted = p.Disrupted || a.Kind == DeletePod || a.Kind == DeleteVolume
}

// Recheck requests another pass after d at the latest.
func (p *Plan) Recheck(d time.Duration) {
	d = max(d, 50*time.Millisecond)
	if p.Decision.Recheck == 0 || d < p.Decision.Recheck {
		p.Decision.Recheck = d
	}
}

// WithCause appends a cause, which may be empty, to a message.
func WithCause(what, detail string) string {
	if detail == "" {
		return what
	}
	return what + ": " + detail
}

// AddNote appends to the phase reason.
func (p *Plan) AddNote(text string) { p.Outcome.Message = Join(p.Outcome.Message, text) }

// AddWait records a wait that does not concern the primary role.
func (p *Plan) AddWait(text string) { p.Waiting = Join(p.Waiting, text) }

// Join joins two sentences, either of which may be empty.
func Join(a, b string) string { return strings.Trim(a+"; "+b, "; ") }

// SetCondition sets a condition of the status.
func (p *Plan) SetCondition(kind string, is bool, reason, message string) {
	status := metav1.ConditionFalse
	if is {
		status = metav1.ConditionTrue
	}
	meta.SetStatusCondition(&p.Status.Conditions, metav1.Condition{
		Type: kind, Status: status, Reason: cmp.Or(reason, api.ReasonReconciled), Message: message,
		ObservedGeneration: p.Cluster.Generation, LastTransitionTime: metav1.NewTime(p.Snapshot.Now),
	})
}

// RemoveCondition removes a condition from the status. meta.RemoveStatusCondition would copy the list in every pass,
// even if the condition is absent.
func (p *Plan) RemoveCondition(kind string) {
	p.Status.Conditions = slices.DeleteFunc(p.Status.Conditions, func(c metav1.Condition) bool { return c.Type == kind })
}
