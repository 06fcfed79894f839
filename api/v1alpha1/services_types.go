package v1alpha1

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
)

// ManagedConfiguration configures the other resources that the operator manages.
type ManagedConfiguration struct {
	// Services configures the Services that applications connect to.
	// +optional
	Services *ManagedServices `json:"services,omitempty"`

	// Roles are accounts that the operator creates and keeps as declared. Removing an entry locks its account and ends its
	// sessions; ensure: absent drops it.
	// +kubebuilder:validation:MaxItems=100
	// +optional
	Roles *[]ManagedRole `json:"roles,omitempty"` // a pointer keeps this struct comparable
}

// ManagedServices customizes the Services <cluster>-rw, -ro and -r, and adds others. The operator sets the selectors
// and the port mysql:3306.
type ManagedServices struct {
	// DisabledDefaultServices lists default Services not to create: ro, r or both. The rw Service always exists.
	// +kubebuilder:validation:MaxItems=2
	// +listType=set
	// +optional
	DisabledDefaultServices []DefaultService `json:"disabledDefaultServices,omitempty"`

	// Template is applied to the default Services. It cannot set healthCheckNodePort, because Services cannot share
	// one.
	// +kubebuilder:validation:XValidation:rule="!has(self.spec) || !has(self.spec.type) || self.spec.type != 'ExternalName'",message="the default Services must route to the instances: use ExternalName only for an additional Service"
	// +kubebuilder:validation:XValidation:rule="!has(self.spec) || !has(self.spec.healthCheckNodePort)",message="the default Services cannot share a node port: remove healthCheckNodePort to have one assigned to each, or set it on an additional Service"
	// +optional
	Template *ServiceTemplate `json:"template,omitempty"`

	// Additional lists extra Services, each named <cluster>-<name>.
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=name
	// +optional
	Additional []ManagedService `json:"additional,omitempty"`

	// InstanceServices is the kind of each instance's own Service, through which replicas reach the primary. Headless
	// resolves to the Pod's address. ClusterIP keeps one address when the Pod is recreated, so a DNS cache cannot delay
	// replication. Changing it recreates these Services. New Clusters store ClusterIP, except with Group Replication.
	// If unset, they are headless.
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

// DefaultService is a default Service that can be disabled.
// +kubebuilder:validation:Enum=ro;r
type DefaultService string

// ServiceSelector is the set of instances that a Service routes to.
// +kubebuilder:validation:Enum=rw;ro;r;neverPromote
type ServiceSelector string

// The selectors: rw routes to the primary, ro to the replicas, r to all instances.
const (
	ServiceRW ServiceSelector = "rw"
	ServiceRO ServiceSelector = "ro"
	ServiceR  ServiceSelector = "r"

	// ServiceNeverPromote routes to the replicas in failoverPolicy.neverPromote.
	ServiceNeverPromote ServiceSelector = "neverPromote"
)

// ServiceUpdateStrategy is how an additional Service is built from its template.
// +kubebuilder:validation:Enum=patch;replace
type ServiceUpdateStrategy string

// The update strategies.
const (
	// ServicePatch merges the template over the default Services' settings that apply to its type.
	ServicePatch ServiceUpdateStrategy = "patch"
	// ServiceReplace uses only the template, the selector, the port and the operator's labels.
	ServiceReplace ServiceUpdateStrategy = "replace"
)

// ManagedService is an additional Service.
type ManagedService struct {
	// Name is appended to the Cluster's name. It must start with a letter and cannot be rw, ro or r.
	// +kubebuilder:validation:Pattern=`^[a-z]([-a-z0-9]*[a-z0-9])?$`
	// +kubebuilder:validation:MaxLength=40
	// +kubebuilder:validation:XValidation:rule="!(self in ['rw', 'ro', 'r'])",message="rw, ro and r are the default Services: choose another name"
	Name string `json:"name"`

	// SelectorType is where the Service routes: rw to the primary, ro to the replicas, r to all instances,
	// neverPromote to the replicas in failoverPolicy.neverPromote.
	SelectorType ServiceSelector `json:"selectorType"`

	// UpdateStrategy is patch or replace. patch merges serviceTemplate over spec.inheritedMetadata and the shared
	// template, without the fields that do not apply to this Service's type. replace uses only serviceTemplate.
	// Default: patch.
	// +optional
	UpdateStrategy ServiceUpdateStrategy `json:"updateStrategy,omitempty"`

	// ServiceTemplate is the metadata and spec of this Service.
	// +optional
	ServiceTemplate ServiceTemplate `json:"serviceTemplate,omitempty"`
}

// ServiceTemplate customizes a Service.
type ServiceTemplate struct {
	// Metadata is the Service's labels and annotations. It cannot override the operator's.
	// +optional
	Metadata EmbeddedMetadata `json:"metadata,omitempty"`

	// +optional
	Spec ServiceTemplateSpec `json:"spec,omitempty"`
}

// ServiceTemplateSpec is the Service fields that you can set. They have the same meaning as in a Service.
type ServiceTemplateSpec struct {
	// Type of the Service. With NodePort or LoadBalancer, the servers require TLS of all clients, unless
	// spec.mysql sets require_secure_transport. Default: ClusterIP.
	// +kubebuilder:validation:Enum=ClusterIP;NodePort;LoadBalancer;ExternalName
	// +optional
	Type corev1.ServiceType `json:"type,omitempty"`

	// +kubebuilder:validation:Enum=Cluster;Local
	// +optional
	ExternalTrafficPolicy corev1.ServiceExternalTrafficPolicy `json:"externalTrafficPolicy,omitempty"`

	// +kubebuilder:validation:Enum=None;ClientIP
	// +optional
	SessionAffinity corev1.ServiceAffinity `json:"sessionAffinity,omitempty"`

	// +kubebuilder:validation:Enum=SingleStack;PreferDualStack;RequireDualStack
	// +optional
	IPFamilyPolicy corev1.IPFamilyPolicy `json:"ipFamilyPolicy,omitempty"`

	// LoadBalancerSourceRanges are the client networks that the load balancer accepts, in CIDR notation. Default: all.
	// +kubebuilder:validation:MaxItems=256
	// +listType=atomic
	// +optional
	LoadBalancerSourceRanges []string `json:"loadBalancerSourceRanges,omitempty"`

	// LoadBalancerClass chooses the implementation of a Service of the type LoadBalancer.
	// +optional
	LoadBalancerClass *string `json:"loadBalancerClass,omitempty"`

	// ExternalName is the DNS name that a Service of type ExternalName resolves to.
	// +optional
	ExternalName string `json:"externalName,omitempty"`

	// HealthCheckNodePort is the node port for the load balancer's health checks, with externalTrafficPolicy Local.
	// Default: any free port.
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	// +optional
	HealthCheckNodePort int32 `json:"healthCheckNodePort,omitempty"`
}

// ServiceTypesWith maps a template field, by its JSON name, to the Service types that support it. Fields that are not
// listed apply to every type.
var ServiceTypesWith = map[string][]corev1.ServiceType{
	"externalTrafficPolicy":    {corev1.ServiceTypeLoadBalancer, corev1.ServiceTypeNodePort},
	"loadBalancerSourceRanges": {corev1.ServiceTypeLoadBalancer},
	"loadBalancerClass":        {corev1.ServiceTypeLoadBalancer},
	"healthCheckNodePort":      {corev1.ServiceTypeLoadBalancer},
	"externalName":             {corev1.ServiceTypeExternalName},
	"ipFamilyPolicy":           {corev1.ServiceTypeClusterIP, corev1.ServiceTypeLoadBalancer, corev1.ServiceTypeNodePort},
}

// Over merges t over a shared template. A shared field applies only if t does not set it and the Service's type
// supports it.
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
	if has("ipFamilyPolicy") {
		t.IPFamilyPolicy = cmp.Or(t.IPFamilyPolicy, shared.IPFamilyPolicy)
	}
	// healthCheckNodePort and externalName are never shared.
	return t
}

// SpecOf is the merged template of an additional Service.
func (c *Cluster) SpecOf(more ManagedService) ServiceTemplateSpec {
	shared := c.ServiceTemplate().Spec
	if more.UpdateStrategy == ServiceReplace {
		shared = ServiceTemplateSpec{}
	}
	return more.ServiceTemplate.Spec.Over(shared)
}

// ServiceDisabled reports whether a default Service is disabled.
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

// ServiceTemplate is the template shared by the default Services.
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
