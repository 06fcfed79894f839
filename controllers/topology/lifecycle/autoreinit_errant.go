package lifecycle

import (
	"cmp"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

// ErrantCopyTimeout is how long a re-clone waits for the copy of the errant transactions.
const ErrantCopyTimeout = 2 * time.Minute

// ErrantCopyRetry is the time between two requests for a copy, if the first has saved nothing.
const ErrantCopyRetry = time.Hour

// currentCopy reports whether the repair's copy is of the present errant transactions, and is not due to be retried.
func currentCopy(p *plan.Plan, r *api.Repair) bool {
	e, mark := r.Errant, p.Divergence(r.Instance)
	return e != nil && mark != nil && e.Holder == p.Status.CurrentPrimary && e.GTIDSet == mark.GTIDSet &&
		(e.File != "" || p.Snapshot.Now.Sub(e.RequestedAt.Time) < ErrantCopyRetry)
}

// refuseUnsaved refuses a repair whose copy has failed or is incomplete, and reports whether it did.
func refuseUnsaved(p *plan.Plan, r *api.Repair) bool {
	if !currentCopy(p, r) || r.Errant.Problem == "" {
		return false
	}
	r.State, r.Rule = api.RepairRefused, CodeErrantNotSaved
	r.Message = fmt.Sprintf("its errant transactions have no complete copy (%s); save what you need, then run kubectl cnmsql reinit %s %s",
		r.Errant.Problem, p.Cluster.Name, r.Instance)
	return true
}

// errantCopyEnded asks the primary's manager to save a diverged replica's errant transactions. It reports whether there
// is nothing to save, or the status has the result. The primary must be healthy.
func errantCopyEnded(p *plan.Plan, r *api.Repair) bool {
	mark := p.Divergence(r.Instance)
	if mark == nil || r.Cause == api.ReinitNodeDeleted {
		r.Errant = nil
		return true
	}
	if !currentCopy(p, r) {
		r.Errant = &api.ErrantCopy{Holder: p.Status.CurrentPrimary, GTIDSet: mark.GTIDSet, RequestedAt: metav1.NewTime(p.Snapshot.Now)}
	}
	e := r.Errant
	if !e.Open() {
		return true
	}
	e.RequestedAt = notAfterNow(p, e.RequestedAt)
	switch e.File, e.Problem = errantResult(p, r.Instance, e, mark.Count); {
	case e.Open():
		return false
	case e.Problem == "":
		p.Event(api.EventErrantSaved, "saved the errant transactions of %s (%s) in %s on %s", r.Instance, e.GTIDSet, e.File, e.Holder)
	case e.File != "":
		p.Warn(api.EventErrantNotSaved, "%s on %s lacks errant transactions of %s (%s): %s", e.File, e.Holder, r.Instance, e.GTIDSet, e.Problem)
	default:
		p.Warn(api.EventErrantNotSaved, "the errant transactions of %s (%s) could not be saved: %s", r.Instance, e.GTIDSet, e.Problem)
	}
	return true
}

// errantResult returns the result of an open request for count transactions. Both values are empty while there is none.
func errantResult(p *plan.Plan, name string, e *api.ErrantCopy, count int64) (file, problem string) {
	answer := p.Primary().Report.ErrantCopy
	if !answer.Answers(name, e) {
		answer = &protocol.ErrantCopy{}
	}
	switch left := ErrantCopyTimeout - p.Snapshot.Now.Sub(e.RequestedAt.Time); {
	case answer.Done && answer.File != "" && answer.Transactions >= count:
		return answer.File, ""
	case answer.Done:
		return answer.File, fmt.Sprintf("%d of %d were saved: %s", answer.Transactions, count, cmp.Or(answer.Problem, "the others are not in its binary logs, or cannot be read"))
	case left > 0:
		p.Recheck(min(left, time.Second))
		return "", ""
	}
	return "", plan.WithCause(fmt.Sprintf("the copy did not finish within %s", ErrantCopyTimeout), answer.Problem)
}

// trackErrantCopy stops naming a file once its holder has lost the volume, as in a re-clone. A removed holder keeps it.
func trackErrantCopy(p *plan.Plan, r *api.Repair) {
	if e := r.Errant; e != nil && e.File != "" && p.IsMember(e.Holder) && p.InstanceOrEmpty(e.Holder).DataGone() {
		e.File, e.Problem = "", "their copy was deleted with the data of "+e.Holder
	}
}
