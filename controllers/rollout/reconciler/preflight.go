package reconciler

import (
	"cmp"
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
	"cnmsql.co/operator/controllers/topology/facts"
)

// awaitsNode reports whether the stored status allows a placement Pod. Only then is one created, so only then can one exist.
func awaitsNode(c *api.Cluster) bool {
	s := c.Status.Rollout
	return s != nil && s.State == api.RolloutBlocked && s.Reason == api.ReasonPodUnschedulable
}

// checkReplacements records in the input why the Pods of these instances cannot be replaced, in this order, by Pods
// with the present spec. It keeps a placement Pod for as long as a node is all that they lack.
func (r *reconciler) checkReplacements(ctx context.Context, in *rollout.Input, f *facts.Facts, names []string, trial *corev1.Pod) error {
	c := in.Cluster
	probe, err := r.placementPod(ctx, c)
	if err != nil {
		return err
	}
	var refusal *preflight.Refusal
	if len(names) > 0 {
		if refusal, err = r.firstRefusal(ctx, f, names, probe, trial); err != nil {
			return err
		}
	}
	wanted := refusal != nil && refusal.Unscheduled != nil
	switch {
	case probe != nil && (!wanted || probe.Annotations[api.AnnotationRevision] != c.Revision()):
		// Before the commit, after which no pass would look for the Pod.
		err = r.deleteTrial(ctx, probe)
	case probe == nil && wanted && awaitsNode(c):
		if err = r.createPlacementPod(ctx, c, refusal.Unscheduled); preflight.Rejected(err) {
			refusal.Message, err = refusal.Message+"; an autoscaler cannot help: "+err.Error(), nil
		}
	}
	switch {
	case refusal == nil:
	case refusal.Reason == api.ReasonPodRefused:
		in.PodRefused = refusal.Message
	default:
		in.Obstacle = &rollout.Obstacle{Reason: refusal.Reason, Message: refusal.Message}
	}
	return err
}

func (r *reconciler) firstRefusal(ctx context.Context, f *facts.Facts, names []string, probe, trial *corev1.Pod) (*preflight.Refusal, error) {
	target := *f.Cluster
	target.Status.Rollout = nil
	check := preflight.Checker{Client: r.client, Live: r.live, Manager: Manager}
	var swaps []preflight.Replacement
	for _, temporary := range []*corev1.Pod{probe, trial} {
		if temporary != nil {
			swaps = append(swaps, preflight.Replacement{Present: []client.Object{temporary}})
		}
	}
	for _, name := range names {
		swap := preflight.Replacement{Next: []client.Object{objects.Pod(&target, name, r.objects)}}
		if present := f.Pods()[name]; present != nil {
			swap.Present = []client.Object{present}
		}
		swaps = append(swaps, swap)
	}
	if refusal, err := check.Admitted(ctx, target.Namespace, swaps...); refusal != nil || err != nil {
		return refusal, err
	}
	placed := probe != nil && probe.Spec.NodeName != "" && probe.Annotations[api.AnnotationRevision] == target.Revision()
	for _, name := range names {
		refusal, err := check.Resolved(ctx, &target, f.Pods()[name])
		if refusal == nil && err == nil {
			refusal, err = check.SecretsExist(ctx, &target, f.Pods()[name])
		}
		if refusal == nil && err == nil && !placed {
			refusal, err = scheduled(ctx, check, f, objects.Pod(&target, name, r.objects))
		}
		if refusal != nil || err != nil {
			return refusal, err
		}
	}
	return nil, nil
}

// scheduled checks that a Pod would get a node. Only a placement Pod can show that another scheduler runs.
func scheduled(ctx context.Context, check preflight.Checker, f *facts.Facts, next *corev1.Pod) (*preflight.Refusal, error) {
	c, present := f.Cluster, f.Pods()[next.Name]
	var kept []*corev1.PersistentVolumeClaim
	for _, claim := range objects.PVCs(c, next.Name) {
		if found := f.Claim(claim.Name); found != nil {
			kept = append(kept, found)
		}
	}
	refusal, err := check.Scheduled(ctx, c, present, next, kept)
	if refusal != nil || err != nil || !preflight.ChecksScheduling(c, present) {
		return refusal, err
	}
	scheduler := cmp.Or(next.Spec.SchedulerName, corev1.DefaultSchedulerName)
	if scheduler == corev1.DefaultSchedulerName || scheduler == present.Spec.SchedulerName {
		return nil, nil
	}
	return &preflight.Refusal{Reason: api.ReasonPodUnschedulable, Unscheduled: objects.TrialPod(c, objects.Options{}, rollout.TrialResources(c)[0]), Message: fmt.Sprintf(
		"the scheduler %s has not placed the Pod %s yet: check that it is running, or correct spec.schedulerName; %s",
		scheduler, rollout.PlacementPodName(c), preflight.SkipAdvice(c))}, nil
}

// placementPod returns nil if the Cluster has none. The Pod is not cached.
func (r *reconciler) placementPod(ctx context.Context, c *api.Cluster) (*corev1.Pod, error) {
	if !awaitsNode(c) {
		return nil, nil
	}
	pod := &corev1.Pod{}
	err := r.live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: rollout.PlacementPodName(c)}, pod)
	if apierrors.IsNotFound(err) || err == nil && !metav1.IsControlledBy(pod, c) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the placement Pod: %w", err)
	}
	return pod, nil
}

func (r *reconciler) createPlacementPod(ctx context.Context, c *api.Cluster, like *corev1.Pod) error {
	if err := r.confirm(ctx, c, awaitsNode); err != nil {
		return err
	}
	pod := rollout.PlacementPod(c, r.objects, like, preflight.Resources(like))
	if err := r.client.Create(ctx, pod, client.FieldOwner(Manager)); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("creating the placement Pod: %w", err)
	}
	return nil
}
