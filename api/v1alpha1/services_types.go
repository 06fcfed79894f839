package v1alpha1

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// ManagedConfiguration is what the operator keeps besides the instances.
type ManagedConfiguration struct {
	// Services is what Services applications connect to.
	// +optional
	Services *ManagedServices `json:"services,omitempty"`
}

// ManagedServices changes the Services <cluster>-rw, -ro and -r, and adds others. Selectors and the port mysql:3306 are
// the operator's.
type ManagedServices struct {
	// DisabledDefaultServices are not made: ro and r. The Service rw always exists.
	// +kubebuilder:validation:MaxItems=2
	// +listType=set
	// +optional
	DisabledDefaultServices []DefaultService `json:"disabledDefaultServices,omitempty"`

	// Template is laid over the default Services. It has no healthCheckNodePort, which one Service alone can have.
	// +kubebuilder:validation:XValidation:rule="!has(self.spec) || !has(self.spec.type) || self.spec.type != 'ExternalName'",message="the default Services lead to the instances: use ExternalName for an additional Service"
	// +kubebuilder:validation:XValidation:rule="!has(self.spec) || !has(self.spec.healthCheckNodePort)",message="a port of the nodes belongs to one Service, and this template is for several: leave healthCheckNodePort out, and one is chosen for each, or set it for an additional Service"
	// +optional
	Template *ServiceTemplate `json:"template,omitempty"`

	// Additional Services, each of them <cluster>-<name>.
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=name
	// +optional
	Additional []ManagedService `json:"additional,omitempty"`

	// InstanceServices is the kind of each instance's own Service, through which replicas reach the primary. Headless
	// resolves to the Pod's address. ClusterIP keeps one address when the Pod is recreated, so a DNS cache cannot delay
	// replication. Changing it recreates these Services. Default: Headless.
	// +optional
	InstanceServices InstanceServiceKind `json:"instanceServices,omitempty"`
}

// InstanceServiceKind determines which address an instance's DNS name resolves to.
// +kubebuilder:validation:Enum=Headless;ClusterIP
type InstanceServiceKind string

// The kinds of instance Services.
const (
	InstanceServiceHeadless  InstanceServiceKind = "Headless"
	InstanceServiceClusterIP InstanceServiceKind = "ClusterIP"
)

// HeadlessInstanceServices reports whether an instance's DNS name resolves to its Pod's address.
func (c *Cluster) HeadlessInstanceServices() bool {
	return c.managedServices().InstanceServices != InstanceServiceClusterIP
}

// DefaultService is a default Service that can be left out.
// +kubebuilder:validation:Enum=ro;r
type DefaultService string

// ServiceSelector is the role that a Service leads to.
// +kubebuilder:validation:Enum=rw;ro;r
type ServiceSelector string

// The roles: rw leads to the primary, ro to the replicas, r to all instances.
const (
	ServiceRW ServiceSelector = "rw"
	ServiceRO ServiceSelector = "ro"
	ServiceR  ServiceSelector = "r"
)

// ServiceUpdateStrategy is how an additional Service is made of its template.
// +kubebuilder:validation:Enum=patch;replace
type ServiceUpdateStrategy string

// The update strategies.
const (
	// ServicePatch lays the template over what the default Services have, as far as that fits its type.
	ServicePatch ServiceUpdateStrategy = "patch"
	// ServiceReplace takes nothing but the template, the selector, the port and the operator's labels.
	ServiceReplace ServiceUpdateStrategy = "replace"
)

// ManagedService is one more Service.
type ManagedService struct {
	// Name is added to the Cluster's. It begins with a letter, and is neither rw, ro nor r.
	// +kubebuilder:validation:Pattern=`^[a-z]([-a-z0-9]*[a-z0-9])?$`
	// +kubebuilder:validation:MaxLength=40
	// +kubebuilder:validation:XValidation:rule="!(self in ['rw', 'ro', 'r'])",message="rw, ro and r are the default Services: choose another name"
	Name string `json:"name"`

	// SelectorType is the role that it leads to.
	SelectorType ServiceSelector `json:"selectorType"`

	// UpdateStrategy is patch, which lays the template over what the default Services have (spec.inheritedMetadata and
	// the template for all, without fields that a Service of this one's type does not have), or replace, which takes nothing
	// else than the template. Default: patch.
	// +optional
	UpdateStrategy ServiceUpdateStrategy `json:"updateStrategy,omitempty"`

	// ServiceTemplate is what this Service has besides.
	// +optional
	ServiceTemplate ServiceTemplate `json:"serviceTemplate,omitempty"`
}

// ServiceTemplate is what a user may say about a Service.
type ServiceTemplate struct {
	// Metadata is labels and annotations of the Service. The operator's own win.
	// +optional
	Metadata EmbeddedMetadata `json:"metadata,omitempty"`

	// +optional
	Spec ServiceTemplateSpec `json:"spec,omitempty"`
}

