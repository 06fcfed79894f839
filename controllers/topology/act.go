package topology

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/topology/execute"
	"cnmsql.co/operator/controllers/topology/facts"
	"cnmsql.co/operator/controllers/topology/plan"
)

// doAll runs actions concurrently, and returns an error or nil for each.
func (r *Reconciler) doAll(ctx context.Context, read *api.Cluster, actions []plan.Action) []error {
	c := read.Resolved()
	errs := make([]error, len(actions))
	do := func(n int) {
		err := r.do(ctx, c, actions[n])
		if err != nil && ctx.Err() != nil {
			err = fmt.Errorf("%w: %w", execute.ErrCancelled, err)
		}
		errs[n] = err
	}
	if len(actions) == 1 {
		// In this goroutine, controller-runtime recovers from a panic.
		do(0)
		return errs
	}
	var group sync.WaitGroup
	for n := range actions {
		group.Go(func() { do(n) })
	}
	group.Wait()
	return errs
}

func (r *Reconciler) do(ctx context.Context, c *api.Cluster, a plan.Action) error {
	switch a.Kind {
	case plan.CreateVolumes:
		for _, claim := range objects.PVCs(c, a.Instance) {
			if err := r.create(ctx, c, claim); err != nil && !errors.Is(err, execute.ErrAlreadyDone) {
				return err
			}
		}
		return nil
	case plan.CreatePod:
		return r.createPod(ctx, c, a)
	case plan.DeletePod:
		return r.deletePod(ctx, c, a)
	case plan.LabelPod:
		return r.labelPod(ctx, c, a)
	case plan.PinServices:
		r.pinServices(ctx, c, a)
		return nil
	case plan.FreeLease:
		return r.freeLease(ctx, c, a)
	case plan.RecordFailover:
		return r.recordFailover(ctx, c, a)
	case plan.DeleteVolume:
		return r.deleteVolume(ctx, c, a)
	case plan.DeleteUnbound:
		return r.deleteUnbound(ctx, c, a)
	case plan.ClearAcceptLoss:
		return r.replaceAnnotation(ctx, c, api.AnnotationAcceptLoss, a)
	case plan.ClearGroupRecover:
		return r.replaceAnnotation(ctx, c, api.AnnotationGroupRecover, a)
	case plan.ClearForcePromotion:
		return r.replaceAnnotation(ctx, c, api.AnnotationForcePromotion, a)
	case plan.RewriteReinit:
		return r.replaceAnnotation(ctx, c, api.AnnotationReinit, a)
	}
	return fmt.Errorf("unknown action %q", a.Kind)
}

// create creates an object. If the Cluster already has one of that name, it returns execute.ErrAlreadyDone.
func (r *Reconciler) create(ctx context.Context, c *api.Cluster, o client.Object) error {
	err := r.Client.Create(ctx, o, client.FieldOwner(Manager))
	if !apierrors.IsAlreadyExists(err) {
		return err
	}
	gvk, err := apiutil.GVKForObject(o, r.Client.Scheme())
	if err != nil {
		return err
	}
	there := &metav1.PartialObjectMetadata{}
	there.SetGroupVersionKind(gvk)
	err = r.Live.Get(ctx, client.ObjectKeyFromObject(o), there)
	if apierrors.IsNotFound(err) {
		return execute.ErrStale
	}
	if err != nil {
		return fmt.Errorf("reading %s %s: %w", gvk.Kind, o.GetName(), err)
	}
	if !objects.BelongsTo(there, c) {
		return &apply.ForeignError{Kind: gvk.Kind, Name: o.GetName()}
	}
	return execute.ErrAlreadyDone
}

// deletePod deletes the Pod with the action's UID. Another Pod of the same name is left alone.
func (r *Reconciler) deletePod(ctx context.Context, c *api.Cluster, a plan.Action) error {
	if !a.Discards {
		if err := r.checkKeepsNoClaim(ctx, c, a.Instance); err != nil {
			return err
		}
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: a.Instance}}
	uid := types.UID(a.PodUID)
	options := []client.DeleteOption{client.Preconditions{UID: &uid}}
	if a.Grace > 0 {
		options = append(options, client.GracePeriodSeconds(a.Grace.Seconds()))
	}
	return client.IgnoreNotFound(r.Client.Delete(ctx, pod, options...))
}

