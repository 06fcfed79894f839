package framework

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// PowerOff crashes a node after taking its link down. With "kill" alone, its dying processes may still close their
// connections, which a lost machine never does. Node "start" undoes it.
func (l Lab) PowerOff(ctx context.Context, node string) error {
	if err := l.Node(ctx, "cut", node); err != nil {
		return err
	}
	return l.Node(ctx, "kill", node)
}

// signalAPI finds the API server by its process name, in the lab's PID namespace.
const signalAPI = `for d in /proc/[0-9]*; do
  if [ "$(cat "$d/comm" 2>/dev/null)" = kube-apiserver ]; then kill "-$1" "${d#/proc/}" && echo "process ${d#/proc/}"; fi
done | grep .`

// SignalAPIServer sends a signal to the lab's API server, and returns which process that was.
func (l Lab) SignalAPIServer(ctx context.Context, signal string) (string, error) {
	out, err := l.Exec(ctx, "cp", "sh", "-c", signalAPI, "sh", signal)
	return strings.TrimSpace(out), err
}

// RememberHealth notes the Deployments that are available. The returned function waits until they are available again,
// and every node is Ready.
func (e *Environment) RememberHealth(ctx context.Context) (await func(context.Context) error, err error) {
	before, err := e.availableDeployments(ctx)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) error {
		return Await(ctx, "the lab to recover", 3*time.Minute, func(ctx context.Context) (bool, string, error) {
			nodes := &corev1.NodeList{}
			if err := e.Client.List(ctx, nodes); err != nil {
				return false, "", err
			}
			// Kubernetes taints a node that is not Ready.
			if i := slices.IndexFunc(nodes.Items, func(n corev1.Node) bool { return slices.ContainsFunc(n.Spec.Taints, isOutage) }); i >= 0 {
				return false, nodes.Items[i].Name + " is not Ready", nil
			}
			now, err := e.availableDeployments(ctx)
			missing := slices.DeleteFunc(slices.Clone(before), func(d client.ObjectKey) bool { return slices.Contains(now, d) })
			return len(missing) == 0, fmt.Sprintf("not available: %v", missing), err
		})
	}, nil
}

func isOutage(t corev1.Taint) bool {
	return t.Key == corev1.TaintNodeNotReady || t.Key == corev1.TaintNodeUnreachable
}

func (e *Environment) availableDeployments(ctx context.Context) (available []client.ObjectKey, err error) {
	list := &appsv1.DeploymentList{}
	if err := e.Client.List(ctx, list); err != nil {
		return nil, fmt.Errorf("listing Deployments: %w", err)
	}
	for i := range list.Items {
		if d := &list.Items[i]; d.DeletionTimestamp == nil && d.Status.AvailableReplicas >= *d.Spec.Replicas {
			available = append(available, client.ObjectKeyFromObject(d))
		}
	}
	return available, nil
}
