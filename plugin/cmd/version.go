package cmd

import (
	"fmt"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
)

func versionCommand(o Options) *cobra.Command {
	return &cobra.Command{
		Use:               "version",
		Short:             "Show the plugin version and its API version",
		Example:           "  kubectl cnmsql version",
		Args:              arguments(0, 0),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintf(o.Out, "kubectl-cnmsql %s, API %s\n", o.Version, api.GroupVersion)
			return err
		},
	}
}
