package framework

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/e2e/internal/sysbench"
)

// Sysbench returns a client for a Service with a cluster IP. It runs in the network of the lab's control plane, where
// Database.Open also connects from, but without the proxy through the lab's socket.
func (e *Environment) Sysbench(ctx context.Context, d *Database, service string, tables, rows int) (sysbench.Client, error) {
	s := &corev1.Service{}
	if err := e.Client.Get(ctx, client.ObjectKey{Namespace: d.cluster.Namespace, Name: service}, s); err != nil {
		return sysbench.Client{}, fmt.Errorf("reading Service %s: %w", service, err)
	}
	return sysbench.Client{
		Prefix: []string{e.Lab.Script, "exec", "cp"}, Host: s.Spec.ClusterIP, Port: 3306,
		User: d.user, Password: d.password, Schema: d.name, Tables: tables, Rows: rows,
	}, nil
}
