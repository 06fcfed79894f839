package execute

import (
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
)

// confirmAndAct runs actions if the live Cluster is the same as the one that was read. Without actions, it makes no
// request.
func (p *pass) confirmAndAct(same func(read, live *api.Cluster) bool, actions []plan.Action, then func(error)) {
	if len(actions) == 0 {
		then(nil)
		return
	}
	p.requests.Get(func(live *api.Cluster, err error) {
		switch {
		case err != nil:
			then(err)
		case !same(p.read, live):
			then(fmt.Errorf("the Cluster changed during the decision: %w", ErrStale))
		default:
			p.act(actions, then)
		}
	})
}

// act runs actions in order. A failure for one instance does not stop the actions for the others. then receives the
// error that stopped all of them; nil if there was none.
//
// The leading label changes, up to the primary's, run concurrently: they concern different Pods, and clients wait for
// the action that follows them.
func (p *pass) act(actions []plan.Action, then func(error)) {
	n := slices.IndexFunc(actions, func(a plan.Action) bool { return a.Kind != plan.LabelPod || labelsPrimary(a) })
	if n < 0 {
		n = len(actions)
	}
	p.runBatch(actions[:n], actions[n:], then)
}

// runBatch runs a batch concurrently, and then the rest one at a time.
func (p *pass) runBatch(batch, rest []plan.Action, then func(error)) {
	if len(batch) == 0 {
		p.runNext(rest, then)
		return
	}
	p.requests.Do(batch, func(errs []error) {
		for n, a := range batch {
			if err := p.record(a, errs[n]); err != nil {
				then(err)
				return
			}
		}
		p.runNext(rest, then)
	})
}

func (p *pass) runNext(actions []plan.Action, then func(error)) {
	n := slices.IndexFunc(actions, func(a plan.Action) bool { return !p.postponed(a) })
	if n < 0 {
		then(nil)
		return
	}
	p.runBatch(actions[n:n+1], actions[n+1:], then)
}

// record adds the outcome of an action to the result. It returns an error if no further action may run.
func (p *pass) record(a plan.Action, err error) error {
	switch {
	case p.postponed(a), errors.Is(err, ErrAlreadyDone):
	case apierrors.IsConflict(err):
		return fmt.Errorf("%s %s: %w: %w", a.Kind, a.Instance, ErrStale, err)
	case errors.Is(err, ErrStale), errors.Is(err, ErrCancelled):
		return fmt.Errorf("%s %s: %w", a.Kind, a.Instance, err)
	case err != nil:
		p.result.Failures = append(p.result.Failures, Failure{a, err})
	case a.Done != nil:
		p.events = append(p.events, *a.Done)
	}
	return nil
}

// postponed reports whether an action must wait for a later pass. That is so if an earlier action for its instance
// failed, or if it adds the primary label after a label change failed, which may have left that label on another Pod.
func (p *pass) postponed(a plan.Action) bool {
	return slices.ContainsFunc(p.result.Failures, func(f Failure) bool {
		return f.Action.Instance == a.Instance || f.Action.Kind == plan.LabelPod && labelsPrimary(a)
	})
}

func labelsPrimary(a plan.Action) bool { return a.Kind == plan.LabelPod && a.Role == api.RolePrimary }
