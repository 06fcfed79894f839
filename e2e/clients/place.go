package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"cnmsql.co/operator/e2e/framework"
)

// placement names the primary, its node, and the node that the clients run on.
type placement struct{ primary, lost, survivor string }

// place moves the primary off the nodes of DNS and the leading operator, because losing those is a different experiment.
func (b *bench) place(ctx context.Context) (placement, error) {
	if err := b.e.OperatorReady(ctx); err != nil {
		return placement{}, err
	}
	c, err := b.e.Cluster(ctx, cluster)
	if err != nil {
		return placement{}, err
	}
	leader, err := b.e.OperatorLeader(ctx)
	if err != nil {
		return placement{}, err
	}
	pods := &corev1.PodList{}
	if err := b.e.Client.List(ctx, pods); err != nil {
		return placement{}, fmt.Errorf("listing Pods: %w", err)
	}
	p, err := choose(pods.Items, leader.Name, append([]string{c.Status.CurrentPrimary}, c.Status.InstanceNames...))
	if err != nil || p.primary == c.Status.CurrentPrimary {
		return p, err
	}
	if _, err := b.e.Plugin(ctx, cluster.Namespace, "promote", cluster.Name, p.primary, "--wait"); err != nil {
		return p, err
	}
	return p, b.e.AwaitUnharmed(ctx, cluster, readyWithin, b.progress)
}

// choose returns the first of the candidates whose node has neither DNS nor the leader's Pod.
func choose(pods []corev1.Pod, leader string, candidates []string) (placement, error) {
	needed, nodes := map[string]bool{}, map[string]string{}
	for n := range pods {
		switch p := &pods[n]; {
		case p.Namespace == "kube-system", p.Namespace == framework.OperatorNamespace && p.Name == leader:
			needed[p.Spec.NodeName] = true
		case p.Namespace == cluster.Namespace:
			nodes[p.Name] = p.Spec.NodeName
		}
	}
	for _, primary := range candidates {
		lost := nodes[primary]
		other := slices.IndexFunc(candidates, func(name string) bool { return nodes[name] != "" && nodes[name] != lost })
		if lost != "" && !needed[lost] && other >= 0 {
			return placement{primary: primary, lost: lost, survivor: nodes[candidates[other]]}, nil
		}
	}
	return placement{}, errors.New("every instance shares its node with DNS or the leading operator")
}
