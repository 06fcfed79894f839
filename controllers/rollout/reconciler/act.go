package reconciler

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/runtime/preflight"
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
		if a.To == api.RevisionResizing {
			// The Pod stays outdated if the manual strategy abandons the resize.
			pod.Annotations[api.AnnotationTemplateHash] = a.To
		} else if a.From == api.RevisionResizing {
			pod.Annotations[api.AnnotationTemplateHash] = objects.ResizedTemplateHash(c, pod, r.objects)
		}
		if err := r.client.Patch(ctx, pod, patch, client.FieldOwner(Manager)); err != nil {
			return fmt.Errorf("recording the revision of Pod %s: %w", a.Instance, err)
		}
	}
	return nil
}

// confirm checks the stored Cluster before a Pod is created for a check. A cache that is behind would bring back the Pod
// of a finished check, and nothing would delete it.
func (r *reconciler) confirm(ctx context.Context, c *api.Cluster, allows func(*api.Cluster) bool) error {
	live := &api.Cluster{}
	if err := r.live.Get(ctx, client.ObjectKeyFromObject(c), live); err != nil {
		return fmt.Errorf("reading the Cluster again: %w", err)
	}
	if live.UID != c.UID || live.Generation != c.Generation || !allows(live) {
		return errStale
	}
	return nil
}

// createTrial returns the trial's state: starting, or rejected by the API server.
func (r *reconciler) createTrial(ctx context.Context, c *api.Cluster) (*rollout.Trial, error) {
	err := r.confirm(ctx, c, checking)
	if err != nil {
		return nil, err
	}
	for _, resources := range rollout.TrialResources(c) {
		err = r.client.Create(ctx, rollout.TrialPod(c, r.objects, resources), client.FieldOwner(Manager))
		if err == nil || apierrors.IsAlreadyExists(err) {
			return &rollout.Trial{}, nil
		}
		if !preflight.Rejected(err) {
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
		return fmt.Errorf("deleting Pod %s: %w", pod.Name, err)
	}
	return nil
}
