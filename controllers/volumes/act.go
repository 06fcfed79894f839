package volumes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

var (
	// errStale means that an object has changed since it was read.
	errStale = errors.New("the observed state is stale")
	// errReverted makes a patch without effect a failure, so that it is retried with a backoff.
	errReverted = errors.New("an admission webhook reverted the change")
)

func (r *reconciler) act(ctx context.Context, f *facts, p *plan) (ctrl.Result, error) {
	failed, stale := r.write(ctx, f, p), false
	failed = slices.DeleteFunc(failed, func(err error) bool {
		again := errors.Is(err, errStale) || apierrors.IsConflict(err) || apierrors.IsNotFound(err)
		stale = stale || again
		return err == nil || again
	})
	// The order must not depend on the cache, since the errors reach the condition.
	slices.SortFunc(failed, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	err := errors.Join(failed...)
	switch {
	case err == nil && (stale || len(p.changes) > 0):
		// Report only what a pass over the patched objects finds.
		return ctrl.Result{RequeueAfter: scope.StaleAgain}, nil
	case f.cluster.DeletionTimestamp != nil:
		return ctrl.Result{}, err
	}
	slices.Sort(p.refused)
	slices.Sort(p.resizing)
	p.resizing = slices.Compact(p.resizing)
	if err := errors.Join(err, r.commit(ctx, f, p, p.condition(err))); err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: p.recheck}, nil
}

// write carries out a plan, and returns the result of each write. One failure does not prevent the others.
func (r *reconciler) write(ctx context.Context, f *facts, p *plan) (results []error) {
	if len(p.changes)+len(p.expansions)+len(p.strayPods) == 0 {
		return nil
	}
	if err := r.confirm(ctx, f.cluster); err != nil {
		return []error{err}
	}
	for _, c := range p.changes {
		if err := r.patch(ctx, c.before, c.after); err != nil {
			results = append(results, fmt.Errorf("updating the metadata of %s: %w", c.before.GetName(), err))
		}
	}
	for _, e := range p.expansions {
		results = append(results, r.expand(ctx, f, p, e))
	}
	maps.DeleteFunc(f.refusals, func(uid types.UID, _ refusal) bool {
		return !slices.ContainsFunc(f.claims, func(claim corev1.PersistentVolumeClaim) bool { return claim.UID == uid })
	})
	r.remember(client.ObjectKeyFromObject(f.cluster), f.refusals)
	for _, pod := range p.strayPods {
		if err := r.client.Delete(ctx, pod, client.Preconditions{UID: &pod.UID}); err != nil {
			results = append(results, fmt.Errorf("deleting the earlier Cluster's Pod %s: %w", pod.Name, err))
			continue
		}
		ctrl.LoggerFrom(ctx).Info("deleted a Pod of the earlier Cluster to adopt its volumes", "pod", pod.Name)
	}
	return results
}

// confirm checks the cached Cluster against the API server. An owner reference written from an outdated spec would have
// the garbage collector delete a retained volume.
func (r *reconciler) confirm(ctx context.Context, c *api.Cluster) error {
	live := &api.Cluster{}
	if err := r.live.Get(ctx, client.ObjectKeyFromObject(c), live); err != nil {
		return fmt.Errorf("reading the Cluster again: %w", err)
	}
	if live.UID != c.UID || live.Generation != c.Generation || live.Status.CurrentPrimaryGeneration != c.Status.CurrentPrimaryGeneration {
		return errStale
	}
	return nil
}

func (r *reconciler) patch(ctx context.Context, before, after client.Object) error {
	err := r.client.Patch(ctx, after, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), client.FieldOwner(Manager))
	if err == nil && after.GetResourceVersion() == before.GetResourceVersion() {
		return errReverted
	}
	return err
}

// expand raises a PVC's request. A rejection is no error: it goes into the plan, and is tried again after a pause.
func (r *reconciler) expand(ctx context.Context, f *facts, p *plan, e expansion) error {
	name, from, to := e.before.Name, e.before.Spec.Resources.Requests.Storage().String(), e.after.Spec.Resources.Requests.Storage().String()
	switch err := r.patch(ctx, e.before, e.after); {
	case apierrors.IsForbidden(err) || apierrors.IsInvalid(err):
		rejected := refusal{
			message:    fmt.Sprintf("cannot expand PVC %s to %s: %v; remove that cause, or lower %s.size or maxSize", name, to, err, e.field),
			generation: f.cluster.Generation, at: f.now, pause: min(max(2*f.refusals[e.before.UID].pause, firstPause), longestPause),
		}
		f.refusals[e.before.UID] = rejected
		p.refused = append(p.refused, rejected.message)
		p.recheckIn(rejected.pause)
		return nil
	case err != nil:
		return fmt.Errorf("expanding PVC %s: %w", name, err)
	}
	delete(f.refusals, e.before.UID)
	p.resizing = append(p.resizing, name)
	doing := "expanding"
	if e.after.Spec.Resources.Requests.Storage().Cmp(*e.before.Spec.Resources.Requests.Storage()) < 0 {
		doing = "lowering the request of"
	}
	r.events.Eventf(f.cluster, e.before, corev1.EventTypeNormal, api.EventVolumeExpanding, "Expand", "%s PVC %s from %s to %s %s", doing, name, from, to, e.why)
	return nil
}

// commit writes this reconciler's part of the status.
func (r *reconciler) commit(ctx context.Context, f *facts, p *plan, now metav1.Condition) error {
	c := f.cluster
	// A status write would conflict with those of a promotion.
	if wait := status.Moving(c, f.now, time.Time{}); wait > 0 {
		p.recheckIn(wait)
		return nil
	}
	// The sizes build on the stored ones, so a late write could lower them.
	fields := status.Fields{Conditions: []metav1.Condition{now}, ResizingPVC: p.resizing, GrownStorage: p.grown, ReachedStorage: p.reached, Unchanged: true}
	written, err := status.Apply(ctx, r.client, Manager, c, status.Owns{Volumes: true}, fields)
	if apierrors.IsConflict(err) {
		p.recheckIn(scope.StaleAgain)
		return nil
	}
	if !written {
		return client.IgnoreNotFound(err)
	}
	if now.Status == metav1.ConditionFalse && now.Reason != api.ReasonAdopting && status.Changed(c, now) {
		r.events.Eventf(c, nil, corev1.EventTypeWarning, now.Reason, "Observe", "%s", status.Note(now.Message))
	}
	return nil
}
