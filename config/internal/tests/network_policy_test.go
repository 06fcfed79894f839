package tests

import (
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// pod is one end of a connection.
type pod struct {
	namespace string
	labels    map[string]string
	ports     []corev1.ContainerPort
}

// takes reports whether a policy admits a connection. The policy must select only the Pod to.
func takes(t *testing.T, p *networkingv1.NetworkPolicy, from, to pod, port int32) bool {
	t.Helper()
	if !selects(t, &p.Spec.PodSelector, to.labels) || p.Namespace != to.namespace || !slices.Equal(p.Spec.PolicyTypes, []networkingv1.PolicyType{networkingv1.PolicyTypeIngress}) {
		t.Fatalf("the policy does not concern %v in %s", to.labels, to.namespace)
	}
	return slices.ContainsFunc(p.Spec.Ingress, func(rule networkingv1.NetworkPolicyIngressRule) bool {
		opens := slices.ContainsFunc(rule.Ports, func(o networkingv1.NetworkPolicyPort) bool {
			if o.Port.StrVal == "" {
				return o.Port.IntVal == port
			}
			named := slices.IndexFunc(to.ports, func(c corev1.ContainerPort) bool { return c.Name == o.Port.StrVal })
			if named < 0 {
				t.Fatalf("the Pods have no port %s", o.Port)
			}
			return to.ports[named].ContainerPort == port
		})
		return opens && (len(rule.From) == 0 || slices.ContainsFunc(rule.From, func(peer networkingv1.NetworkPolicyPeer) bool {
			here := peer.NamespaceSelector == nil && from.namespace == p.Namespace ||
				peer.NamespaceSelector != nil && selects(t, peer.NamespaceSelector, labels.Set{corev1.LabelMetadataName: from.namespace})
			return here && (peer.PodSelector == nil || selects(t, peer.PodSelector, from.labels))
		}))
	})
}

func selects(t *testing.T, s *metav1.LabelSelector, set labels.Set) bool {
	t.Helper()
	selector, err := metav1.LabelSelectorAsSelector(s)
	if err != nil {
		t.Fatal(err)
	}
	return selector.Matches(set)
}

// operatorPod is a Pod of an overlay's Deployment.
func operatorPod(t *testing.T, o overlay) pod {
	t.Helper()
	d := named[*appsv1.Deployment](t, o, "operator")
	return pod{d.Namespace, d.Spec.Template.Labels, d.Spec.Template.Spec.Containers[0].Ports}
}

// The port numbers are those that the operator is configured to listen on.
func TestOperatorNetworkPolicyAdmitsItsClients(t *testing.T) {
	const webhook, metrics, probes = 10250, 8443, 8081
	for _, name := range []string{"default high-availability network-policy", "namespaced high-availability network-policy"} {
		o := build(t, name)
		p, to := of[*networkingv1.NetworkPolicy](t, o)[0], operatorPod(t, o)
		apiServer, prometheus, anybody := pod{}, pod{namespace: "monitoring"}, pod{namespace: "shop"}
		for _, tc := range []struct {
			from pod
			port int32
			want bool
		}{
			{apiServer, webhook, true}, {anybody, webhook, true}, {prometheus, metrics, true},
			{anybody, metrics, false}, {pod{namespace: to.namespace, labels: to.labels}, metrics, false}, {anybody, probes, false},
		} {
			if got := takes(t, p, tc.from, to, tc.port); got != tc.want {
				t.Errorf("%s: from %+v to %d: %t", name, tc.from, tc.port, got)
			}
		}
	}
}

func TestInstanceNetworkPolicyAdmitsItsClients(t *testing.T) {
	p := &networkingv1.NetworkPolicy{}
	unmarshal(t, read(t, "samples/network_policy.yaml"), p)
	p.Namespace = "shop"
	instance := func(cluster, name string) pod {
		c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: cluster}}
		c.Default()
		made := objects.Pod(c, name, objects.Options{OperatorImage: "operator"})
		return pod{made.Namespace, made.Labels, made.Spec.Containers[0].Ports}
	}
	operator, to, peer := operatorPod(t, build(t, "default")), instance("demo", "demo-2"), instance("demo", "demo-1")
	client, foreign, impostor := pod{namespace: "shop"}, pod{namespace: "till"}, pod{namespace: "shop", labels: operator.labels}
	for _, tc := range []struct {
		name string
		from pod
		may  []int32
	}{
		{"a client", client, []int32{api.PortMySQL, rolestream.Port}},
		{"a Pod of another namespace", foreign, nil},
		{"another instance", peer, []int32{api.PortMySQL, api.PortControl, rolestream.Port}},
		{"another Cluster's instance, which is a client like any other", instance("other", "other-1"), []int32{api.PortMySQL, rolestream.Port}},
		{"the operator", operator, []int32{api.PortControl}},
		{"a Pod with the operator's labels", impostor, []int32{api.PortMySQL, rolestream.Port}},
		{"something else of the operator's namespace", pod{namespace: operator.namespace}, nil},
		{"Prometheus", pod{namespace: "monitoring"}, []int32{api.PortMetrics}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			for _, port := range []int32{api.PortMySQL, api.PortControl, api.PortProbes, api.PortMetrics, rolestream.Port} {
				if got := takes(t, p, tc.from, to, port); got != slices.Contains(tc.may, port) {
					t.Errorf("to port %d: %t", port, got)
				}
			}
		})
	}
}

