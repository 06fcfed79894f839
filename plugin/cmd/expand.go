package cmd

import (
	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
)

func clusterExpandCommand(o Options) *cobra.Command {
	return &cobra.Command{
		Use:   "expand [CLUSTER]",
		Short: "Print a Cluster with its profile's settings",
		Long: "Print the manifest of a Cluster with spec.profile replaced by the settings that it stands for. " +
			"These depend on the current number of instances. Nothing is changed.",
		Example:           "  kubectl cnmsql cluster expand demo",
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
			expanded := &api.Cluster{
				TypeMeta:   metav1.TypeMeta{APIVersion: api.GroupVersion.String(), Kind: "Cluster"},
				ObjectMeta: metav1.ObjectMeta{Namespace: found.Namespace, Name: found.Name},
				Spec:       found.WithImplied().Spec,
			}
			expanded.Spec.Profile = ""
			if found.Spec.Profile != "" && found.BackupStore().IsSet() {
				return printManifest(o, expanded, "The profile also keeps a daily ScheduledBackup, unless you have one.")
			}
			return printManifest(o, expanded)
		},
	}
}
