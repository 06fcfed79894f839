package cmd

import (
	"context"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func databaseCommand(o Options) *cobra.Command {
	return group(&cobra.Command{Use: "database", Short: "Create, list and drop schemas as Database objects"},
		databaseCreateCommand(o), databaseListCommand(o), databaseDropCommand(o))
}

var databaseKind = declaredKind[*api.Database]{
	name:        "Database",
	newList:     func() client.ObjectList { return &api.DatabaseList{} },
	declaration: ofDatabase,
}

func ofDatabase(d *api.Database) declaration {
	return declaration{kind: "Database", cluster: d.Spec.Cluster.Name, object: d, status: &d.Status.AppliedStatus, policy: &d.Spec.ReclaimPolicy}
}

func databaseCreateCommand(o Options) *cobra.Command {
	w, spec := waiting{}, api.DatabaseSpec{}
	cmd := named(o, &cobra.Command{
		Use:     "create",
		Short:   "Create a schema",
		Long:    "Create the Database object <cluster>-<name>. A schema that already exists is taken over.",
		Example: "  kubectl cnmsql database create demo shop --wait",
	}, func(ctx context.Context, r *request, c *api.Cluster, name string) error {
		r.noteDeferred(c)
		object, err := objectName(c.Name, name)
		if err != nil {
			return err
		}
		spec.Cluster, spec.Name = corev1.LocalObjectReference{Name: c.Name}, name
		return r.declare(ctx, ofDatabase(&api.Database{ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: object}, Spec: spec}), w)
	})
	w.flags(cmd, "the schema exists", appliedTimeout)
	cmd.Flags().StringVar(&spec.CharacterSet, "character-set", "", "default character set (default: the server's)")
	cmd.Flags().StringVar(&spec.Collation, "collation", "", "default collation (default: the character set's)")
	return cmd
}

func databaseListCommand(o Options) *cobra.Command {
	return databaseKind.listCommand(o, []string{"SCHEMA", "OBJECT"}, func(d *api.Database) []string {
		return []string{d.SchemaName(), d.Name}
	})
}

func databaseDropCommand(o Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "drop",
		Short: "Drop a schema with all its tables",
		Long: "Drop the schema NAME and the accounts that its Database object declares, and delete that object. " +
			"To delete the object and keep the data, use kubectl delete with reclaimPolicy retain.",
		Example: "  kubectl cnmsql database drop demo scratch --wait",
	}
	return databaseKind.dropCommand(o, cmd, "the schema is dropped", func(name string) dropTarget[*api.Database] {
		return dropTarget[*api.Database]{
			what:       "the schema " + name,
			extent:     " with all its tables",
			declaredBy: func(d *api.Database) bool { return d.SchemaName() == name },
		}
	})
}
