package cmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

func databaseCommand(o Options) *cobra.Command {
	return group(&cobra.Command{Use: "database", Short: "Create, list and drop schemas as Database objects"},
		databaseCreateCommand(o), listCommand(o, "database", "List the Database objects of a Cluster", listDatabases), databaseDropCommand(o))
}

func ofDatabase(d *api.Database) declaration {
	return declaration{kind: "Database", object: d, status: &d.Status.AppliedStatus, policy: &d.Spec.ReclaimPolicy}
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

func databaseDropCommand(o Options) *cobra.Command {
	w, yes := waiting{}, false
	cmd := named(o, &cobra.Command{
		Use:   "drop",
		Short: "Drop a schema with all its tables",
		Long: "Drop the schema NAME and the accounts that its Database object declares, and delete that object. " +
			"To delete the object and keep the data, use kubectl delete with reclaimPolicy retain.",
		Example: "  kubectl cnmsql database drop demo scratch --wait",
	}, func(ctx context.Context, r *request, c *api.Cluster, name string) error {
		if err := refuseDeferredDrop(c); err != nil {
			return err
		}
		all, err := databases(ctx, r, c)
		if err != nil {
			return err
		}
		var found []declaration
		for _, d := range all {
			if d.SchemaName() == name {
				found = append(found, ofDatabase(d))
			}
		}
		d, err := only(found, "the schema "+name, "database", c)
		if err != nil {
			return err
		}
		if err := confirm(o, yes, fmt.Sprintf("Drop the schema %s of %s with all its tables?", name, c.Name)); err != nil {
			return err
		}
		return r.drop(ctx, d, w)
	})
	w.flags(cmd, "the schema is dropped", appliedTimeout)
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func databases(ctx context.Context, r *request, c *api.Cluster) (out []*api.Database, err error) {
	list := &api.DatabaseList{}
	if err := r.c.List(ctx, list, client.InNamespace(c.Namespace)); err != nil {
		return nil, declarationError(err, "list Databases")
	}
	for n := range list.Items {
		if d := &list.Items[n]; d.Spec.Cluster.Name == c.Name {
			out = append(out, d)
		}
	}
	return out, nil
}

func listDatabases(ctx context.Context, r *request, c *api.Cluster) error {
	all, err := databases(ctx, r, c)
	if err != nil {
		return err
	}
	rows := [][]string{{"SCHEMA", "OBJECT", "STATE"}}
	for _, d := range all {
		_, state := appliedState(&d.Status.AppliedStatus, d.Generation)
		rows = append(rows, []string{d.SchemaName(), d.Name, state})
	}
	return r.table(rows, c.Name+" has no Database objects")
}
