package cmd

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/plugin/control"
)

func metricsCommand(o Options) *cobra.Command {
	return &cobra.Command{
		Use:               "metrics [CLUSTER [INSTANCE]]",
		Short:             "Print an instance's Prometheus metrics",
		Long:              "Print the metrics of an instance, by default the primary, including those of custom queries. " + namesInstance + " " + namesCluster,
		Example:           "  kubectl cnmsql metrics demo 2 | grep lag",
		Args:              arguments(0, 2),
		ValidArgsFunction: complete(o),
		RunE:              func(cmd *cobra.Command, args []string) error { return printMetrics(cmd.Context(), o, args) },
	}
}

func printMetrics(ctx context.Context, o Options, args []string) error {
	c, namespace, err := o.Connect()
	if err != nil {
		return err
	}
	cluster, names, err := instancesOf(ctx, c, namespace, args)
	if err != nil {
		return err
	}
	instance := cmp.Or(first(names), cluster.Status.CurrentPrimary)
	if instance == "" {
		return fmt.Errorf("there is no primary: specify an instance; %s", existingInstances(cluster))
	}
	certificate, err := metricsCertificate(ctx, c, cluster)
	if err != nil {
		return err
	}
	dial, err := o.Dial()
	if err != nil {
		return err
	}
	pod := &corev1.Pod{}
	pod.Namespace, pod.Name = namespace, instance
	if err := control.Metrics(ctx, dial, certificate, pod, o.dataOut()); err != nil {
		return fmt.Errorf("reading the metrics of %s: %w", instance, permitted(err, "forward ports"))
	}
	return nil
}

// metricsCertificate returns the Secret with the client certificate for metrics, or nil if they are served without TLS.
func metricsCertificate(ctx context.Context, c client.Reader, cluster *api.Cluster) (*corev1.Secret, error) {
	if !cluster.MetricsTLSEnabled() {
		return nil, nil
	}
	name, certificate := cluster.MetricsTLSSecretName(), &corev1.Secret{}
	if err := c.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: name}, certificate); err != nil {
		return nil, fmt.Errorf("reading the client certificate for metrics: %w", permitted(err, "read the Secret "+name))
	}
	return certificate, nil
}
