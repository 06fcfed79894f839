package framework

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// OperatorReplicas is how many operators config/default runs.
	OperatorReplicas = 2
	// OperatorLease is the name of the leader's Lease.
	OperatorLease = "operator.cnmsql.co"
)

// OperatorPods lists the Pods of the operator in a namespace.
func (e *Environment) OperatorPods(ctx context.Context, namespace string) ([]corev1.Pod, error) {
	pods := &corev1.PodList{}
	if err := e.Client.List(ctx, pods, client.InNamespace(namespace), client.MatchingLabels{"app.kubernetes.io/component": "operator"}); err != nil {
		return nil, fmt.Errorf("listing the operator's Pods: %w", err)
	}
	return pods.Items, nil
}

// OperatorLeader waits until an existing Pod holds the leader's Lease, and returns it. A leader that hangs, or whose
// node is lost, is returned until the standby has taken over.
func (e *Environment) OperatorLeader(ctx context.Context) (leader *corev1.Pod, err error) {
	err = Await(ctx, "an operator to lead", time.Minute, func(ctx context.Context) (bool, string, error) {
		lease := &coordinationv1.Lease{}
		err := e.Client.Get(ctx, client.ObjectKey{Namespace: OperatorNamespace, Name: OperatorLease}, lease)
		if err != nil || lease.Spec.HolderIdentity == nil {
			return false, "the Lease has no holder", client.IgnoreNotFound(err)
		}
		pods, err := e.OperatorPods(ctx, OperatorNamespace)
		name, _, _ := strings.Cut(*lease.Spec.HolderIdentity, "_")
		n := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Name == name && p.DeletionTimestamp == nil })
		if n >= 0 {
			leader = &pods[n]
		}
		return n >= 0, fmt.Sprintf("the holder is %q", name), err
	})
	return leader, err
}

// OperatorContainer selects the container of one operator Pod. Lab.Signal kills, hangs or resumes its First process.
func OperatorContainer(pod *corev1.Pod) Container {
	return Container{Node: pod.Spec.NodeName, Namespace: pod.Namespace, Pod: pod.Name, Name: "operator"}
}

// OperatorLogs returns the logs of all operator Pods in a namespace, one after the other.
func (e *Environment) OperatorLogs(ctx context.Context, namespace string) (string, error) {
	return e.Kubectl(ctx, OperatorLogsCommand(namespace)...)
}

// OperatorLogsCommand returns the kubectl arguments of OperatorLogs.
func OperatorLogsCommand(namespace string) []string {
	return []string{"-n", namespace, "logs", "-l", "app.kubernetes.io/component=operator", "--tail=-1"}
}

// PlaceOperators restarts the operators, one on each of these nodes. The first becomes the leader. A node may be named
// twice. Later Pods, such as the replacement of a lost one, may run anywhere.
func (e *Environment) PlaceOperators(ctx context.Context, nodes ...string) error {
	if err := e.ScaleOperator(ctx, 0); err != nil {
		return err
	}
	for n, node := range nodes {
		if err := e.addOperator(ctx, node, n+1); err != nil {
			return err
		}
		if _, err := e.OperatorLeader(ctx); err != nil {
			return err
		}
	}
	return nil
}

// addOperator scales the operator while all other nodes are tainted. A cordon would start a switchover.
func (e *Environment) addOperator(ctx context.Context, node string, replicas int) error {
	const taint = "e2e.cnmsql.co/elsewhere"
	// kubectl fails for the nodes that do not have the taint, and still removes it from the others.
	defer func() { _, _ = e.Kubectl(context.WithoutCancel(ctx), "taint", "nodes", "--all", taint+"-") }()
	if _, err := e.Kubectl(ctx, "taint", "nodes", "--all", "--overwrite", taint+"=:NoSchedule"); err != nil {
		return err
	}
	if _, err := e.Kubectl(ctx, "taint", "nodes", node, taint+"-"); err != nil {
		return err
	}
	return e.ScaleOperator(ctx, replicas)
}
