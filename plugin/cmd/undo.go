package cmd

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func undoCommand(o Options) *cobra.Command {
	r := restoration{spec: api.RestoreSpec{Undo: &api.Undo{}}}
	cmd := &cobra.Command{
		Use:   "undo [CLUSTER] --gtid GTID",
		Short: "Undo a transaction, and keep all later writes",
		Long: "Revert the row changes of archived transactions on the primary, all or none. This creates a Restore object. " +
			"If a row has changed since, or the result could be inexact, nothing changes. Find the GTID with `backup find`.",
		Example: "  kubectl cnmsql undo demo --gtid 3e11fa47-71ca-11e1-9e33-c80aa9429562:23 --dry-run\n" +
			"  kubectl cnmsql undo demo --gtid 3e11fa47-71ca-11e1-9e33-c80aa9429562:23-25 --wait",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE:              func(cmd *cobra.Command, args []string) error { return r.undo(cmd, o, first(args)) },
	}
	f, undo := cmd.Flags(), r.spec.Undo
	f.StringArrayVar(&r.transactions, "gtid", nil, "the transactions: a GTID set, or MariaDB GTIDs separated by commas")
	f.BoolVar(&undo.SkipConflicts, "skip-conflicts", false, "leave the rows alone that have changed since")
	f.BoolVar(&undo.DryRun, "dry-run", false, "only show what would change, and the conflicts")
	f.StringVar(&r.into, "into", "", "only copy the earlier rows to tables in this database")
	f.StringVar(&r.name, "name", "", "the Restore's name (default: generated)")
	r.flags(cmd, "the transactions are undone, and show the progress", api.DefaultJobDeadline)
	cmd.PreRun = func(*cobra.Command, []string) { r.wait = r.wait || undo.DryRun }
	cmd.MarkFlagsMutuallyExclusive("into", "dry-run")
	cmd.MarkFlagsMutuallyExclusive("into", "skip-conflicts")
	return cmd
}

func (r *restoration) undo(cmd *cobra.Command, o Options, name string) error {
	undo := r.spec.Undo
	undo.GTID = strings.Join(r.transactions, ",")
	if _, err := protocol.ParseTransactions(undo.GTID); err != nil {
		return fmt.Errorf("--gtid %w", err)
	}
	if err := r.parseInto(); err != nil {
		return err
	}
	c, _, restore, err := r.object(cmd.Context(), o, name)
	if err != nil {
		return err
	}
	err = r.create(cmd.Context(), o, c, restore)
	if created := restore.ResourceVersion != ""; created && undo.DryRun && cmd.Context().Err() == nil {
		err = errors.Join(err, permitted(client.IgnoreNotFound(c.Delete(cmd.Context(), restore)), "delete Restores"))
	}
	return err
}
