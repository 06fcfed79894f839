package topology

import (
	"fmt"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

func TestAZoneIsSharedOnlyIfAnotherIsKnown(t *testing.T) {
	g, c := NewWithT(t), aCluster()
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
	c.Status.CurrentPrimary, c.Status.InstanceNames = "c1-1", []string{"c1-1", "c1-2", "c1-3"}
	// Each letter is the zone of a node, or - for none. The first three nodes have the instances.
	for zones, want := range map[string]*snapshot.SharedZone{
		"abc": nil, "abb": nil, "aaa": nil, "aaa-": nil, "--ab": nil,
		"aab":  {Name: "a", Replicas: []string{"c1-2"}},
		"aaab": {Name: "a", Replicas: []string{"c1-2", "c1-3"}},
	} {
		var nodes []client.Object
		pods := map[string]*corev1.Pod{}
		for n, zone := range zones {
			node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint("node-", n)}}
			if zone != '-' {
				node.Labels = map[string]string{corev1.LabelTopologyZone: string(zone)}
			}
			nodes, pods[fmt.Sprint("c1-", n+1)] = append(nodes, node), &corev1.Pod{Spec: corev1.PodSpec{NodeName: node.Name}}
		}
		cache := newBench(t, nodes...).Server.Client
		g.Expect((&Reconciler{Nodes: cache}).sharedZone(t.Context(), c, pods)).To(Equal(want), zones)
		g.Expect((&Reconciler{Nodes: withoutNodes{cache}}).sharedZone(t.Context(), c, pods)).To(BeNil(), zones)
		g.Expect((&Reconciler{}).sharedZone(t.Context(), c, pods)).To(BeNil(), zones)
	}
}
