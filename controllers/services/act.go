package services

import (
	"context"
	"errors"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/runtime/apply"
	"cnmsql.co/operator/controllers/runtime/scope"
	"cnmsql.co/operator/controllers/runtime/status"
)

// act applies the Services, and deletes those of removed instances and those no longer in the spec. It writes the
// condition even if a Service could not be written.
func (r *Reconciler) act(ctx context.Context, c *api.Cluster, services []*corev1.Service, withheld bool) (ctrl.Result, error) {
	// The deletion triggers the next pass, which creates the replacement.
	if deleted, err := apply.SweepOutdatedServices(ctx, r.Client, c); deleted || err != nil {
		return ctrl.Result{}, err
	}
	pinned, err := r.releasePins(ctx, c)
	if err != nil {
		return ctrl.Result{}, err
	}
	unpinned := slices.DeleteFunc(slices.Clone(services), func(s *corev1.Service) bool { return slices.Contains(pinned, s.Name) })
	result := apply.All(ctx, r.Client, Manager, c, unpinned)
	if result.Written > 0 {
		ctrl.LoggerFrom(ctx).Info("applied Services", "changed", result.Written)
	}
	now := result.Condition(api.ConditionServicesReady, "every Service matches the spec")
	if m := c.Spec.Managed; now.Status == metav1.ConditionFalse && m != nil && m.Services != nil {
		now.Message += "; see spec.managed.services"
	}
	if waiting := r.withoutAddress(ctx, services); len(waiting) > 0 {
		now.Message += "; no load balancer has given an address to " + strings.Join(waiting, ", ") +
			" yet: if this lasts, see kubectl describe service, or correct type and loadBalancerClass in spec.managed.services"
	}
	status.Warn(ctx, r.Events, c, now)
	if withheld && now.Status == metav1.ConditionTrue {
		now.Status, now.Reason = metav1.ConditionFalse, api.ReasonTLSPending
		now.Message = "the Services stay inside the Kubernetes cluster until every server requires TLS; see status.rollout, or run " +
			"kubectl cnmsql reload if primaryUpdateStrategy is manual. To accept clear text, set " +
			api.OptionSecureTransport + `: "OFF" in spec.mysql.parameters`
	}
	sweepErr := errors.Join(
		apply.SweepRemoved(ctx, r.Client, r.Live, c, &corev1.ServiceList{}),
		apply.SweepUnwanted(ctx, r.Client, c, &corev1.ServiceList{}, names(services)),
	)
	_, err = status.Apply(ctx, r.Client, Manager, c, status.Owns{}, status.Fields{Conditions: []metav1.Condition{now}})
	if err := errors.Join(result.Err, sweepErr, err); err != nil {
		return ctrl.Result{}, err
	}
	if len(pinned) > 0 {
		return ctrl.Result{RequeueAfter: apply.PinLinger}, nil
	}
	if len(result.Foreign) > 0 {
		return ctrl.Result{RequeueAfter: scope.RecheckForeign}, nil
	}
	return ctrl.Result{}, nil
}

// withoutAddress lists the LoadBalancer Services that are known to have no external address. Their cluster IPs work.
func (r *Reconciler) withoutAddress(ctx context.Context, services []*corev1.Service) (waiting []string) {
	for _, s := range services {
		found := &corev1.Service{}
		if s.Spec.Type == corev1.ServiceTypeLoadBalancer && r.Client.Get(ctx, client.ObjectKeyFromObject(s), found) == nil &&
			len(found.Status.LoadBalancer.Ingress) == 0 {
			waiting = append(waiting, s.Name)
		}
	}
	return waiting
}

func names(services []*corev1.Service) []string {
	list := make([]string, 0, len(services))
	for _, s := range services {
		list = append(list, s.Name)
	}
	return list
}
