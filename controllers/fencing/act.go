package fencing

import (
	"context"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/status"
)

func (r *Reconciler) act(ctx context.Context, c *api.Cluster, requestingPods []corev1.Pod, d decision) error {
	if d.annotation != nil {
		// The resourceVersion makes the patch fail if the annotation may have changed meanwhile.
		there := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: c.Name}}
		if err := r.annotate(ctx, there, map[string]any{"uid": c.UID, "resourceVersion": c.ResourceVersion}, *d.annotation); err != nil {
			return fmt.Errorf("moving a fencing request to the Cluster: %w", err)
		}
		c = c.DeepCopy()
		c.ResourceVersion = there.ResourceVersion
	}
	for i := range requestingPods {
		there := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: requestingPods[i].Name}}
		err := r.annotate(ctx, there, map[string]any{"uid": requestingPods[i].UID}, nil)
		if err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("removing the request from the Pod %s: %w", requestingPods[i].Name, err)
		}
	}
	// Replace the whole list, regardless of its field manager. Otherwise entries restored from a backup would never be
	// removed.
	changed := c.DeepCopy()
	changed.Status.FencedInstances = d.fenced
	if _, err := status.Patch(ctx, r.Client, Manager, c, changed); err != nil {
		return err
	}
	r.emitEvents(c, d)
	_, err := status.Apply(ctx, r.Client, Manager, c, status.Owns{}, status.Fields{Conditions: []metav1.Condition{d.condition}})
	return err
}

// annotate sets the annotation, or removes it if value is nil. only holds the metadata fields that the object must
// match.
func (r *Reconciler) annotate(ctx context.Context, o client.Object, only map[string]any, value any) error {
	annotations := map[string]any{api.AnnotationFencing: value}
	if value == nil {
		annotations[alias] = nil
	}
	only["annotations"] = annotations
	text, err := json.Marshal(map[string]any{"metadata": only})
	if err != nil {
		return fmt.Errorf("writing the annotation: %w", err)
	}
	return r.Client.Patch(ctx, o, client.RawPatch(types.MergePatchType, text), client.FieldOwner(Manager))
}

func (r *Reconciler) emitEvents(c *api.Cluster, d decision) {
	say := func(kind, reason, format string, args ...any) {
		r.Events.Eventf(c, nil, kind, reason, "Fence", format, args...)
	}
	for _, name := range d.began {
		say(corev1.EventTypeWarning, api.EventFenced, "%s is fenced: it is removed from every Service and mysqld stops; to "+
			"unfence it, run kubectl cnmsql fence off %s %s", name, c.Name, name)
	}
	for _, name := range d.ended {
		say(corev1.EventTypeNormal, api.EventUnfenced, "%s is no longer fenced", name)
	}
	if d.condition.Reason == api.ReasonUnknownInstance && status.Changed(c, d.condition) {
		say(corev1.EventTypeWarning, api.EventFencingRefused, "%s", status.Note(d.condition.Message))
	}
}