// freeLease releases the primary Lease for a manager that has exited, unless another manager has acquired it since. It
// bypasses the cache: nothing else happens until the Lease is released, and a cache with a stalled watch would return
// the same old version every time.
func (r *Reconciler) freeLease(ctx context.Context, c *api.Cluster, a plan.Action) error {
	lease := &coordinationv1.Lease{}
	err := r.Live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: c.LeaseName()}, lease)
	if apierrors.IsNotFound(err) {
		return execute.ErrStale
	}
	if err != nil {
		return fmt.Errorf("reading Lease %s: %w", c.LeaseName(), err)
	}
	r.leases.saw(client.ObjectKeyFromObject(c), lease, r.Now())
	if l := facts.LeaseOf(lease); l.Holder != api.LeaseHolder(a.Instance, a.PodUID) || l.Boot != a.Boot {
		return execute.ErrStale
	}
	lease.Spec.HolderIdentity, lease.Spec.RenewTime = nil, new(metav1.NowMicro())
	// The update is conditional on the version that was read.
	if err := r.Client.Update(ctx, lease, client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("releasing Lease %s: %w", c.LeaseName(), err)
	}
	r.leases.saw(client.ObjectKeyFromObject(c), lease, r.Now())
	return nil
}

// deleteVolume deletes the PVC with the action's UID. Another PVC of the same name is left alone.
func (r *Reconciler) deleteVolume(ctx context.Context, c *api.Cluster, a plan.Action) error {
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: a.Volume}}
	uid := types.UID(a.VolumeUID)
	return client.IgnoreNotFound(r.Client.Delete(ctx, claim, client.Preconditions{UID: &uid}))
}

// deleteUnbound deletes the PVC with the action's UID if it never had a volume. It bypasses the cache and deletes only
// the version that it read, so a PVC that is bound meanwhile stays.
func (r *Reconciler) deleteUnbound(ctx context.Context, c *api.Cluster, a plan.Action) error {
	claim := &corev1.PersistentVolumeClaim{}
	err := r.Live.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: a.Volume}, claim)
	if apierrors.IsNotFound(err) || err == nil && (string(claim.UID) != a.VolumeUID || !objects.BelongsTo(claim, c) || !facts.NeverBound(claim)) {
		return execute.ErrStale
	}
	if err != nil {
		return fmt.Errorf("reading PVC %s: %w", a.Volume, err)
	}
	return client.IgnoreNotFound(r.Client.Delete(ctx, claim, client.Preconditions{UID: &claim.UID, ResourceVersion: &claim.ResourceVersion}))
}

// labelPod sets the role labels of the Pod with the action's UID.
func (r *Reconciler) labelPod(ctx context.Context, c *api.Cluster, a plan.Action) error {
	pod := &corev1.Pod{}
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: a.Instance}, pod)
	if apierrors.IsNotFound(err) || err == nil && (string(pod.UID) != a.PodUID || objects.RoleGeneration(pod) != a.Seen) {
		return execute.ErrStale
	}
	if err != nil {
		return err
	}
	if a.Role == api.RolePrimary {
		if err := r.onlyPrimary(ctx, c, a); err != nil {
			return err
		}
	}
	patch, err := labels(pod, a)
	if err != nil {
		return err
	}
	err = r.Client.Patch(ctx, pod.DeepCopy(), patch, client.FieldOwner(Manager))
	if apierrors.IsNotFound(err) || apierrors.IsInvalid(err) && r.changed(ctx, pod) {
		return fmt.Errorf("%w: %w", execute.ErrStale, err)
	}
	return err
}

// changed reports whether the Pod has been replaced, or its role has been written, since it was read.
func (r *Reconciler) changed(ctx context.Context, pod *corev1.Pod) bool {
	live := &corev1.Pod{}
	err := r.Live.Get(ctx, client.ObjectKeyFromObject(pod), live)
	seen := objects.RoleGeneration(pod)
	return err == nil && (live.UID != pod.UID || objects.RoleGeneration(live) != seen || seen < 0 && live.ResourceVersion != pod.ResourceVersion)
}

// recordFailover writes the second copy of the last failover's record. It uses a single patch, which fails on another
// Cluster of the same name.
func (r *Reconciler) recordFailover(ctx context.Context, c *api.Cluster, a plan.Action) error {
	text, err := json.Marshal(map[string]any{"metadata": map[string]any{"uid": c.UID, "annotations": a.Record.Annotations()}})
	if err != nil {
		return fmt.Errorf("writing the annotations: %w", err)
	}
	there := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: c.Name}}
	err = r.Client.Patch(ctx, there, client.RawPatch(types.MergePatchType, text), client.FieldOwner(Manager))
	return client.IgnoreNotFound(err)
}

