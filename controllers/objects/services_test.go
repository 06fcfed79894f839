package objects_test

import (
	"reflect"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
)

func TestMaxReadyLagRoutesReadsOnlyToReadyPods(t *testing.T) {
	c := minimal()
	published := func() (names []string) {
		for _, s := range objects.RoleServices(c) {
			if s.Spec.PublishNotReadyAddresses {
				names = append(names, s.Name)
			}
		}
		return names
	}
	if got := published(); !slices.Equal(got, []string{"c1-ro", "c1-r"}) {
		t.Errorf("without maxReadyLag, %v route to Pods that are not Ready", got)
	}
	c.Spec.Replication.MaxReadyLag = &metav1.Duration{Duration: 30 * time.Second}
	if got := published(); len(got) > 0 {
		t.Errorf("with maxReadyLag, %v route to Pods that are not Ready", got)
	}
}

func TestEachFieldOfATemplateReachesTheService(t *testing.T) {
	c := minimal()
	template := api.ServiceTemplateSpec{
		Type: corev1.ServiceTypeLoadBalancer, ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicyLocal, SessionAffinity: corev1.ServiceAffinityClientIP,
		LoadBalancerSourceRanges: []string{"10.0.0.0/8"}, LoadBalancerClass: new("internal"), ExternalName: "db.example.com", HealthCheckNodePort: 31000,
	}
	c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{
		Template:   &api.ServiceTemplate{Spec: template},
		Additional: []api.ManagedService{{Name: "own", SelectorType: api.ServiceRW, UpdateStrategy: api.ServiceReplace, ServiceTemplate: api.ServiceTemplate{Spec: template}}},
	}}
	for _, s := range objects.RoleServices(c) {
		want := template
		if s.Name != "c1-own" {
			// Only one Service can have that port, and a Service with a selector has no external name.
			want.HealthCheckNodePort, want.ExternalName = 0, ""
		}
		if got := templateOf(s); !reflect.DeepEqual(got, want) || len(s.Spec.Ports) != 1 || s.Spec.Ports[0].Port != api.PortMySQL {
			t.Errorf("%s: %+v", s.Name, s.Spec)
		}
	}
}

// A Service gets all of its own template, but only those shared fields that its type allows. The API server would
// reject the others.
func TestServiceInheritsOnlyFieldsValidForItsType(t *testing.T) {
	shared := api.ServiceTemplateSpec{
		Type: corev1.ServiceTypeLoadBalancer, ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicyLocal, SessionAffinity: corev1.ServiceAffinityClientIP,
		LoadBalancerSourceRanges: []string{"10.0.0.0/8"}, LoadBalancerClass: new("internal"),
	}
	for name, tc := range map[string]struct{ own, want api.ServiceTemplateSpec }{
		"nothing of its own": {api.ServiceTemplateSpec{}, shared},
		"inside": {
			api.ServiceTemplateSpec{Type: corev1.ServiceTypeClusterIP},
			api.ServiceTemplateSpec{Type: corev1.ServiceTypeClusterIP, SessionAffinity: corev1.ServiceAffinityClientIP},
		},
		"on the nodes": {
			api.ServiceTemplateSpec{Type: corev1.ServiceTypeNodePort},
			api.ServiceTemplateSpec{Type: corev1.ServiceTypeNodePort, ExternalTrafficPolicy: shared.ExternalTrafficPolicy, SessionAffinity: corev1.ServiceAffinityClientIP},
		},
		"for others": {
			api.ServiceTemplateSpec{LoadBalancerSourceRanges: []string{"10.1.0.0/16"}, LoadBalancerClass: new("public")},
			api.ServiceTemplateSpec{
				Type: shared.Type, ExternalTrafficPolicy: shared.ExternalTrafficPolicy, SessionAffinity: shared.SessionAffinity,
				LoadBalancerSourceRanges: []string{"10.1.0.0/16"}, LoadBalancerClass: new("public"),
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := minimal()
			c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{
				Template:   &api.ServiceTemplate{Spec: shared},
				Additional: []api.ManagedService{{Name: "own", SelectorType: api.ServiceRW, ServiceTemplate: api.ServiceTemplate{Spec: tc.own}}},
			}}
			all := objects.RoleServices(c)
			if got := templateOf(all[len(all)-1]); !reflect.DeepEqual(got, tc.want) {
				t.Errorf("it is %+v, want %+v", got, tc.want)
			}
		})
	}
}

