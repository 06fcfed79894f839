package declared

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/ask"
)

const (
	// sendBudget is how long a pass starts requests. Then it yields to other Clusters and reads its inputs again.
	sendBudget = 2 * time.Second
	// sendTimeout leaves time for dropping a large schema.
	sendTimeout = time.Minute
)

// pass carries out the steps for one Cluster.
type pass struct {
	*reconciler
	snapshot *snapshot
	// unreachable is set once a request has failed as a whole. The others would fail too.
	unreachable bool
	due         time.Time
}

func (p *pass) run(ctx context.Context, steps []step) (ctrl.Result, error) {
	if err := p.commitNewAccounts(ctx); apierrors.IsConflict(err) {
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	} else if err != nil {
		return ctrl.Result{}, err
	}
	var failed error
	for i := range steps {
		failed = errors.Join(failed, p.settle(p.step(ctx, &steps[i])))
		p.wakeAt(steps[i].due)
	}
	if p.snapshot.cluster != nil {
		p.lockRemoved(ctx, steps)
		failed = errors.Join(failed, p.settle(p.commitCluster(ctx, steps)))
	}
	if failed != nil || p.due.IsZero() {
		return ctrl.Result{}, failed
	}
	return ctrl.Result{RequeueAfter: max(p.due.Sub(p.now()), scope.StaleAgain)}, nil
}

// settle turns the errors that come from a stale cache into another pass.
func (p *pass) settle(err error) error {
	if apierrors.IsConflict(err) {
		p.wakeAt(p.now())
		return nil
	}
	return err
}

func (p *pass) wakeAt(t time.Time) {
	if !t.IsZero() && (p.due.IsZero() || t.Before(p.due)) {
		p.due = t
	}
}

func (p *pass) step(ctx context.Context, st *step) error {
	if !st.deleting() {
		if err := p.setFinalizer(ctx, st, st.finalizer); err != nil {
			return err
		}
	}
	if err := p.generate(ctx, st); err != nil {
		st.result = failure(api.ReasonApplyFailed, "%s", err)
		if st.object != nil {
			err = errors.Join(err, p.commitObject(ctx, st))
		}
		return err
	}
	if st.request != nil {
		if err := p.send(ctx, st); err != nil {
			return err
		}
		// Before the status, so that a Database that shows Applied has its finalizer.
		if !st.deleting() {
			if err := p.setFinalizer(ctx, st, st.drops()); err != nil {
				return err
			}
		}
	}
	switch {
	case st.deleting() && (!st.finalizer || st.result.applied()):
		return p.release(ctx, st)
	case st.object != nil && st.result != nil:
		return p.commitObject(ctx, st)
	}
	return nil
}

// send applies a subject and sets the step's result, unless the request has to wait for the next pass.
func (p *pass) send(ctx context.Context, st *step) error {
	s := p.snapshot
	switch {
	case p.unreachable:
		st.due = p.now().Add(firstRetry)
		return nil
	case p.now().Sub(s.now) > sendBudget:
		st.due = p.now()
		return nil
	}
	got, err := p.request(ctx, st)
	if err != nil {
		return err
	}
	// Successes of one pass share its time, so that one later pass checks them all for drift.
	at := s.now
	if !got.applied() {
		at = p.now()
	}
	a := record(s.attempts[st.id], st, *got, at)
	s.attempts[st.id], st.result, st.due, st.sent = a, &a.result, a.next(st.drift), true
	return nil
}

func (p *pass) request(ctx context.Context, st *step) (*result, error) {
	filled, err := p.withPasswords(ctx, st)
	if err != nil || filled.problem != nil {
		return filled.problem, err
	}
	answer, failed := p.declare(ctx, filled.declaration)
	if failed != nil {
		return failed, nil
	}
	got, changes := interpret(st, answer, filled.versions)
	if len(changes) > 0 {
		note := strings.Join(changes, "; ")
		ctrl.LoggerFrom(ctx).Info("changed the primary", "for", st.String(), "changes", note)
		if st.result.applied() {
			p.event(st, corev1.EventTypeWarning, api.EventDriftRepaired, note)
		} else {
			p.event(st, corev1.EventTypeNormal, api.EventApplied, note)
		}
	}
	return &got, p.followAnswer(ctx, st, filled, answer.Accounts)
}

// declare returns the primary's answer to a declaration, or why there is none.
func (p *pass) declare(ctx context.Context, d protocol.Declaration) (protocol.DeclarationResult, *result) {
	c := p.snapshot.cluster
	ctx, cancel := context.WithTimeout(ctx, sendTimeout)
	defer cancel()
	answer, err := p.instances.Declare(ctx, client.ObjectKeyFromObject(c), c.Status.CurrentPrimary, d)
	if err == nil {
		return answer, nil
	}
	p.unreachable = true
	got := failure(api.ReasonNoPrimary, "the request to the primary %s failed and will be retried: %s", c.Status.CurrentPrimary, ask.Cause(err))
	got.transient = true
	return answer, got
}

func (p *pass) release(ctx context.Context, st *step) error {
	if st.dropOnDelete && st.result.applied() {
		if err := p.deleteDropped(ctx, st, st.hadPassword); err != nil {
			return err
		}
	}
	if err := p.setFinalizer(ctx, st, false); err != nil {
		return err
	}
	if st.heir != nil {
		p.event(st, corev1.EventTypeWarning, api.EventSchemaRetained,
			fmt.Sprintf("the schema %s was not dropped, because %s declares it", st.declaration.Schema.Name, st.heir))
	}
	return nil
}

func (p *pass) setFinalizer(ctx context.Context, st *step, wanted bool) error {
	if st.finalized() == wanted {
		return nil
	}
	patch := optimisticPatch(st.object)
	if wanted {
		controllerutil.AddFinalizer(st.object, api.FinalizerDrop)
	} else {
		controllerutil.RemoveFinalizer(st.object, api.FinalizerDrop)
	}
	// An object that is gone must not be sent, so only a removal may ignore that.
	if err := p.client.Patch(ctx, st.object, patch, client.FieldOwner(Manager)); err != nil && (wanted || !apierrors.IsNotFound(err)) {
		return fmt.Errorf("setting the finalizer of %s: %w", st, err)
	}
	return nil
}

// optimisticPatch sends what is changed in o from now on, provided that o is still the stored version.
func optimisticPatch(o client.Object) client.Patch {
	base, _ := o.DeepCopyObject().(client.Object)
	return client.MergeFromWithOptions(base, client.MergeFromWithOptimisticLock{})
}

// event reports on the subject's object, or for a role on the Cluster.
func (p *pass) event(st *step, eventType, reason, note string) {
	about := st.object
	if about == nil {
		about, note = p.snapshot.cluster, st.String()+": "+note
	}
	// The recorder merges events that differ only in their note, so the action names the subject.
	p.events.Eventf(about, nil, eventType, reason, action(st), "%s", status.Note(note))
}

// action fits the 128 bytes that the API server allows.
func action(st *step) string {
	if st.object != nil {
		return "Apply"
	}
	return fmt.Sprintf("Apply %.30s", st.name)
}
