package suite

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/types"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	k8stypes "k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// awayFromHelpers moves the primary to a node where the cluster's DNS does not run, and returns both.
func awayFromHelpers(t *testing.T, e *framework.Environment, key client.ObjectKey) (primary, node string) {
	t.Helper()
	p := withoutHelpers(t, e, key)
	makePrimary(t, e, key, p.Name)
	return p.Name, p.Spec.NodeName
}

// withoutHelpers is an instance on such a node.
func withoutHelpers(t *testing.T, e *framework.Environment, key client.ObjectKey) *corev1.Pod {
	t.Helper()
	busy := map[string]bool{}
	all := &corev1.PodList{}
	must(t, e.Client.List(t.Context(), all))
	for _, p := range all.Items {
		if p.Namespace == "kube-system" {
			busy[p.Spec.NodeName] = true
		}
	}
	pods, err := e.Pods(t.Context(), key)
	must(t, err)
	for n := range pods {
		if !busy[pods[n].Spec.NodeName] {
			return &pods[n]
		}
	}
	t.Fatalf("the cluster's DNS runs on every node with an instance: %v", slices.Sorted(maps.Keys(busy)))
	return nil
}

// The primary's node is drained for maintenance. The primary switches over, and then the disruption budget allows the
// eviction.
func TestADrainedNodeLosesNothing(t *testing.T) {
	quick(featureMaintenance).require(t)
	e, key := shared(t)
	needNodes(t, e, 3)
	before := status(t, e, key).Status
	drained := pod(t, e, key, before.CurrentPrimary)
	uncordon := func(ctx context.Context) {
		_, err := e.Kubectl(ctx, "uncordon", drained.Spec.NodeName)
		must(t, err)
	}
	defer func() { uncordon(context.WithoutCancel(t.Context())) }()
	whileWritingWithoutDivergence(t, e, key, func() {
		_, err := e.Kubectl(t.Context(), "drain", drained.Spec.NodeName, "--ignore-daemonsets", "--delete-emptydir-data",
			"--pod-selector", api.LabelCluster+"="+key.Name, "--timeout", "3m")
		must(t, err)
		// The Pod stops after its handoff, which can be before the successor has recorded its promotion.
		_, err = e.AwaitPrimary(t.Context(), key, drained.Name, readyWithin)
		must(t, err)
		after := status(t, e, key).Status
		if after.CurrentPrimary == drained.Name || after.CurrentPrimaryGeneration != before.CurrentPrimaryGeneration+1 {
			t.Errorf("the primary is %s in generation %d; before %s in %d", after.CurrentPrimary, after.CurrentPrimaryGeneration, before.CurrentPrimary, before.CurrentPrimaryGeneration)
		}
		if after.LastFailoverGeneration != before.LastFailoverGeneration {
			t.Error("the role moved in a failover, not in a switchover")
		}
		maintenance(t, e, key, after.CurrentPrimary)
		uncordon(t.Context())
		ready(t, e, key)
	})
}

// The primary's node and another are drained at once. The primary switches over, and each instance is evicted only once
// the previous one is back.
func TestNodesDrainedAtOnceTakeTurns(t *testing.T) {
	extended(featureMaintenance).require(t)
	e, key := shared(t)
	needNodes(t, e, 3)
	before := status(t, e, key).Status
	nodes := []string{pod(t, e, key, before.CurrentPrimary).Spec.NodeName, pod(t, e, key, replica(t, e, key)).Spec.NodeName}
	uncordon := func(node string) error {
		_, err := e.Kubectl(context.WithoutCancel(t.Context()), "uncordon", node)
		return err
	}
	defer func() { must(t, errors.Join(uncordon(nodes[0]), uncordon(nodes[1]))) }()
	together := watchEvictions(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		drained := make(chan error)
		for _, node := range nodes {
			go func() {
				_, err := e.Kubectl(t.Context(), "drain", node, "--ignore-daemonsets", "--delete-emptydir-data",
					"--pod-selector", api.LabelCluster+"="+key.Name, "--timeout", "4m")
				drained <- errors.Join(err, uncordon(node))
			}()
		}
		must(t, errors.Join(<-drained, <-drained))
	})
	if evicted, broken := together(); evicted < len(nodes) || len(broken) > 0 {
		t.Errorf("%d Pods were evicted; while another was away: %v", evicted, broken)
	}
	if after := status(t, e, key).Status; after.LastFailoverGeneration != before.LastFailoverGeneration {
		t.Error("the role moved in a failover, not in a switchover")
	}
}

