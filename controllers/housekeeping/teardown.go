package housekeeping

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/register"
	"cnmsql.co/operator/controllers/runtime/scope"
)

// This file lets the deletion of a namespace continue as soon as a Cluster's Pods have stopped.
//
// Kubernetes does not watch the Pods of a terminating namespace. It checks again after half their grace period, which
// is long for a database server, or when the Namespace changes. So this package annotates the Namespace. It never writes
// to one that is not being deleted. Only an operator for all namespaces has the permission (config/operator).

const (
	teardownManager   = client.FieldOwner("cnmsql-teardown")
	annotationStopped = "mysql.cnmsql.co/pods-stopped"
)

type teardownReconciler struct{ client client.Client }

// SetupTeardown registers the reconciler.
func SetupTeardown(mgr ctrl.Manager) error {
	return register.Controller(mgr, "teardown", 1).
		For(&api.Cluster{}, scope.Deleted).
		Watches(&corev1.Pod{}, scope.ByLabel(), scope.Deleted).
		Complete(teardownReconciler{mgr.GetClient()})
}

// Reconcile does not read the Cluster, which may be gone before its Pods.
func (r teardownReconciler) Reconcile(ctx context.Context, req ctrl.Request) (ctrl.Result, error) {
	pods := &corev1.PodList{}
	if err := r.client.List(ctx, pods, client.InNamespace(req.Namespace), client.MatchingLabels{api.LabelCluster: req.Name}); err != nil {
		return ctrl.Result{}, fmt.Errorf("listing Pods: %w", err)
	}
	if len(pods.Items) > 0 || !scope.NamespaceTerminating(ctx, r.client, req.Namespace) {
		return ctrl.Result{}, nil
	}
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: req.Namespace}}
	patch := client.MergeFrom(ns.DeepCopy())
	ns.Annotations = map[string]string{annotationStopped: time.Now().UTC().Format(time.RFC3339Nano)}
	if err := r.client.Patch(ctx, ns, patch, teardownManager); client.IgnoreNotFound(err) != nil && !apierrors.IsForbidden(err) {
		return ctrl.Result{}, fmt.Errorf("annotating Namespace %s: %w", req.Namespace, err)
	}
	return ctrl.Result{}, nil
}