// replaceAnnotation rewrites or removes a request annotation that has been handled. A value that was written meanwhile
// stays.
func (r *Reconciler) replaceAnnotation(ctx context.Context, c *api.Cluster, key string, a plan.Action) error {
	annotation := path("annotations", key)
	change := operation{Op: "remove", Path: annotation}
	if a.Next != "" {
		change = operation{"replace", annotation, a.Next}
	}
	patch, err := jsonPatch(operation{"test", "/metadata/uid", c.UID}, operation{"test", annotation, a.Value}, change)
	if err != nil {
		return err
	}
	there := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: c.Name}}
	err = r.Client.Patch(ctx, there, patch, client.FieldOwner(Manager))
	if apierrors.IsNotFound(err) || apierrors.IsInvalid(err) {
		return fmt.Errorf("%w: %w", execute.ErrStale, err)
	}
	return err
}

// labels returns a patch of only the role labels, so other concurrent changes of the Pod do not conflict with it. The
// patch fails on another Pod, and on this Pod once another request has written its role. That is needed because a
// request may arrive long after its sender timed out.
func labels(pod *corev1.Pod, a plan.Action) (client.Patch, error) {
	generation := path("annotations", api.AnnotationRoleGeneration)
	patch := []operation{{"test", "/metadata/uid", a.PodUID}}
	if a.Seen < 0 {
		// The Pod lacks the annotation.
		patch = append(patch, operation{"test", "/metadata/resourceVersion", pod.ResourceVersion})
		if pod.Annotations == nil {
			patch = append(patch, operation{"add", "/metadata/annotations", map[string]string{}})
		}
	} else {
		patch = append(patch, operation{"test", generation, strconv.FormatInt(a.Seen, 10)})
	}
	patch = append(patch, operation{"add", generation, strconv.FormatInt(a.Generation, 10)},
		operation{"add", path("labels", api.LabelRoutable), strconv.FormatBool(a.Routable)})
	if a.Role != "" {
		patch = append(patch, operation{"add", path("labels", api.LabelRole), a.Role})
	} else if _, there := pod.Labels[api.LabelRole]; there {
		patch = append(patch, operation{Op: "remove", Path: path("labels", api.LabelRole)})
	}
	if _, there := pod.Labels[api.LabelNeverPromote]; there || a.NeverPromote {
		patch = append(patch, operation{"add", path("labels", api.LabelNeverPromote), strconv.FormatBool(a.NeverPromote)})
	}
	return jsonPatch(patch...)
}

// operation is one operation of a JSON Patch.
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
}

// jsonPatch returns a patch that applies atomically, and not at all if one of its tests fails.
func jsonPatch(operations ...operation) (client.Patch, error) {
	text, err := json.Marshal(operations)
	if err != nil {
		return nil, fmt.Errorf("writing a patch: %w", err)
	}
	return client.RawPatch(types.JSONPatchType, text), nil
}

// path returns the JSON pointer to a label or an annotation.
func path(kind, key string) string {
	return "/metadata/" + kind + "/" + strings.ReplaceAll(key, "/", "~1")
}

// onlyPrimary checks that the primary label may be added. No other Pod may have it, or still get it from an in-flight
// request of an earlier generation. It bypasses the cache, which may not show a recent label change yet.
func (r *Reconciler) onlyPrimary(ctx context.Context, c *api.Cluster, a plan.Action) error {
	pods := &corev1.PodList{}
	err := r.Live.List(ctx, pods, client.InNamespace(c.Namespace), client.MatchingLabels{api.LabelCluster: c.Name})
	if err != nil {
		return fmt.Errorf("checking the primary label: %w", err)
	}
	for i := range pods.Items {
		pod := &pods.Items[i]
		switch {
		case pod.Name == a.Instance:
		case pod.Labels[api.LabelRole] == api.RolePrimary:
			return fmt.Errorf("%s still has the primary label: %w", pod.Name, execute.ErrStale)
		case metav1.IsControlledBy(pod, c) && objects.RoleGeneration(pod) < a.Generation:
			return fmt.Errorf("%s could still get the primary label from an earlier generation: %w", pod.Name, execute.ErrStale)
		}
	}
	return nil
}