func TestThePoliciesAllowBackupTrafficAndNoMore(t *testing.T) {
	instances, backups := &networkingv1.NetworkPolicy{}, &networkingv1.NetworkPolicy{}
	unmarshal(t, read(t, "samples/network_policy.yaml"), instances)
	unmarshal(t, read(t, "samples/network_policy_backup.yaml"), backups)
	instances.Namespace, backups.Namespace = "shop", "shop"
	instances.Spec.Ingress = instances.Spec.Ingress[1:] // Without the rule for all clients of the namespace.
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "demo"}}
	c.Default()
	made := objects.Pod(c, "demo-1", objects.Options{OperatorImage: "operator"})
	instance, operator := pod{made.Namespace, made.Labels, made.Spec.Containers[0].Ports}, operatorPod(t, build(t, "default"))
	backup, client := pod{namespace: "shop", labels: map[string]string{api.LabelBackupCluster: "demo"}}, pod{namespace: "shop"}
	for _, tc := range []struct {
		policy   *networkingv1.NetworkPolicy
		from, to pod
		port     int32
		want     bool
	}{
		{instances, backup, instance, api.PortMySQL, true},
		{instances, backup, instance, api.PortControl, true},
		{instances, backup, instance, api.PortProbes, false},
		{backups, operator, backup, api.PortProbes, true},
		{backups, instance, backup, protocol.StorePort, true},
		{backups, client, backup, api.PortProbes, false},
		{backups, client, backup, protocol.StorePort, false},
	} {
		if got := takes(t, tc.policy, tc.from, tc.to, tc.port); got != tc.want {
			t.Errorf("from %v to port %d of %v: %t", tc.from.labels, tc.port, tc.to.labels, got)
		}
	}
}

// The operator must listen on the ports that the Deployment declares. Policies, Services and probes refer to them by
// name.
func TestTheOperatorListensOnThePortsThatItNames(t *testing.T) {
	inEach(t, func(t *testing.T, o overlay) {
		container := named[*appsv1.Deployment](t, o, "operator").Spec.Template.Spec.Containers[0]
		if !slices.Contains(container.Args, "--metrics-bind-address=:8443") {
			t.Errorf("metrics: %v", container.Args)
		}
		numbers := map[string]int32{"metrics": 8443, "webhook": 10250, "probes": 8081}
		for _, p := range container.Ports {
			if numbers[p.Name] != p.ContainerPort {
				t.Errorf("port %s is %d", p.Name, p.ContainerPort)
			}
			delete(numbers, p.Name)
		}
		if len(numbers) > 0 {
			t.Errorf("without %v", numbers)
		}
	})
}
