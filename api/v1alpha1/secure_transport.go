package v1alpha1

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

const (
	// OptionSecureTransport is the server option that refuses network clients without TLS.
	OptionSecureTransport = "require_secure_transport"
	// ParameterSecureTransport is the key under which the operator stores that option's default for an Exposed Cluster. The
	// prefix tells it from the user's own, which replaces it. It is stored, not implied, so that every manager applies it.
	ParameterSecureTransport = "loose_" + OptionSecureTransport

	// AnnotationProtocol on the rw Service is ProtocolSafeDefaults once this operator has applied it. A Cluster whose rw
	// Service lacks it is older than the default of OptionSecureTransport.
	AnnotationProtocol = "mysql.cnmsql.co/protocol"
)

// LeavesKubernetes reports whether clients outside the Kubernetes cluster can reach a Service of this type.
func LeavesKubernetes(t corev1.ServiceType) bool {
	return t == corev1.ServiceTypeLoadBalancer || t == corev1.ServiceTypeNodePort
}

// Exposed reports whether the spec has a Service that leaves the Kubernetes cluster.
func (c *Cluster) Exposed() bool {
	return LeavesKubernetes(c.ServiceTemplate().Spec.Type) ||
		slices.ContainsFunc(c.AdditionalServices(), func(s ManagedService) bool { return LeavesKubernetes(c.SpecOf(s).Type) })
}

// effectiveParameters returns the parameters without a stored ParameterSecureTransport that equals the server's default, so
// that storing it starts no rollout.
func (m *MySQLConfiguration) effectiveParameters() map[string]string {
	if m.Parameters[ParameterSecureTransport] != "OFF" {
		return m.Parameters
	}
	out := maps.Clone(m.Parameters)
	delete(out, ParameterSecureTransport)
	return out
}
