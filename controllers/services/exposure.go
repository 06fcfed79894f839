package services

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// This file keeps a Service from leaving the Kubernetes cluster while the servers accept clear text by default.

// recheckTLS is how often a withheld Service checks the Pods, whose annotations are not watched.
const recheckTLS = time.Second

// exposure is what a pass does about the default of require_secure_transport.
type exposure struct {
	// store is the value to write into the spec; empty if there is none.
	store string
	// withhold is true while all Services must stay inside the Kubernetes cluster.
	withhold bool
}

// The values of require_secure_transport.
const (
	tlsRequired = "ON"
	tlsOptional = "OFF"
)

// decideExposure judges an exposed Cluster by its existing Services and Pods. Admission has usually stored the default. If it
// has not, a Cluster that only an older operator has served keeps accepting clear text, and any other requires TLS.
func decideExposure(c *api.Cluster, services []corev1.Service, pods []corev1.Pod) exposure {
	m := &c.Spec.MySQL
	older := slices.ContainsFunc(services, func(s corev1.Service) bool {
		return s.Name == c.ServiceName(string(api.ServiceRW)) && metav1.IsControlledBy(&s, c) && s.Annotations[api.AnnotationProtocol] == ""
	})
	inside := !slices.ContainsFunc(services, func(s corev1.Service) bool {
		return metav1.IsControlledBy(&s, c) && api.LeavesKubernetes(s.Spec.Type)
	})
	acceptsClearText := func(pod corev1.Pod) bool {
		own := c.ForInstance(pod.Name)
		return slices.Contains(c.Status.InstanceNames, pod.Name) &&
			(own.Spec.MySQL.Parameters[api.ParameterSecureTransport] != tlsRequired || pod.Annotations[api.AnnotationRevision] != own.Revision())
	}
	switch set := mycnf.Sets(m.Parameters, m.AdditionalConfigFiles, api.OptionSecureTransport); {
	case !set && older:
		return exposure{store: tlsOptional}
	case !set:
		return exposure{store: tlsRequired, withhold: inside}
	}
	return exposure{withhold: inside && m.Parameters[api.ParameterSecureTransport] == tlsRequired && slices.ContainsFunc(pods, acceptsClearText)}
}

// apply changes the wanted Services. The Cluster counts as older until its spec has the value that it keeps.
func (e exposure) apply(c *api.Cluster, services []*corev1.Service) {
	for _, s := range services {
		if s.Name == c.ServiceName(string(api.ServiceRW)) && e.store != tlsOptional {
			metav1.SetMetaDataAnnotation(&s.ObjectMeta, api.AnnotationProtocol, strconv.Itoa(int(api.ProtocolSafeDefaults)))
		}
		if spec := &s.Spec; e.withhold && api.LeavesKubernetes(spec.Type) {
			spec.Type, spec.ExternalTrafficPolicy, spec.HealthCheckNodePort = corev1.ServiceTypeClusterIP, "", 0
			spec.LoadBalancerSourceRanges, spec.LoadBalancerClass = nil, nil
		}
	}
}

// observeExposure returns the decision for a Cluster, which is empty if its spec exposes nothing.
func (r *Reconciler) observeExposure(ctx context.Context, c *api.Cluster) (exposure, error) {
	if !c.Exposed() {
		return exposure{}, nil
	}
	services, pods := &corev1.ServiceList{}, &corev1.PodList{}
	for _, list := range []client.ObjectList{services, pods} {
		if err := r.Client.List(ctx, list, client.InNamespace(c.Namespace), client.MatchingLabels(c.Selector())); err != nil {
			return exposure{}, fmt.Errorf("listing Services and Pods: %w", err)
		}
	}
	return decideExposure(c, services.Items, pods.Items), nil
}

// storeSecureTransport writes the default into the spec and updates c, unless the Cluster has changed since it was read.
func (r *Reconciler) storeSecureTransport(ctx context.Context, c *api.Cluster, value string) error {
	patch := fmt.Appendf(nil, `{"metadata":{"resourceVersion":%q},"spec":{"mysql":{"parameters":{%q:%q}}}}`,
		c.ResourceVersion, api.ParameterSecureTransport, value)
	next := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: c.Name}}
	if err := r.Client.Patch(ctx, next, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(Manager)); err != nil {
		return fmt.Errorf("storing the default of %s: %w", api.OptionSecureTransport, err)
	}
	*c = *next.Resolved()
	if value == tlsOptional {
		r.Events.Eventf(c, nil, corev1.EventTypeWarning, api.EventTLSNotRequired, "Upgrade", "a Service leaves the Kubernetes cluster, which "+
			`now requires TLS by default; wrote %s: "OFF" to spec.mysql.parameters to keep existing clients working. `+
			`Once all of them use TLS, set %s: "ON" there`, api.ParameterSecureTransport, api.OptionSecureTransport)
	}
	return nil
}
