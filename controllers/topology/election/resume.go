package election

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// ResumeCooldown is how long a primary that has taken the role back gets no further chance after a failure.
const ResumeCooldown = 10 * time.Minute

// MayResume reports whether a failed primary may take the role back without a request. One that keeps crashing would
// otherwise never be replaced. One that hands over because its Pod stops has not crashed.
func MayResume(view *plan.View) bool {
	if t := view.Pending(); t != nil && t.Kind == api.TransitionSwitchover && t.Cause == api.CauseStopping {
		return true
	}
	at := view.Status.PrimaryResumedAt
	return at == nil || view.Snapshot.Now.Sub(at.Time).Abs() >= ResumeCooldown
}

// recalled reports whether an instance is the old primary of a transition that has recalled it.
func recalled(view *plan.View, name string) bool {
	t := view.Pending()
	return t != nil && t.Recalled && t.From == name
}

// PrimaryIsBack reports whether the old primary of the pending transition is a read-only candidate again.
func PrimaryIsBack(view *plan.View) bool {
	i := view.Primary()
	return cameBack(view, i) && i.Report.MySQL.Closed() && !i.Stopping()
}

// Objection returns why an instance does not win without risk, or "" if it does.
func (e Result) Objection(name string) string {
	if e.Winner == name && e.Risk == (plan.Risk{}) {
		return ""
	}
	for _, c := range e.candidates {
		if c.name == name && e.Winner != "" && c.ineligible+c.passed != "" {
			return "it " + c.ineligible + c.passed
		}
	}
	if e.Winner == name {
		return "it may have lost commits that clients saw succeed"
	}
	return "it does not win the election: " + e.Verdict
}
