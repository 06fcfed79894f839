package reconciler

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/internal/rollout"
	"cnmsql.co/operator/controllers/objects"
)

// annotate changes a Pod only if it is still as the decision saw it.
func (r *reconciler) annotate(ctx context.Context, c *api.Cluster, changes []rollout.Annotation) error {
	for _, a := range changes {
		pod := &corev1.Pod{}
		err := r.client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: a.Instance}, pod)
		if apierrors.IsNotFound(err) || err == nil && (string(pod.UID) != a.PodUID || pod.Annotations[api.AnnotationRevision] != a.From) {
			return errStale
		}
		if err != nil {
			return fmt.Errorf("reading Pod %s: %w", a.Instance, err)
		}
		patch := client.MergeFromWithOptions(pod.DeepCopy(), client.MergeFromWithOptimisticLock{})
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, api.AnnotationRevision, a.To)
		if err := r.client.Patch(ctx, pod, patch, client.FieldOwner(Manager)); err != nil {
			return fmt.Errorf("recording the revision of Pod %s: %w", a.Instance, err)
		}
	}
	return nil
}

// createTrial returns the trial's state: starting, or rejected by the API server.
func (r *reconciler) createTrial(ctx context.Context, c *api.Cluster) (*rollout.Trial, error) {
	// A cache that is behind would bring back the Pod of a finished trial, and nothing would delete it.
	live := &api.Cluster{}
	if err := r.live.Get(ctx, client.ObjectKeyFromObject(c), live); err != nil {
		return nil, fmt.Errorf("reading the Cluster again: %w", err)
	}
	if live.UID != c.UID || live.Generation != c.Generation || !checking(live) {
		return nil, errStale
	}
	var err error
	for _, resources := range rollout.TrialResources(c) {
		err = r.client.Create(ctx, rollout.TrialPod(c, r.objects, resources), client.FieldOwner(Manager))
		if err == nil || apierrors.IsAlreadyExists(err) {
			return &rollout.Trial{}, nil
		}
		if !rejected(err) {
			return nil, fmt.Errorf("creating the trial Pod: %w", err)
		}
	}
	return &rollout.Trial{Reason: api.ReasonPodRefused, Problem: err.Error()}, nil
}

func (r *reconciler) deleteTrial(ctx context.Context, pod *corev1.Pod) error {
	if pod.DeletionTimestamp != nil {
		return nil
	}
	if err := r.client.Delete(ctx, pod, client.Preconditions{UID: &pod.UID}); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("deleting the trial Pod: %w", err)
	}
	return nil
}

// dryRun returns why the API server would reject an instance's Pod with the present spec; empty if it would not.
func (r *reconciler) dryRun(ctx context.Context, c *api.Cluster) (string, error) {
	present := *c
	present.Status.Rollout = nil
	err := r.client.Create(ctx, objects.Pod(&present, c.Status.CurrentPrimary, r.objects), client.DryRunAll, client.FieldOwner(Manager))
	switch {
	case err == nil || apierrors.IsAlreadyExists(err):
		return "", nil
	case !rejected(err):
		return "", fmt.Errorf("trying a Pod with the changed spec: %w", err)
	case strings.Contains(err.Error(), "exceeded quota") || strings.Contains(err.Error(), "does not support dry run"):
		// The present Pod still counts towards the quota. The API server has no code for either case.
		return "", nil
	}
	return err.Error(), nil
}

// rejected reports whether validation or admission denied an object. An unreachable webhook is an internal error.
func rejected(err error) bool {
	return apierrors.IsForbidden(err) || apierrors.IsInvalid(err) || apierrors.IsBadRequest(err) || apierrors.IsInternalError(err)
}
