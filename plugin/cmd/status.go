package cmd

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/plugin/view"
)

func statusCommand(o Options) *cobra.Command {
	return statusVerb(o, fetchStatus, &cobra.Command{
		Use:   "status [CLUSTER]",
		Short: "Show a Cluster's primary, instances and problems",
		Long:  "Show a Cluster's state, primary and instances, and any problems with their remedies. " + namesCluster,
		Example: "  kubectl cnmsql status\n" +
			"  kubectl cnmsql status demo --watch",
	})
}

// fetcher reads what a verb shows about a Cluster, and returns the Cluster's name.
type fetcher func(ctx context.Context, o Options, c client.Client, namespace, name string) (answer, string, error)

// statusVerb completes a command that shows something once, or on every change.
func statusVerb(o Options, read fetcher, cmd *cobra.Command) *cobra.Command {
	output, follow := format(""), false
	cmd.Args, cmd.ValidArgsFunction = arguments(0, 1), complete(o)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, namespace, err := o.Connect()
		if err != nil {
			return err
		}
		if follow {
			if output != "" {
				return errors.New("--watch prints text only: omit --output, or use kubectl get mysql -w -o json")
			}
			w := watching{o: o, c: c, read: read, namespace: namespace, name: first(args)}
			return w.run(cmd.Context())
		}
		s, _, err := read(cmd.Context(), o, c, namespace, first(args))
		if err != nil {
			return err
		}
		return show(o, s, output)
	}
	output.flag(cmd)
	cmd.Flags().BoolVarP(&follow, "watch", "w", false, "refresh on every change, until interrupted")
	return cmd
}

func fetchStatus(ctx context.Context, o Options, c client.Client, namespace, name string) (answer, string, error) {
	s, err := fetch(ctx, o, c, namespace, name)
	return s, s.Cluster, err
}

// fetch reads the Cluster, and its Pods as far as permitted.
func fetch(ctx context.Context, o Options, c client.Client, namespace, name string) (view.Status, error) {
	cluster, err := find(ctx, c, namespace, name)
	if err != nil {
		return view.Status{}, err
	}
	in := view.Input{Cluster: cluster, Now: o.Now()}
	if in.Pods, err = instancePods(ctx, c, cluster); err != nil {
		in.PodsProblem = err.Error()
	}
	return view.New(in), nil
}
