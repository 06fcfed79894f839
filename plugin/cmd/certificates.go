package cmd

import (
	"github.com/spf13/cobra"

	"cnmsql.co/operator/plugin/view"
)

func certificatesCommand(o Options) *cobra.Command {
	output := format("")
	cmd := &cobra.Command{
		Use:   "certificates [CLUSTER]",
		Short: "Show a Cluster's certificates and when they expire",
		Long: "Show a Cluster's certificates, their purpose and when they expire. The data comes from the Cluster's status; no Secret is read. " +
			namesCluster,
		Example:           "  kubectl cnmsql certificates demo",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, namespace, err := o.Connect()
			if err != nil {
				return err
			}
			found, err := find(cmd.Context(), c, namespace, first(args))
			if err != nil {
				return err
			}
			return show(o, view.NewCertificates(found), output)
		},
	}
	output.flag(cmd)
	return cmd
}
