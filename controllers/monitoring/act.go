package monitoring

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/runtime/status"
	"cnmsql.co/operator/internal/protocol"
)

const (
	sendTimeout  = 3 * time.Second
	remedyRights = "apply the ClusterRole of this release (config/rbac)"
)

// applyPodMonitor reports whether the PodMonitor exists, or a problem that the user must fix.
func (r *reconciler) applyPodMonitor(ctx context.Context, c *api.Cluster) (exists bool, problem *metav1.Condition, err error) {
	_, err = apply.Apply(ctx, r.client, Manager, c, objects.PodMonitor(c))
	unavailable := func(message string) *metav1.Condition {
		return &metav1.Condition{Reason: api.ReasonPodMonitorUnavailable, Message: message}
	}
	foreign, isForeign := errors.AsType[*apply.ForeignError](err)
	switch {
	case isForeign:
		return false, &metav1.Condition{Reason: api.ReasonForeignObject, Message: foreign.Error()}, nil
	case meta.IsNoMatchError(err), apierrors.IsNotFound(err):
		return false, unavailable("the CRD podmonitors.monitoring.coreos.com is not installed; install the Prometheus operator, or remove spec.monitoring.enablePodMonitor"), nil
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err):
		return false, unavailable(apply.FailedMessage(err)), nil
	}
	return err == nil, nil, err
}

// deletePodMonitor deletes the PodMonitor if it is the Cluster's. Without the CRD or the permission, none was created.
func (r *reconciler) deletePodMonitor(ctx context.Context, c *api.Cluster) error {
	there := objects.PodMonitor(c)
	err := r.live.Get(ctx, client.ObjectKeyFromObject(there), there)
	if err == nil && metav1.IsControlledBy(there, c) {
		err = r.client.Delete(ctx, there, client.Preconditions{UID: new(there.GetUID())})
	}
	if err == nil || meta.IsNoMatchError(err) || apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		return nil
	}
	return fmt.Errorf("deleting PodMonitor %s: %w", c.Name, err)
}

// label makes the shared PodMonitor skip the instances, or scrape them again.
func (r *reconciler) label(ctx context.Context, c *api.Cluster, skip bool) error {
	pods := &corev1.PodList{}
	err := r.client.List(ctx, pods, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector()), client.HasLabels{api.LabelInstance})
	if err != nil {
		return fmt.Errorf("listing Pods: %w", err)
	}
	var value *string
	if skip {
		value = new("true")
	}
	for i := range pods.Items {
		pod := &pods.Items[i]
		if _, has := pod.Labels[api.LabelOwnScrape]; has == skip || pod.DeletionTimestamp != nil || !metav1.IsControlledBy(pod, c) {
			continue
		}
		patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"uid": pod.UID, "labels": map[string]*string{api.LabelOwnScrape: value}}})
		if err == nil {
			err = r.client.Patch(ctx, pod, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(Manager))
		}
		if client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("labelling Pod %s: %w", pod.Name, err)
		}
	}
	return nil
}

// send gives the queries to each instance that reports others.
func (r *reconciler) send(ctx context.Context, c *api.Cluster, set protocol.QuerySet, reports []*protocol.Report) error {
	var failed error
	hash := set.Hash()
	for _, report := range reports {
		if report.Stopping || queriesHash(report) == hash {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, sendTimeout)
		if err := r.instances.SetQueries(ctx, client.ObjectKeyFromObject(c), report.Instance, set); err != nil {
			failed = errors.Join(failed, fmt.Errorf("sending the custom queries: %w", err))
		}
		cancel()
	}
	return failed
}

// show writes the condition, or removes it if it is nil.
func (r *reconciler) show(ctx context.Context, c *api.Cluster, condition *metav1.Condition) error {
	if condition == nil {
		changed := c.DeepCopy()
		if !meta.RemoveStatusCondition(&changed.Status.Conditions, api.ConditionMonitoringReady) {
			return nil
		}
		_, err := status.Patch(ctx, r.client, Manager, c, changed)
		return client.IgnoreNotFound(err)
	}
	written, err := status.Apply(ctx, r.client, Manager, c, status.Owns{}, status.Fields{Conditions: []metav1.Condition{*condition}})
	if written && condition.Status == metav1.ConditionFalse && status.Changed(c, *condition) {
		r.events.Eventf(c, nil, corev1.EventTypeWarning, condition.Reason, "Monitor", "%s", status.Note(condition.Message))
	}
	return client.IgnoreNotFound(err)
}
