package cmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/grants"
)

func userCommand(o Options) *cobra.Command {
	return group(&cobra.Command{Use: "user", Short: "Create, list and drop accounts in spec.managed.roles"},
		userCreateCommand(o), listCommand(o, "user", "List the accounts in spec.managed.roles", listRoles), userDropCommand(o))
}

func userCreateCommand(o Options) *cobra.Command {
	w, flags := waiting{}, accountFlags{}
	cmd := named(o, &cobra.Command{
		Use:   "create",
		Short: "Add an account to spec.managed.roles",
		Long: "Add an account to the Cluster. Without --password-secret, the operator generates the password into the Secret <cluster>-<name>. " +
			"An account that already exists then keeps its password, and gets no Secret.",
		Example: "  kubectl cnmsql user create demo report --grant SELECT:app.* --wait",
	}, func(ctx context.Context, r *request, c *api.Cluster, name string) error {
		r.noteDeferred(c)
		options, privileges, err := flags.parse()
		if err != nil {
			return err
		}
		role := api.ManagedRole{Name: name, AccountOptions: options, Privileges: privileges}
		c, err = r.edit(ctx, func(c *api.Cluster) error { return addRole(c, role) })
		if err != nil {
			return err
		}
		r.say("account %s added to %s; its password is in the Secret %s", role.StatusKey(), c.Name, c.RolePassword(&role).Name)
		return r.awaitRole(ctx, w, role, fmt.Sprintf("kubectl cnmsql user drop %s %s", c.Name, name))
	})
	w.flags(cmd, "the account exists", appliedTimeout)
	flags.add(cmd)
	return cmd
}

func userDropCommand(o Options) *cobra.Command {
	w, yes, role := waiting{}, false, api.ManagedRole{}
	cmd := named(o, &cobra.Command{
		Use:     "drop",
		Short:   "Drop an account of spec.managed.roles",
		Long:    "Set ensure: absent on the account's entry, which drops the account. You can remove the entry afterwards.",
		Example: "  kubectl cnmsql user drop demo legacy --wait",
	}, func(ctx context.Context, r *request, c *api.Cluster, name string) error {
		if err := refuseDeferredDrop(c); err != nil {
			return err
		}
		role.Name = name
		if err := dropRole(c.DeepCopy(), role); err != nil {
			return err
		}
		if err := confirm(o, yes, fmt.Sprintf("Drop the account %s of %s?", role.StatusKey(), c.Name)); err != nil {
			return err
		}
		if _, err := r.edit(ctx, func(c *api.Cluster) error { return dropRole(c, role) }); err != nil {
			return err
		}
		r.say("account %s of %s is set to absent", role.StatusKey(), c.Name)
		return r.awaitRole(ctx, w, role, "set its ensure to present")
	})
	w.flags(cmd, "the account is dropped", appliedTimeout)
	cmd.Flags().StringVar(&role.Host, "host", api.AnyHost, "host pattern of the account")
	yesFlag(cmd, &yes)
	return cmd
}

// roleIndex is the position of an account in spec.managed.roles, or -1.
func roleIndex(c *api.Cluster, role api.ManagedRole) int {
	return slices.IndexFunc(c.ManagedRoles(), func(r api.ManagedRole) bool { return r.StatusKey() == role.StatusKey() })
}

// addRole adds an entry, or replaces one that is absent.
func addRole(c *api.Cluster, role api.ManagedRole) error {
	roles := c.ManagedRoles()
	switch n := roleIndex(c, role); {
	case n < 0:
		roles = append(roles, role)
	case roles[n].Ensure == api.EnsureAbsent:
		roles[n] = role
	default:
		return fmt.Errorf("%s already has the account %s: change it with kubectl edit mysql %s", c.Name, role.StatusKey(), c.Name)
	}
	if c.Spec.Managed == nil {
		c.Spec.Managed = &api.ManagedConfiguration{}
	}
	c.Spec.Managed.Roles = &roles
	return nil
}

// keepsPassword reports whether a role has taken over an account with its password, and so has no generated Secret.
func keepsPassword(c *api.Cluster, role *api.ManagedRole) bool {
	return role.PasswordSecret == nil && slices.ContainsFunc(c.Status.Accounts, func(a api.AccountStatus) bool {
		return a.KeepsPassword && grants.AccountName(a.Name, a.Host) == grants.AccountName(role.Name, role.Host)
	})
}

func dropRole(c *api.Cluster, role api.ManagedRole) error {
	n := roleIndex(c, role)
	if n < 0 {
		return fmt.Errorf("spec.managed.roles has no account %s: see kubectl cnmsql user list %s", role.StatusKey(), c.Name)
	}
	c.ManagedRoles()[n].Ensure = api.EnsureAbsent
	return nil
}

func (r *request) awaitRole(ctx context.Context, w waiting, role api.ManagedRole, undo string) error {
	if !w.wait {
		return nil
	}
	return w.until(ctx, r.o.Out, undo, func(ctx context.Context) (bool, string, error) {
		c, err := r.read(ctx)
		if err != nil {
			return false, "", err
		}
		done, how := roleState(c, &role)
		if done && keepsPassword(c, &role) {
			how += "; the account existed and has kept its password, so it has no Secret"
		}
		return done, role.StatusKey() + ": " + how, nil
	})
}

func roleState(c *api.Cluster, role *api.ManagedRole) (applied bool, how string) {
	s, key := c.Status.ManagedRolesStatus, role.StatusKey()
	switch {
	case s == nil || s.ObservedGeneration != c.Generation:
		return false, "waiting for the operator"
	case slices.Contains(s.ByStatus[api.RolesReconciled], key):
		return true, "applied"
	case len(s.CannotReconcile[key]) > 0:
		return false, "not applied: " + strings.Join(s.CannotReconcile[key], "; ")
	}
	return false, "pending"
}

func listRoles(_ context.Context, r *request, c *api.Cluster) error {
	rows := [][]string{{"ACCOUNT", "SECRET", "GRANTS", "STATE"}}
	for _, role := range c.ManagedRoles() {
		granted := describeGrants(role.AccountOptions, role.Privileges)
		if role.Ensure == api.EnsureAbsent {
			granted = "(absent)"
		}
		_, state := roleState(c, &role)
		secret := c.RolePassword(&role).Name
		if keepsPassword(c, &role) {
			secret = "(kept its password)"
		}
		rows = append(rows, []string{role.Name + "@" + api.AccountHost(role.Host), secret, granted, state})
	}
	return r.table(rows, c.Name+" has no accounts in spec.managed.roles")
}
