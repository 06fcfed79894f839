package objects

import (
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// RoleServices returns the Services that applications connect to: the enabled default ones, then the additional ones.
// rw routes only to Ready Pods. ro and r also route to other Pods if readsIgnoreReadiness. All select the routable
// label, which is removed from a Pod that clients must not reach.
func RoleServices(c *api.Cluster) []*corev1.Service {
	var list []*corev1.Service
	shared := c.ServiceTemplate()
	for _, role := range []api.ServiceSelector{api.ServiceRW, api.ServiceRO, api.ServiceR} {
		if !c.ServiceDisabled(role) {
			list = append(list, roleService(c, string(role), role, api.ServiceTemplateSpec{}.Over(shared.Spec), shared.Metadata))
		}
	}
	for _, more := range c.AdditionalServices() {
		list = append(list, additionalService(c, more))
	}
	return list
}

func additionalService(c *api.Cluster, more api.ManagedService) *corev1.Service {
	own := more.ServiceTemplate.Metadata
	if more.UpdateStrategy == api.ServiceReplace {
		bare := c.DeepCopy()
		bare.Spec.InheritedMetadata = nil
		return roleService(bare, more.Name, more.SelectorType, c.SpecOf(more), own)
	}
	return roleService(c, more.Name, more.SelectorType, c.SpecOf(more), c.ServiceTemplate().Metadata, own)
}

// noRole is a role that no Pod has. The rw Services of a replica cluster select it, and so have no endpoints.
const noRole = "none"

// roleService builds the Service for a role from the user's template. Later metadata overrides earlier metadata.
func roleService(c *api.Cluster, name string, role api.ServiceSelector, user api.ServiceTemplateSpec, metadata ...api.EmbeddedMetadata) *corev1.Service {
	s := &corev1.Service{ObjectMeta: meta(c, c.ServiceName(name))}
	for _, m := range metadata {
		mergeMetadata(&s.ObjectMeta, m)
	}
	s.Labels = labels(c, "", s.Labels)
	s.Annotations = annotations(s.Annotations)
	s.Spec = corev1.ServiceSpec{
		Type: user.Type, ExternalTrafficPolicy: user.ExternalTrafficPolicy, SessionAffinity: user.SessionAffinity,
		LoadBalancerSourceRanges: user.LoadBalancerSourceRanges, LoadBalancerClass: user.LoadBalancerClass,
		ExternalName: user.ExternalName, HealthCheckNodePort: user.HealthCheckNodePort,
		PublishNotReadyAddresses: role != api.ServiceRW && readsIgnoreReadiness(c),
		Selector:                 c.Selector(),
		Ports:                    []corev1.ServicePort{servicePort("mysql", api.PortMySQL)},
	}
	if user.IPFamilyPolicy != "" {
		s.Spec.IPFamilyPolicy = &user.IPFamilyPolicy
	}
	s.Spec.Selector[api.LabelRoutable] = "true"
	switch role {
	case api.ServiceRW:
		s.Spec.Selector[api.LabelRole] = api.RolePrimary
		if !c.Status.RoutesWrites() {
			s.Spec.Selector[api.LabelRole] = noRole
		}
	case api.ServiceRO:
		s.Spec.Selector[api.LabelRole] = api.RoleReplica
	case api.ServiceNeverPromote:
		s.Spec.Selector[api.LabelRole], s.Spec.Selector[api.LabelNeverPromote] = api.RoleReplica, "true"
	case api.ServiceR:
	}
	return s
}

// readsIgnoreReadiness reports whether the read Services also route to Pods that are not Ready. An asynchronous replica
// keeps serving reads while it has no primary, unless maxReadyLag makes its readiness depend on its lag.
func readsIgnoreReadiness(c *api.Cluster) bool { return c.UsesLease() && c.MaxReadyLag() == 0 }

// mergeMetadata copies the user's labels and annotations over those of m.
func mergeMetadata(m *metav1.ObjectMeta, user api.EmbeddedMetadata) {
	if len(user.Annotations) > 0 && m.Annotations == nil {
		m.Annotations = map[string]string{}
	}
	maps.Copy(m.Labels, user.Labels)
	maps.Copy(m.Annotations, user.Annotations)
}

// InstanceService gives one instance a DNS name, whatever its state. The operator and the other instances connect to
// that name.
func InstanceService(c *api.Cluster, instance string) *corev1.Service {
	s := &corev1.Service{ObjectMeta: instanceMeta(c, instance, instance)}
	s.Spec.Type = corev1.ServiceTypeClusterIP
	if c.HeadlessInstanceServices() {
		s.Spec.ClusterIP = corev1.ClusterIPNone
	}
	s.Spec.PublishNotReadyAddresses = true
	s.Spec.Selector = c.Selector()
	s.Spec.Selector[api.LabelInstance] = instance
	s.Spec.Ports = []corev1.ServicePort{servicePort("mysql", api.PortMySQL), servicePort("control", api.PortControl)}
	if !c.HeadlessInstanceServices() {
		// The target is a number because the Pod does not declare the port: adding it would restart every instance.
		s.Spec.Ports = append(s.Spec.Ports, corev1.ServicePort{
			Name: "role", Port: rolestream.Port, TargetPort: intstr.FromInt32(rolestream.Port), Protocol: corev1.ProtocolTCP,
		})
	}
	return s
}

func servicePort(name string, number int32) corev1.ServicePort {
	return corev1.ServicePort{Name: name, Port: number, TargetPort: intstr.FromString(name), Protocol: corev1.ProtocolTCP}
}
