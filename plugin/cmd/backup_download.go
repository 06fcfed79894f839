package cmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/local"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/view"
)

// downloadFlags rewrites the field names in an error of the store or the plan.
var downloadFlags = strings.NewReplacer("bootstrap.recovery.backupID (--backup-id)", "--backup-id", "bootstrap.recovery.archiveID", "--archive-id",
	"archiveID", "--archive-id", "backupID", "--backup-id", "encryptionKey", "--key-file", "tls.caBundleSecret", "--ca-file")

// download is the flags of "backup download".
type download struct {
	localStore
	request local.Request
	target  protocol.TargetText
	list    bool
	output  format
}

func backupDownloadCommand(o Options) *cobra.Command {
	var d download
	cmd := &cobra.Command{
		Use:   "download [CLUSTER]",
		Short: "Restore a backup into a local directory, without Kubernetes",
		Long: "Download a backup straight from its bucket or directory, without a kubeconfig. This writes a data directory and the binary logs up to the target (default: the latest point), " +
			"or the SQL files of a logical backup. Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
			"AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN, or GOOGLE_APPLICATION_CREDENTIALS.",
		Example:           "  kubectl cnmsql backup download --store . --list",
		Args:              arguments(0, 1),
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) error {
			err := d.run(cmd.Context(), o, first(args))
			if cause := protocol.CauseOf(err); err != nil && cause != protocol.CauseOther {
				return &protocol.Failure{Cause: cause, Message: fmt.Sprintf("%s (%s)", targetFlags.Replace(downloadFlags.Replace(err.Error())), cause)}
			}
			return err
		},
	}
	f := cmd.Flags()
	d.localStore.flags(f)
	f.BoolVar(&d.list, "list", false, "list the archives and their backups; write nothing")
	f.StringVar(&d.request.Dir, "to", "", "the directory to write, which must be empty or new")
	f.StringVar(&d.request.ArchiveID, "archive-id", "", "the archive, if several Clusters had the name")
	f.StringVar(&d.request.BackupID, "backup-id", "", "the backup; without a target, restore only it")
	f.BoolVar(&d.request.Logical, "logical", false, "use a logical backup, by default the newest")
	f.StringVar(&d.target.Time, "target-time", "", "stop after this RFC 3339 time")
	f.StringVar(&d.target.GTID, "target-gtid", "", "stop once this GTID set is applied")
	f.StringVar(&d.target.BeforeGTID, "target-before-gtid", "", "stop just before this transaction")
	f.BoolVar(&d.target.Immediate, "target-immediate", false, "restore the base backup only")
	d.output.flag(cmd)
	cmd.MarkFlagsMutuallyExclusive("list", "to")
	cmd.MarkFlagsMutuallyExclusive("output", "to")
	return cmd
}

func (d *download) run(ctx context.Context, o Options, name string) (err error) {
	q := d.request
	if !d.list && q.Dir == "" {
		return errors.New("set --to to the directory to write, or use --list")
	}
	if d.target != (protocol.TargetText{}) {
		target, err := d.target.Parse()
		if err != nil {
			return errors.New(targetFlags.Replace(err.Error()))
		}
		q.Target = &target
	}
	if q.Store, q.Cluster, err = d.resolve(o, name); err != nil {
		return err
	}
	if d.list || q.Cluster == "" {
		archives, err := local.List(ctx, q.Store, q.Cluster, q.ArchiveID)
		if err != nil {
			return err
		}
		if d.list {
			return show(o, storedArchives(archives), d.output)
		}
		if q.Cluster, err = onlyStoredCluster(archives); err != nil {
			return err
		}
	}
	q.Progress = downloadProgress(o)
	result, err := local.Restore(ctx, q)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(o.Out, "Restored into %s. Its README.txt follows.\n\n%s", q.Dir, result.Instructions)
	return err
}

func onlyStoredCluster(archives []local.Archive) (string, error) {
	var names []string
	for _, a := range archives {
		names = append(names, a.Cluster)
	}
	switch names = slices.Compact(names); len(names) {
	case 0:
		return "", errors.New(noArchive)
	case 1:
		return names[0], nil
	}
	return "", fmt.Errorf("specify a Cluster; the store has backups of: %s", strings.Join(names, ", "))
}

// downloadProgress prints a line now and then, and when the store becomes unreachable.
func downloadProgress(o Options) func(protocol.Progress) {
	printed, outage := o.Now(), ""
	steps := map[string]string{protocol.StepRestoring: "backup", protocol.StepReplaying: "binary logs"}
	return func(p protocol.Progress) {
		switch now := o.Now(); {
		case p.Outage != "" && p.Outage != outage:
			_, _ = fmt.Fprintf(o.Err, "Waiting for the store: %s\n", p.Outage)
		case p.Bytes > 0 && now.Sub(printed) >= progressEvery:
			printed = now
			_, _ = fmt.Fprintln(o.Err, view.Progress(api.JobProgress{Step: steps[p.Step], Bytes: p.Bytes, TotalBytes: p.TotalBytes, Percent: p.Percent, SecondsLeft: p.SecondsLeft}))
		}
		outage = p.Outage
	}
}

const noArchive = "the store has no archive there: check the bucket, the path and the Cluster's name"

// storedArchives is the output of --list.
type storedArchives []local.Archive

// Text lists each archive as "backup list --store" does.
func (all storedArchives) Text(on view.Screen) string {
	if len(all) == 0 {
		return on.Fit(strings.ToUpper(noArchive[:1]) + noArchive[1:] + ".\n")
	}
	texts := make([]string, len(all))
	for i, a := range all {
		texts[i] = on.Fit(fmt.Sprintf("Cluster %s in namespace %s\n", a.Cluster, a.Namespace)) + view.Catalog(a.Catalog).Text(on)
	}
	return strings.Join(texts, "\n")
}
