package execute

import (
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
)

var (
	// ErrStale means that an object has changed since it was read. It ends the pass.
	ErrStale = errors.New("the observed state is stale")
	// ErrCancelled means that the pass itself was cancelled. The remaining actions are skipped.
	ErrCancelled = errors.New("the pass was cancelled")
	// ErrAlreadyDone means that an earlier pass ran the action and emitted its event, and the cache does not show that
	// yet.
	ErrAlreadyDone = errors.New("already done")
)

// Stale reports whether an error means that the decision is outdated, so that the next pass should start soon.
func Stale(err error) bool { return errors.Is(err, ErrStale) || apierrors.IsConflict(err) }

// Requests are the calls to the API server. Each calls then at most once.
type Requests struct {
	// Get reads the Cluster, bypassing the cache.
	Get func(then func(live *api.Cluster, err error))
	// Commit writes Decision.Status, conditional on the version that was read. It writes nothing if the status is
	// unchanged.
	Commit func(then func(written bool, err error))
	// Do runs one or more actions concurrently, and returns an error or nil for each.
	Do func(actions []plan.Action, then func([]error))
}

// Failure is an action that failed without ending the pass.
type Failure struct {
	Action plan.Action
	Err    error
}

// Result is the outcome of Run.
type Result struct {
	// FirstOnly is true if the pass ended before the commit because Decision.FirstOnly asked for that.
	FirstOnly bool
	// Complete is true if the pass reached the end of Decision.Actions.
	Complete bool
	// Events are the events to emit.
	Events []plan.Event
	// Failures are in the order of their actions.
	Failures []Failure
	// Err joins all other errors.
	Err error
}

// Run carries out a decision that was made from the Cluster read, and calls done at the end.
func Run(r Requests, read *api.Cluster, d *plan.Decision, done func(Result)) {
	if err := checkDeletions(d); err != nil {
		done(Result{Err: err})
		return
	}
	p := &pass{requests: r, read: read, decision: d, done: done}
	p.first()
}

// pass is the state of one Run.
type pass struct {
	requests Requests
	read     *api.Cluster
	decision *plan.Decision
	done     func(Result)

	result Result
	// events are those of the actions that succeeded.
	events []plan.Event
}

// first runs the actions that rely only on the stored status. Only staleness keeps the status from being committed.
func (p *pass) first() {
	p.confirmAndAct(decide.SameCourse, p.decision.First, func(err error) {
		p.result.Err = err
		switch {
		case errors.Is(err, ErrStale):
			p.end(nil)
		case p.decision.FirstOnly && len(p.result.Failures) == 0:
			p.result.FirstOnly = true
			p.end(nil)
		default:
			p.commit()
		}
	})
}

// commit writes the status and then acts. An accepted write proves that the Cluster was the one that was read.
func (p *pass) commit() {
	p.requests.Commit(func(written bool, err error) {
		finish := func(err error) { p.finish(written, err) }
		switch {
		case err != nil:
			p.recordAnyway(err)
		case written:
			p.act(p.decision.Actions, finish)
		default:
			p.confirmAndAct(sameVersion, p.decision.Actions, finish)
		}
	})
}

// recordAnyway ends a pass whose commit failed. It still writes the annotations that record the last failover, because
// that second copy exists for this case. After a conflict, the record may no longer be true.
func (p *pass) recordAnyway(commitErr error) {
	if Stale(commitErr) {
		p.end(commitErr)
		return
	}
	records := slices.DeleteFunc(slices.Clone(p.decision.Actions), func(a plan.Action) bool { return a.Kind != plan.RecordFailover })
	p.confirmAndAct(sameVersion, records, func(err error) { p.end(errors.Join(commitErr, err)) })
}

// finish ends a pass that got past the commit. The events of a written status are emitted even if an action failed,
// because no later pass makes the same decision.
func (p *pass) finish(written bool, err error) {
	p.result.Complete, p.result.Events = err == nil, p.events
	if written || err == nil && len(p.result.Failures) == 0 {
		p.result.Events = append(p.result.Events, p.decision.Events...)
	}
	p.end(err)
}

func (p *pass) end(err error) {
	p.result.Err = errors.Join(p.result.Err, err)
	p.done(p.result)
}

// sameVersion reports whether two readings are the same version of the same Cluster.
func sameVersion(read, live *api.Cluster) bool {
	return live.UID == read.UID && live.ResourceVersion == read.ResourceVersion
}

// checkDeletions rejects a decision that deletes a PVC before the commit, or one that the status does not list. Even
// with a defect in the rules, data is then deleted only by a stored decision. DeleteUnbound needs no request,
// because it checks with the API server that the PVC never had a volume.
func checkDeletions(d *plan.Decision) error {
	for _, a := range d.First {
		if a.Kind == plan.DeleteVolume || a.Kind == plan.DeleteUnbound {
			return fmt.Errorf("refusing to %s %s before the status is written", a.Kind, a.Volume)
		}
	}
	for _, a := range d.Actions {
		if a.Kind == plan.DeleteVolume && !d.Status.Discarding(a.Instance).Names(a.Volume, a.VolumeUID) && !retired(&d.Status, a) {
			return fmt.Errorf("refusing to %s %s: status.reinit does not list it", a.Kind, a.Volume)
		}
	}
	return nil
}

// retired reports whether a move to other volumes has removed the instance of this PVC.
func retired(s *api.ClusterStatus, a plan.Action) bool {
	if s.Storage == nil || s.Storage.Step == nil || slices.Contains(s.InstanceNames, a.Instance) {
		return false
	}
	return s.Storage.Step.Retiring == a.Instance && slices.Contains(s.Storage.Step.ClaimUIDs, a.VolumeUID)
}
