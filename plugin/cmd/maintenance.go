package cmd

import (
	"context"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
)

func maintenanceCommand(o Options) *cobra.Command {
	verb := func(name, short, long string, open bool) *cobra.Command {
		return &cobra.Command{
			Use:               name + " [CLUSTER]",
			Short:             short,
			Long:              long + " " + namesCluster,
			Example:           "  kubectl cnmsql maintenance " + name + " demo",
			Args:              arguments(0, 1),
			ValidArgsFunction: complete(o),
			RunE: func(cmd *cobra.Command, args []string) error {
				return setMaintenance(cmd.Context(), o, first(args), open)
			},
		}
	}
	return group(&cobra.Command{Use: "maintenance", Short: "Open or close a node maintenance window"},
		verb("set", "Open a node maintenance window",
			"Set spec.nodeMaintenanceWindow.inProgress. Several nodes can then be drained at once, and rollouts pause.", true),
		verb("unset", "Close the node maintenance window", "Restore the PodDisruptionBudget and resume rollouts.", false))
}

func setMaintenance(ctx context.Context, o Options, name string, open bool) error {
	r, _, err := newRequest(ctx, o, name)
	if err != nil {
		return err
	}
	c, err := r.edit(ctx, func(c *api.Cluster) error {
		if c.MaintenanceInProgress() == open {
			return nil
		}
		if c.Spec.NodeMaintenanceWindow == nil {
			c.Spec.NodeMaintenanceWindow = &api.NodeMaintenanceWindow{}
		}
		c.Spec.NodeMaintenanceWindow.InProgress = open
		return nil
	})
	switch {
	case err != nil:
		return err
	case open:
		r.say("the maintenance window of %s is open: evictions are not limited, and rollouts are paused", c.Name)
	default:
		r.say("the maintenance window of %s is closed", c.Name)
	}
	return nil
}