// ServiceTemplateSpec are the fields of a Service that are the user's. They mean what they mean in a Service.
type ServiceTemplateSpec struct {
	// Type of the Service. Default: ClusterIP.
	// +kubebuilder:validation:Enum=ClusterIP;NodePort;LoadBalancer;ExternalName
	// +optional
	Type corev1.ServiceType `json:"type,omitempty"`

	// +kubebuilder:validation:Enum=Cluster;Local
	// +optional
	ExternalTrafficPolicy corev1.ServiceExternalTrafficPolicy `json:"externalTrafficPolicy,omitempty"`

	// +kubebuilder:validation:Enum=None;ClientIP
	// +optional
	SessionAffinity corev1.ServiceAffinity `json:"sessionAffinity,omitempty"`

	// LoadBalancerSourceRanges are the networks, in CIDR notation, whose clients the load balancer lets in. Default: all.
	// +kubebuilder:validation:MaxItems=256
	// +listType=atomic
	// +optional
	LoadBalancerSourceRanges []string `json:"loadBalancerSourceRanges,omitempty"`

	// LoadBalancerClass chooses the implementation of a Service of the type LoadBalancer.
	// +optional
	LoadBalancerClass *string `json:"loadBalancerClass,omitempty"`

	// ExternalName is the DNS name that a Service of the type ExternalName leads to.
	// +optional
	ExternalName string `json:"externalName,omitempty"`

	// HealthCheckNodePort is where a load balancer asks each node, with externalTrafficPolicy Local. Default: any that is free.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	// +optional
	HealthCheckNodePort int32 `json:"healthCheckNodePort,omitempty"`
}

// ServiceTypesWith are the types of Services that have a field of a template, by its name in a manifest. Fields that are not
// here are of every type.
var ServiceTypesWith = map[string][]corev1.ServiceType{
	"externalTrafficPolicy":    {corev1.ServiceTypeLoadBalancer, corev1.ServiceTypeNodePort},
	"loadBalancerSourceRanges": {corev1.ServiceTypeLoadBalancer},
	"loadBalancerClass":        {corev1.ServiceTypeLoadBalancer},
	"healthCheckNodePort":      {corev1.ServiceTypeLoadBalancer},
	"externalName":             {corev1.ServiceTypeExternalName},
}

// Over is what a Service has by its own template t and the one that it shares with others: each field of its own if it has
// one, else the shared one, unless the Service's type does not have that field.
func (t ServiceTemplateSpec) Over(shared ServiceTemplateSpec) ServiceTemplateSpec {
	t.Type = cmp.Or(t.Type, shared.Type, corev1.ServiceTypeClusterIP)
	has := func(field string) bool { return slices.Contains(ServiceTypesWith[field], t.Type) }
	t.SessionAffinity = cmp.Or(t.SessionAffinity, shared.SessionAffinity)
	if has("externalTrafficPolicy") {
		t.ExternalTrafficPolicy = cmp.Or(t.ExternalTrafficPolicy, shared.ExternalTrafficPolicy)
	}
	if has("loadBalancerSourceRanges") && t.LoadBalancerSourceRanges == nil {
		t.LoadBalancerSourceRanges = shared.LoadBalancerSourceRanges
	}
	if has("loadBalancerClass") {
		t.LoadBalancerClass = cmp.Or(t.LoadBalancerClass, shared.LoadBalancerClass)
	}
	// Neither a port of the nodes nor a name elsewhere is for several Services.
	return t
}

// SpecOf is what the templates say about an additional Service.
func (c *Cluster) SpecOf(more ManagedService) ServiceTemplateSpec {
	shared := c.ServiceTemplate().Spec
	if more.UpdateStrategy == ServiceReplace {
		shared = ServiceTemplateSpec{}
	}
	return more.ServiceTemplate.Spec.Over(shared)
}

// ServiceDisabled tells whether a default Service is not to be made.
func (c *Cluster) ServiceDisabled(role ServiceSelector) bool {
	s := c.managedServices()
	for _, d := range s.DisabledDefaultServices {
		if string(d) == string(role) {
			return role != ServiceRW
		}
	}
	return false
}

// AdditionalServices are the Services that the user adds.
func (c *Cluster) AdditionalServices() []ManagedService { return c.managedServices().Additional }

// ServiceTemplate is what the user says about all default Services.
func (c *Cluster) ServiceTemplate() ServiceTemplate {
	if t := c.managedServices().Template; t != nil {
		return *t
	}
	return ServiceTemplate{}
}

func (c *Cluster) managedServices() ManagedServices {
	if m := c.Spec.Managed; m != nil && m.Services != nil {
		return *m.Services
	}
	return ManagedServices{}
}