// watchEvictions watches a Cluster's Pods until the returned function is called. That returns how many were stopped,
// and which of them while another was not Ready.
func watchEvictions(t *testing.T, e *framework.Environment, key client.ObjectKey) func() (stopped int, together []string) {
	t.Helper()
	w, err := e.Client.Watch(t.Context(), &corev1.PodList{}, client.InNamespace(key.Namespace), client.MatchingLabels{api.LabelCluster: key.Name})
	must(t, err)
	away, stopping := map[string]bool{}, map[k8stypes.UID]bool{}
	var together []string
	done := make(chan struct{})
	go func() {
		defer close(done)
		for event := range w.ResultChan() {
			p, ok := event.Object.(*corev1.Pod)
			if !ok {
				continue
			}
			if p.DeletionTimestamp != nil && !stopping[p.UID] {
				stopping[p.UID] = true
				for name, is := range away {
					if is && name != p.Name {
						together = append(together, p.Name+" while "+name+" was")
					}
				}
			}
			away[p.Name] = p.DeletionTimestamp != nil || !framework.PodReady(p)
		}
	}()
	return func() (int, []string) {
		w.Stop()
		<-done
		return len(stopping), together
	}
}

// maintenance checks that no second instance can be evicted while one is down, except during node maintenance. It
// evicts nothing.
func maintenance(t *testing.T, e *framework.Environment, key client.ObjectKey, instance string) {
	t.Helper()
	evict := func() error {
		return e.Client.SubResource("eviction").Create(t.Context(), pod(t, e, key, instance), &policyv1.Eviction{}, client.DryRunAll)
	}
	window := func(content string) { patch(`{"spec":{"nodeMaintenanceWindow":`+content+`}}`)(t, e, key) }
	eventually := NewWithT(t).Eventually
	eventually(evict, readyWithin, "200ms").Should(MatchError(apierrors.IsTooManyRequests, "refused by the budget"))
	window(`{"inProgress":true}`)
	eventually(evict, readyWithin, "200ms").Should(Succeed())
	if st := status(t, e, key).Status; !strings.Contains(st.PhaseReason, "node maintenance is in progress") {
		t.Errorf("the status does not report it: %s", st.PhaseReason)
	}
	window("null")
	eventually(evict, readyWithin, "200ms").Should(MatchError(apierrors.IsTooManyRequests, "refused by the budget"))
}

// leadFrom runs the leading operator on a node, and a standby on another.
func leadFrom(t *testing.T, e *framework.Environment, node string) {
	t.Helper()
	nodes := labNodes(t, e)
	other := slices.IndexFunc(nodes, func(n corev1.Node) bool { return n.Name != node && len(n.Spec.Taints) == 0 })
	if other < 0 {
		t.Fatal("no other node can run the standby")
	}
	must(t, e.PlaceOperators(t.Context(), node, nodes[other].Name))
}

// A node is partitioned that has one Cluster's primary, another's replica, and the leading operator. The old primary
// becomes read-only before another is writable, and follows it when the node returns. Readers are routed to the replica
// only until the node is known to be lost.
func TestPartitionedNodeLosesNothingAndIsNotRouted(t *testing.T) {
	extended(featureFailover).require(t)
	e, key := shared(t)
	needNodes(t, e, 3)
	c := newCluster("bystander", 3)
	c.Spec.Affinity.PodAntiAffinityType = "required"
	other := createReady(t, e, c)
	primary, node := awayFromHelpers(t, e, key)
	lost := instanceOn(t, e, other, node)
	if status(t, e, other).Status.CurrentPrimary == lost {
		plugin(t, e, other, "promote", other.Name, replica(t, e, other), "--wait")
		ready(t, e, other)
	}
	leadFrom(t, e, node)
	services := []client.ObjectKey{named(other, other.Name+"-ro"), named(other, other.Name+"-r")}
	readFrom := func(s client.ObjectKey, limit string, is types.GomegaMatcher) {
		NewWithT(t).Eventually(func() []string { return endpoints(t, e, s) }, limit, "100ms").Should(is, s.Name)
	}
	for _, s := range services {
		readFrom(s, "20s", ContainElement(lost))
	}
	healed := false
	heal := func() {
		if !healed {
			healed = true
			must(t, e.Lab.Node(context.WithoutCancel(t.Context()), "heal", node))
		}
	}
	defer heal()
	whileWriting(t, e, key, func() {
		must(t, e.Lab.Node(t.Context(), "cut", node))
		cut := time.Now()
		for _, s := range services {
			// The lab marks a node as lost after 16 s without a heartbeat. The Kubernetes default is 50 s.
			readFrom(s, "30s", And(Not(ContainElement(lost)), Not(BeEmpty())))
		}
		t.Logf("%s was removed from the read Services %s after its node was partitioned", lost, time.Since(cut).Round(time.Millisecond))
		_, err := e.AwaitPrimary(t.Context(), key, primary, readyWithin)
		must(t, err)
		heal()
	})
	ready(t, e, other)
	for _, s := range services {
		readFrom(s, "30s", ContainElement(lost))
	}
}

// instanceOn is a Cluster's instance on a node.
func instanceOn(t *testing.T, e *framework.Environment, key client.ObjectKey, node string) string {
	t.Helper()
	pods, err := e.Pods(t.Context(), key)
	must(t, err)
	n := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Spec.NodeName == node })
	if n < 0 {
		t.Fatalf("%s has no instance on %s", key.Name, node)
	}
	return pods[n].Name
}
