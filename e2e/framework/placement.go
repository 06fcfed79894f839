package framework

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Placement is where the programs run that a failover depends on.
type Placement struct {
	// Leader is the leading operator's Pod, and Standbys are the other operators that are Ready.
	Leader   corev1.Pod
	Standbys []corev1.Pod
	// DNS are the nodes with a DNS server.
	DNS []string
}

// Needs reports whether a node runs the leading operator or DNS.
func (p *Placement) Needs(node string) bool {
	return p.Leader.Spec.NodeName == node || slices.Contains(p.DNS, node)
}

// LeadsOnlyFrom reports whether the loss of a node takes the leader, and leaves a standby and DNS.
func (p *Placement) LeadsOnlyFrom(node string) bool {
	return p.Leader.Spec.NodeName == node && !slices.Contains(p.DNS, node) &&
		slices.ContainsFunc(p.Standbys, func(s corev1.Pod) bool { return s.Spec.NodeName != node })
}

// Placement waits until an operator leads, and returns where the operators and DNS run.
func (e *Environment) Placement(ctx context.Context) (*Placement, error) {
	leader, err := e.OperatorLeader(ctx)
	if err != nil {
		return nil, err
	}
	operators, err := e.OperatorPods(ctx, OperatorNamespace)
	if err != nil {
		return nil, err
	}
	dns := &corev1.PodList{}
	if err := e.Client.List(ctx, dns, client.InNamespace("kube-system"), client.MatchingLabels{"k8s-app": "kube-dns"}); err != nil {
		return nil, fmt.Errorf("listing the DNS servers: %w", err)
	}
	p := &Placement{Leader: *leader}
	p.Standbys = slices.DeleteFunc(operators, func(o corev1.Pod) bool {
		return o.UID == leader.UID || o.DeletionTimestamp != nil || !PodReady(&o)
	})
	for i := range dns.Items {
		p.DNS = append(p.DNS, dns.Items[i].Spec.NodeName)
	}
	return p, nil
}

// Expendable returns an instance's Pod whose node runs no other instance of its Cluster, no leading operator and no
// DNS. It prefers the primary, and returns nil if there is none.
func (e *Environment) Expendable(ctx context.Context, key client.ObjectKey) (*corev1.Pod, error) {
	p, err := e.Placement(ctx)
	if err != nil {
		return nil, err
	}
	primary, pods, err := e.aloneOnTheirNodes(ctx, key)
	if err != nil {
		return nil, err
	}
	var found *corev1.Pod
	for i := range pods {
		if !p.Needs(pods[i].Spec.NodeName) && (found == nil || pods[i].Name == primary) {
			found = &pods[i]
		}
	}
	return found, nil
}

// aloneOnTheirNodes returns a Cluster's primary, and its instances' Pods that share their node with no other.
func (e *Environment) aloneOnTheirNodes(ctx context.Context, key client.ObjectKey) (primary string, pods []corev1.Pod, err error) {
	c, err := e.Cluster(ctx, key)
	if err != nil {
		return "", nil, err
	}
	if pods, err = e.Pods(ctx, key); err != nil {
		return "", nil, err
	}
	pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return !slices.Contains(c.Status.InstanceNames, p.Name) })
	hosted := map[string]int{}
	for i := range pods {
		hosted[pods[i].Spec.NodeName]++
	}
	return c.Status.CurrentPrimary, slices.DeleteFunc(pods, func(p corev1.Pod) bool { return hosted[p.Spec.NodeName] > 1 }), nil
}

// BesideLeader returns an instance's Pod whose node runs the leading operator, but neither DNS nor the standby. If there
// is none, it moves both operators to nodes without DNS, so that they only swap roles when the leader's node is lost.
func (e *Environment) BesideLeader(ctx context.Context, key client.ObjectKey) (*corev1.Pod, error) {
	p, err := e.Placement(ctx)
	if err != nil {
		return nil, err
	}
	_, pods, err := e.aloneOnTheirNodes(ctx, key)
	if err != nil {
		return nil, err
	}
	pods = slices.DeleteFunc(pods, func(pod corev1.Pod) bool { return slices.Contains(p.DNS, pod.Spec.NodeName) })
	if len(pods) < 2 {
		return nil, fmt.Errorf("%s needs two instances on nodes of their own without DNS, and has %d", key.Name, len(pods))
	}
	i := max(0, slices.IndexFunc(pods, func(pod corev1.Pod) bool { return pod.Spec.NodeName == p.Leader.Spec.NodeName }))
	if p.LeadsOnlyFrom(pods[i].Spec.NodeName) {
		return &pods[i], nil
	}
	return &pods[i], e.PlaceOperators(ctx, pods[i].Spec.NodeName, pods[(i+1)%len(pods)].Spec.NodeName)
}
