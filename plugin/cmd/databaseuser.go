package cmd

import (
	"context"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/webhooks/validate"
)

func databaseUserCommand(o Options) *cobra.Command {
	return group(&cobra.Command{Use: "databaseuser", Short: "Create, list and drop accounts as DatabaseUser objects"},
		databaseUserCreateCommand(o), databaseUserListCommand(o),
		databaseUserDropCommand(o))
}

var databaseUserKind = declaredKind[*api.DatabaseUser]{
	name:        "DatabaseUser",
	newList:     func() client.ObjectList { return &api.DatabaseUserList{} },
	declaration: ofDatabaseUser,
}

func ofDatabaseUser(u *api.DatabaseUser) declaration {
	return declaration{kind: "DatabaseUser", cluster: u.Spec.Cluster.Name, object: u, status: &u.Status.AppliedStatus, policy: &u.Spec.ReclaimPolicy}
}

func databaseUserCreateCommand(o Options) *cobra.Command {
	w, flags := waiting{}, accountFlags{}
	cmd := named(o, &cobra.Command{
		Use:   "create",
		Short: "Create an account",
		Long: "Create the DatabaseUser object <cluster>-<name>. Without --password-secret, the operator generates the Secret " +
			"<cluster>-<name>, with the password, the host and the URIs.",
		Example: "  kubectl cnmsql databaseuser create demo ann --grant SELECT:app.* --wait",
	}, func(ctx context.Context, r *request, c *api.Cluster, name string) error {
		r.noteDeferred(c)
		u, err := newDatabaseUser(c, name, &flags)
		if err != nil {
			return err
		}
		if err := r.declare(ctx, ofDatabaseUser(u), w); err != nil || u.Spec.PasswordSecret != nil {
			return err
		}
		r.say("The operator keeps the password and the URIs in the Secret %s.", validate.AccountPassword(c.Name, name, nil).Name)
		return nil
	})
	w.flags(cmd, "the account exists", appliedTimeout)
	flags.add(cmd)
	return cmd
}

func newDatabaseUser(c *api.Cluster, name string, flags *accountFlags) (*api.DatabaseUser, error) {
	object, err := objectName(c.Name, name)
	if err != nil {
		return nil, err
	}
	options, grants, err := flags.parse()
	return &api.DatabaseUser{
		ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: object},
		Spec:       api.DatabaseUserSpec{Cluster: corev1.LocalObjectReference{Name: c.Name}, Name: name, AccountOptions: options, Grants: grants},
	}, err
}

func databaseUserListCommand(o Options) *cobra.Command {
	return databaseUserKind.listCommand(o, []string{"ACCOUNT", "OBJECT", "GRANTS"}, func(u *api.DatabaseUser) []string {
		return []string{u.UserName() + "@" + api.AccountHost(u.Spec.Host), u.Name, describeGrants(u.Spec.AccountOptions, u.Spec.Grants)}
	})
}

func databaseUserDropCommand(o Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "drop",
		Short:   "Drop an account",
		Long:    "Drop the account NAME and delete its DatabaseUser object. A generated Secret is deleted too.",
		Example: "  kubectl cnmsql databaseuser drop demo bob --wait",
	}
	var host string
	cmd.Flags().StringVar(&host, "host", api.AnyHost, "host pattern of the account")
	return databaseUserKind.dropCommand(o, cmd, "the account is dropped", func(name string) dropTarget[*api.DatabaseUser] {
		return dropTarget[*api.DatabaseUser]{
			what: "the account " + name + "@" + host,
			declaredBy: func(u *api.DatabaseUser) bool {
				return u.UserName() == name && api.AccountHost(u.Spec.Host) == api.AccountHost(host)
			},
		}
	})
}
