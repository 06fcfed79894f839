package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/framework"
)

// errMisplaced means that the leader changed between the preparation of a run and its fault. The run is repeated.
var errMisplaced = errors.New("the operator's leader or DNS has moved")

// nodeFault fails a node. undo is the lab command that restores it.
type nodeFault struct {
	do   func(ctx context.Context, lab framework.Lab, node string) error
	undo string
}

var (
	crashed   = nodeFault{func(ctx context.Context, lab framework.Lab, node string) error { return lab.PowerOff(ctx, node) }, "start"}
	unplugged = nodeFault{func(ctx context.Context, lab framework.Lab, node string) error { return lab.Node(ctx, "cut", node) }, "heal"}
)

// placing decides which node a way fails.
type placing struct {
	// choose returns the instance that must be the primary. It may move the operators.
	choose func(ctx context.Context, primary string) (string, error)
	// holds checks just before the fault that the node still qualifies.
	holds func(ctx context.Context, node string) (bool, error)
}

// nodeWay fails the node of a plain primary. It first moves the primary to a node without DNS, because losing that is a
// different experiment.
func (b *bench) nodeWay(fault nodeFault, instances []string, primary func(context.Context) (string, error), move func(ctx context.Context, primary, other string) error) way {
	return b.placedWay(fault, placing{
		choose: func(ctx context.Context, now string) (string, error) { return b.alone(ctx, now, instances) },
		holds:  func(context.Context, string) (bool, error) { return true, nil },
	}, primary, move)
}

// awayFromLeader places a Cluster's primary on a node without the operator's leader and DNS.
func (b *bench) awayFromLeader(key client.ObjectKey) placing {
	return placing{
		choose: func(ctx context.Context, _ string) (string, error) {
			if err := b.e.OperatorReady(ctx); err != nil {
				return "", err
			}
			pod, err := b.e.Expendable(ctx, key)
			if err != nil {
				return "", err
			}
			if pod == nil {
				return "", errors.New("each instance shares its node with another, the operator's leader or DNS; use three nodes")
			}
			return pod.Name, nil
		},
		holds: func(ctx context.Context, node string) (bool, error) {
			p, err := b.e.Placement(ctx)
			return err == nil && !p.Needs(node), err
		},
	}
}

// withLeader places a Cluster's primary and the operator's leader on one node, and the standby and DNS on others.
func (b *bench) withLeader(key client.ObjectKey) placing {
	return placing{
		choose: func(ctx context.Context, _ string) (string, error) {
			if err := b.e.OperatorReady(ctx); err != nil {
				return "", err
			}
			pod, err := b.e.BesideLeader(ctx, key)
			if err != nil {
				return "", err
			}
			return pod.Name, nil
		},
		holds: func(ctx context.Context, node string) (bool, error) {
			p, err := b.e.Placement(ctx)
			return err == nil && p.LeadsOnlyFrom(node), err
		},
	}
}

func (b *bench) placedWay(fault nodeFault, where placing, primary func(context.Context) (string, error), move func(ctx context.Context, primary, other string) error) way {
	lost := ""
	restore := func(ctx context.Context) error {
		node := lost
		if lost = ""; node == "" {
			return nil
		}
		return b.e.Lab.Node(ctx, fault.undo, node)
	}
	return way{
		prepare: func(ctx context.Context) error {
			now, err := primary(ctx)
			if err != nil {
				return err
			}
			to, err := where.choose(ctx, now)
			if err != nil || to == now {
				return err
			}
			return move(ctx, now, to)
		},
		do: func(ctx context.Context, _ *timeline, primary, _ string) error {
			node, err := b.nodeOf(ctx, primary)
			if err != nil {
				return err
			}
			switch holds, err := where.holds(ctx, node); {
			case err != nil:
				return err
			case !holds:
				return errMisplaced
			}
			lost = node
			return fault.do(ctx, b.e.Lab, node)
		},
		heal:    func(ctx context.Context, _ string) error { return restore(ctx) },
		cleanUp: restore,
	}
}

// nodeOf returns a Pod's node.
func (b *bench) nodeOf(ctx context.Context, pod string) (string, error) {
	p := &corev1.Pod{}
	if err := b.e.Client.Get(ctx, podKey(pod), p); err != nil {
		return "", fmt.Errorf("reading Pod %s: %w", pod, err)
	}
	return p.Spec.NodeName, nil
}

// alone returns a plain server on a node without DNS or another server. It prefers the current primary.
func (b *bench) alone(ctx context.Context, primary string, instances []string) (string, error) {
	all := &corev1.PodList{}
	if err := b.e.Client.List(ctx, all); err != nil {
		return "", fmt.Errorf("listing Pods: %w", err)
	}
	hosted := map[string]int{}
	for i := range all.Items {
		if p := &all.Items[i]; p.Labels["k8s-app"] == "kube-dns" || p.Namespace == namespace && slices.Contains(instances, p.Name) {
			hosted[p.Spec.NodeName]++
		}
	}
	for _, name := range append([]string{primary}, instances...) {
		node, err := b.nodeOf(ctx, name)
		if err != nil || hosted[node] == 1 {
			return name, err
		}
	}
	return "", fmt.Errorf("each of %s shares its node with another of them or the cluster's DNS", strings.Join(instances, ", "))
}
