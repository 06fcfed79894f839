package cmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/plugin/view"
)

func statusCommand(o Options) *cobra.Command {
	reader, all := &statusReader{inspected: make(chan struct{}, 1)}, false
	v := &statusVerb{read: reader.read, changed: reader.inspected}
	cmd := v.command(o, &cobra.Command{
		Use:   "status [CLUSTER]",
		Short: "Show a Cluster's primary, instances and problems",
		Long: "Show a Cluster's state, primary and instances, and any problems with their remedies. " +
			"As far as your permissions allow, it also queries the instances for their disk use, for why a replica lags or writes stall, " +
			"and for large tables without a primary key. " + namesCluster,
		Example: "  kubectl cnmsql status\n" +
			"  kubectl cnmsql status demo --watch\n" +
			"  kubectl cnmsql status -A",
	})
	one := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case !all:
			reader.flags, reader.contextFlags, reader.watching = passedOn(cmd), contextFlags(cmd), v.follow
			var err error
			if reader.requestTimeout, err = clientcmd.ParseTimeout(cmd.Flag(clientcmd.FlagTimeout).Value.String()); err != nil {
				return fmt.Errorf("reading --request-timeout: %w", err)
			}
			return one(cmd, args)
		case len(args) > 0 || v.follow || reader.allConditions:
			return errors.New("--all-namespaces lists every Cluster once: omit CLUSTER, --watch and --all-conditions")
		}
		return showOverview(cmd.Context(), o, v.output)
	}
	cmd.Flags().BoolVarP(&all, "all-namespaces", "A", false, "list the Clusters of all namespaces, the unhealthy first")
	cmd.Flags().BoolVar(&reader.allConditions, "all-conditions", false, "also print the conditions that need no attention")
	return cmd
}

func showOverview(ctx context.Context, o Options, as format) error {
	c, _, err := o.Connect()
	if err != nil {
		return err
	}
	list := &api.ClusterList{}
	if err := c.List(ctx, list); apierrors.IsForbidden(err) {
		return fmt.Errorf("you are not allowed to list Clusters in all namespaces: use kubectl get mysql -n NAMESPACE (%w)", err)
	} else if err != nil {
		return unread(err, "")
	}
	return show(o, view.NewOverview(list.Items), as)
}

// fetcher reads what a verb shows about a Cluster, and returns the Cluster's name.
type fetcher func(ctx context.Context, o Options, c client.Client, namespace, name string) (answer, string, error)

// statusVerb shows something once, or on every change.
type statusVerb struct {
	read fetcher
	// changed signals a change outside the API server. It may be nil.
	changed <-chan struct{}
	output  format
	follow  bool
}

// command adds the verb's RunE and flags to cmd.
func (v *statusVerb) command(o Options, cmd *cobra.Command) *cobra.Command {
	cmd.Args, cmd.ValidArgsFunction = arguments(0, 1), complete(o)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		c, namespace, err := o.Connect()
		if err != nil {
			return err
		}
		if v.follow {
			if v.output != "" {
				return errors.New("--watch prints text only: omit --output, or use kubectl get mysql -w -o json")
			}
			w := watching{o: o, c: c, read: v.read, changed: v.changed, namespace: namespace, name: first(args)}
			return w.run(cmd.Context())
		}
		s, _, err := v.read(cmd.Context(), o, c, namespace, first(args))
		if err != nil {
			return err
		}
		return show(o, s, v.output)
	}
	v.output.flag(cmd)
	cmd.Flags().BoolVarP(&v.follow, "watch", "w", false, "refresh on every change, until interrupted")
	return cmd
}

// fetch builds the status without querying the instances.
func fetch(ctx context.Context, o Options, c client.Client, namespace, name string) (view.Status, error) {
	in, err := statusInput(ctx, o, c, namespace, name)
	if err != nil {
		return view.Status{}, err
	}
	return view.New(in), nil
}

// statusInput reads the Cluster, and its Pods as far as permitted.
func statusInput(ctx context.Context, o Options, c client.Client, namespace, name string) (view.Input, error) {
	cluster, err := find(ctx, c, namespace, name)
	if err != nil {
		return view.Input{}, err
	}
	in := view.Input{Cluster: cluster, Now: o.Now()}
	if in.Pods, err = instancePods(ctx, c, cluster); err != nil {
		in.PodsProblem = err.Error()
	}
	return in, nil
}
