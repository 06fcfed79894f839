package cmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/view"
)

func backupCommand(o Options) *cobra.Command {
	var w waiting
	var name, target, kind string
	var method backupMethod
	cmd := &cobra.Command{
		Use:   "backup [CLUSTER]",
		Short: "Take a backup; list, verify, search and download backups",
		Long: "Create a Backup of a Cluster in the bucket or volume that spec.backup names. The Cluster keeps serving. " + namesCluster +
			" For a Cluster named list, verify, find or download, use `kubectl cnmsql backup -- list`.",
		Example:           "  kubectl cnmsql backup demo --wait\n  kubectl cnmsql backup demo --name before-upgrade",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			if t := api.BackupTarget(target); t != "" && t != api.BackupTargetPrimary && t != api.BackupTargetPreferStandby {
				return fmt.Errorf("--target %s: use %s or %s", target, api.BackupTargetPrimary, api.BackupTargetPreferStandby)
			}
			if t := api.BackupType(kind); t != "" && t != api.BackupFull && t != api.BackupDifferential {
				return fmt.Errorf("--type %s: use %s or %s", kind, api.BackupFull, api.BackupDifferential)
			}
			if err := method.check(); err != nil {
				return err
			}
			c, cluster, err := withStore(cmd.Context(), o, first(args))
			if err != nil {
				return err
			}
			b := &api.Backup{ObjectMeta: metav1.ObjectMeta{Namespace: cluster.Namespace, Name: name}}
			if name == "" {
				b.GenerateName = cluster.Name + o.Now().UTC().Format("-20060102-1504-")
			}
			b.Spec.Cluster.Name, b.Spec.Target = cluster.Name, api.BackupTarget(target)
			b.Spec.Type = api.BackupType(kind)
			method.apply(&b.Spec.BackupOptions)
			if err := c.Create(cmd.Context(), b, fieldOwner); err != nil {
				return fmt.Errorf("creating the Backup: %w", permitted(err, "create Backups"))
			}
			_, _ = fmt.Fprintf(o.Out, "Backup %s created\n", b.Name)
			if !w.wait {
				return nil
			}
			return w.until(cmd.Context(), o.Out, "kubectl delete mybackup "+b.Name+" -n "+b.Namespace, backupDone(c, b))
		},
	}
	cmd.Flags().StringVar(&kind, "type", "", "full, or differential for only the pages that differ from the newest full backup (default: full)")
	cmd.Flags().StringVar(&name, "name", "", "the Backup's name (default: the Cluster's name and the time)")
	cmd.Flags().StringVar(&target, "target", "", "the instance to copy: primary or prefer-standby (default: spec.backup.target)")
	method.flags(cmd)
	w.flags(cmd, "the backup is in the store, and show its progress", api.DefaultJobDeadline)
	cmd.AddCommand(backupListCommand(o), backupVerifyCommand(o), backupFindCommand(o), backupDownloadCommand(o))
	return cmd
}

func backupDone(c client.Client, created *api.Backup) look {
	return func(ctx context.Context) (bool, string, error) {
		b := &api.Backup{}
		switch err := c.Get(ctx, client.ObjectKeyFromObject(created), b); {
		case apierrors.IsNotFound(err), err == nil && b.UID != created.UID:
			return false, "", fmt.Errorf("the Backup %s was deleted", created.Name)
		case err != nil:
			return false, "", permitted(err, "read Backups")
		case b.Status.Phase == api.BackupFailed:
			return false, "", fmt.Errorf("the Backup %s %s", b.Name, view.BackupState(b))
		case b.Status.Phase == api.BackupCompleted:
			return true, fmt.Sprintf("Backup %s completed: %s in %s%s", b.Name, view.Bytes(b.Status.Size), b.Status.DestinationPath, view.TypeRemark(b)), nil
		}
		return false, view.BackupState(b), nil
	}
}

func backupListCommand(o Options) *cobra.Command {
	output, fromStore := format(""), false
	cmd := &cobra.Command{
		Use:   "list [CLUSTER]",
		Short: "List the backups of a Cluster",
		Long: "List the Backup objects of a Cluster, even a deleted one. With --store, list what the store holds instead: " +
			"the backups, with or without a Backup object, and the recoverable time ranges. " + needsExec + " " + namesCluster,
		Example:           "  kubectl cnmsql backup list demo\n  kubectl cnmsql backup list demo --store",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !fromStore {
				return listBackups(cmd.Context(), o, first(args), output)
			}
			c, cluster, err := withStore(cmd.Context(), o, first(args))
			if err != nil {
				return err
			}
			a, err := queryStore(cmd, o, c, cluster, protocol.Query{Catalog: &protocol.CatalogQuery{}})
			if err != nil {
				return err
			}
			return show(o, view.Catalog(*a.Catalog), output)
		},
	}
	output.flag(cmd)
	cmd.Flags().BoolVar(&fromStore, "store", false, "read the store instead of the Backup objects")
	return cmd
}

func listBackups(ctx context.Context, o Options, name string, output format) error {
	c, namespace, err := o.Connect()
	if err != nil {
		return err
	}
	all := &api.BackupList{}
	if err := c.List(ctx, all, client.InNamespace(namespace)); err != nil {
		return permitted(err, "list Backups")
	}
	if name == "" || len(view.NewBackups(name, all.Items).Backups) == 0 {
		cluster, err := find(ctx, c, namespace, name)
		switch {
		case err == nil:
			name = cluster.Name
		case !apierrors.IsForbidden(err):
			return err
		case name == "":
			if name, err = onlyClusterOf(all.Items, namespace); err != nil {
				return err
			}
		}
	}
	return show(o, view.NewBackups(name, all.Items), output)
}

// onlyClusterOf is the Cluster that all Backups belong to, for a user who may not list Clusters.
func onlyClusterOf(backups []api.Backup, namespace string) (string, error) {
	names := sets.New[string]()
	for _, b := range backups {
		names.Insert(b.Spec.Cluster.Name)
	}
	switch list := sets.List(names); len(list) {
	case 0:
		return "", fmt.Errorf("namespace %q has no Backups", namespace)
	case 1:
		return list[0], nil
	default:
		return "", fmt.Errorf("specify a Cluster; namespace %q has Backups of: %s", namespace, strings.Join(list, ", "))
	}
}

// moment is a flag that takes a time, or a duration before now.
func moment(flag, text string, now time.Time) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	if at, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return at, nil
	}
	if ago, err := time.ParseDuration(text); err == nil && ago >= 0 {
		return now.Add(-ago), nil
	}
	if ago, err := api.Period(text).Duration(); err == nil {
		return now.Add(-ago), nil
	}
	return time.Time{}, fmt.Errorf("--%s %s: use an age such as 30m, 2h or 7d, or a time with its zone such as 2026-03-01T14:30:00Z", flag, text)
}
