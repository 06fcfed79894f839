package scope

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// NamespaceTerminating reports whether the namespace is being deleted. It tries a dry-run create, which needs no permission to
// read Namespaces.
func NamespaceTerminating(ctx context.Context, c client.Writer, namespace string) bool {
	probe := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, GenerateName: "cnmsql-"}}
	return NamespaceRefused(c.Create(ctx, probe, client.DryRunAll))
}

// QuietNamespaces turns any error of r in a terminating namespace into a later retry. A pass that succeeds costs no request.
func QuietNamespaces(c client.Writer, r reconcile.Reconciler) reconcile.Reconciler {
	return reconcile.Func(func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		result, err := r.Reconcile(ctx, req)
		if err == nil || !NamespaceRefused(err) && !terminatingNow(ctx, c, req.Namespace) {
			return result, err
		}
		log.FromContext(ctx).V(1).Info("the namespace is being deleted", "ignored", err.Error())
		return reconcile.Result{RequeueAfter: recheck}, nil
	})
}

// terminatingNow bounds the probe, which delays the retry of a failed pass, possibly during a failover.
func terminatingNow(ctx context.Context, c client.Writer, namespace string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	return NamespaceTerminating(ctx, c, namespace)
}

const probeTimeout = time.Second