// templateOf returns the fields of a Service that a template can set.
func templateOf(s *corev1.Service) api.ServiceTemplateSpec {
	return api.ServiceTemplateSpec{
		Type: s.Spec.Type, ExternalTrafficPolicy: s.Spec.ExternalTrafficPolicy, SessionAffinity: s.Spec.SessionAffinity,
		LoadBalancerSourceRanges: s.Spec.LoadBalancerSourceRanges, LoadBalancerClass: s.Spec.LoadBalancerClass,
		ExternalName: s.Spec.ExternalName, HealthCheckNodePort: s.Spec.HealthCheckNodePort,
	}
}

// A member that is not ONLINE must get no reads, yet its peers must reach it so that it can join.
func TestInAGroupOnlyInstanceServicesIgnoreReadiness(t *testing.T) {
	c := &api.Cluster{}
	c.Name, c.Spec.Replication.Mode = "c1", api.ReplicationGroup
	c.Default()
	for _, s := range objects.RoleServices(c) {
		if s.Spec.PublishNotReadyAddresses {
			t.Errorf("%s routes to Pods that are not Ready", s.Name)
		}
	}
	if !objects.InstanceService(c, "c1-2").Spec.PublishNotReadyAddresses {
		t.Error("the name of an instance that is not Ready does not resolve")
	}
	want := []corev1.HostAlias{{IP: "127.0.0.1", Hostnames: []string{c.InstanceHost("c1-2")}}}
	if got := objects.Pod(c, "c1-2", objects.Options{}).Spec.HostAliases; !reflect.DeepEqual(got, want) {
		t.Errorf("a member's own name is not local: %v", got)
	}
}

func TestWriteServicesOfAReplicaClusterRouteOnlyInAHandover(t *testing.T) {
	c := minimal()
	c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{Additional: []api.ManagedService{{Name: "own", SelectorType: api.ServiceRW}}}}
	for _, tc := range []struct {
		status api.ReplicaStatus
		routes int
	}{
		{api.ReplicaStatus{State: api.ReplicaDemoting}, 2},
		{api.ReplicaStatus{State: api.ReplicaFollowing, Handover: true}, 2},
		{api.ReplicaStatus{State: api.ReplicaFollowing}, 0},
		{api.ReplicaStatus{State: api.ReplicaPromoting}, 0},
		{api.ReplicaStatus{State: api.ReplicaPromoted}, 2},
	} {
		c.Status.Replica = &tc.status
		roles := map[string]int{}
		for _, s := range objects.RoleServices(c) {
			roles[s.Spec.Selector[api.LabelRole]]++
		}
		// Only -r selects every role.
		if roles[api.RolePrimary] != tc.routes || roles[""] != 1 {
			t.Errorf("%+v: the Services select %v", tc.status, roles)
		}
	}
}

func TestIPFamilyPolicyReachesTheServicesThatHaveAnAddress(t *testing.T) {
	const dual, single = corev1.IPFamilyPolicyPreferDualStack, corev1.IPFamilyPolicySingleStack
	c := minimal()
	c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{
		Template: &api.ServiceTemplate{Spec: api.ServiceTemplateSpec{IPFamilyPolicy: dual}},
		Additional: []api.ManagedService{
			{Name: "inherits"},
			{Name: "own", ServiceTemplate: api.ServiceTemplate{Spec: api.ServiceTemplateSpec{IPFamilyPolicy: single}}},
			{Name: "alias", ServiceTemplate: api.ServiceTemplate{Spec: api.ServiceTemplateSpec{Type: corev1.ServiceTypeExternalName}}},
		},
	}}
	want := map[string]corev1.IPFamilyPolicy{"c1-rw": dual, "c1-ro": dual, "c1-r": dual, "c1-inherits": dual, "c1-own": single}
	for _, s := range objects.RoleServices(c) {
		if got := ptr.Deref(s.Spec.IPFamilyPolicy, ""); got != want[s.Name] {
			t.Errorf("%s has the policy %q, want %q", s.Name, got, want[s.Name])
		}
	}
}

func TestAnInstanceServiceWithAnAddressForwardsTheRoleStream(t *testing.T) {
	c := &api.Cluster{}
	c.Spec.Managed = &api.ManagedConfiguration{Services: &api.ManagedServices{InstanceServices: api.InstanceServiceClusterIP}}
	ports := objects.InstanceService(c, "c-1").Spec.Ports
	if last := ports[len(ports)-1]; last.Port != 13366 || last.TargetPort.IntVal != 13366 {
		t.Errorf("got %v", ports)
	}
}
