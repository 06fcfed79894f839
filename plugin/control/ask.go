package control

import (
	"context"
	"net"
	"time"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/ask"
	"cnmsql.co/operator/internal/protocol/pki"
)

// answerTimeout bounds one query, including the path through the API server.
const answerTimeout = 5 * time.Second

// Dialer opens a connection to a port of a Pod.
type Dialer func(ctx context.Context, namespace, pod string, port int) (net.Conn, error)

// Ask asks the manager of an instance's Pod for a fresh report.
func Ask(ctx context.Context, dial Dialer, c pki.Identity, clusterUID string, pod *corev1.Pod) (*protocol.Report, error) {
	client, err := ask.NewClient(c, func(ctx context.Context, instance string) (net.Conn, error) {
		return dial(ctx, pod.Namespace, instance, api.PortControl)
	})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	return client.Report(ctx, ask.Pod{Instance: pod.Name, UID: string(pod.UID), ClusterUID: clusterUID})
}
