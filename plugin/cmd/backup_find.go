package cmd

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/plugin/view"
)

// archiveSearch is the flags of "backup find".
type archiveSearch struct {
	query                  protocol.FindQuery
	since, until, manifest string
	output                 format
}

func backupFindCommand(o Options) *cobra.Command {
	var s archiveSearch
	cmd := &cobra.Command{
		Use:   "find [CLUSTER]",
		Short: "Search the archived binary logs for a transaction",
		Long: "Search the archived binary logs. Print the newest matching transactions and the manifest of a Cluster that is recovered " +
			"to just before the first one listed. Row changes read like `DELETE FROM shop.orders` unless binlog_rows_query_log_events " +
			"is on. " + needsExec,
		Example: "  kubectl cnmsql backup find demo --match 'truncate' --since 2h\n" +
			"  kubectl cnmsql backup find demo --table shop.orders --limit 1 --manifest fixed",
		Args:              arguments(0, 1),
		ValidArgsFunction: complete(o),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := s.check(o.Now()); err != nil {
				return err
			}
			c, cluster, err := withStore(cmd.Context(), o, first(args))
			if err != nil {
				return err
			}
			a, err := queryStore(cmd, o, c, cluster, protocol.Query{Find: &s.query})
			if err != nil {
				return err
			}
			return s.print(o, cluster, view.Matches(*a.Find))
		},
	}
	f := cmd.Flags()
	f.StringVar(&s.since, "since", "", "the earliest commit: an age such as 2h or 7d, or an RFC 3339 time (default: 24h before --until)")
	f.StringVar(&s.until, "until", "", "the latest commit, like --since")
	f.StringVar(&s.query.Table, "table", "", "TABLE, DATABASE.TABLE or DATABASE.*")
	f.StringVar(&s.query.Match, "match", "", "text to find in the statement, case-insensitive")
	f.IntVar(&s.query.Limit, "limit", 20, "maximum number of matches; the newest are kept")
	f.StringVar(&s.manifest, "manifest", "", "print only the manifest, with this name; needs exactly one match")
	s.output.flag(cmd)
	return cmd
}

func (s *archiveSearch) check(now time.Time) (err error) {
	q := &s.query
	if q.Since, err = moment("since", s.since, now); err != nil {
		return err
	}
	if q.Until, err = moment("until", s.until, now); err != nil {
		return err
	}
	if s.since == "" {
		q.Since = cmp.Or(q.Until, now).Add(-24 * time.Hour)
	}
	switch {
	case s.until != "" && q.Until.Before(q.Since):
		return fmt.Errorf("--until %s is before --since %s: swap them", view.Stamp(q.Until), view.Stamp(q.Since))
	case q.Limit < 1 || q.Limit > protocol.MaxFindLimit:
		return fmt.Errorf("--limit %d: use 1 to %d", q.Limit, protocol.MaxFindLimit)
	case s.manifest != "" && s.output != "":
		return errors.New("use --manifest or --output, not both")
	}
	return nil
}

func (s *archiveSearch) print(o Options, source *api.Cluster, found view.Matches) error {
	switch n := len(found.Matches); {
	case s.manifest == "":
		if err := show(o, found, s.output); err != nil || s.output != "" || n == 0 {
			return err
		}
	case n == 0:
		return fmt.Errorf("no archived transaction since %s matches", view.Stamp(s.query.Since))
	case n > 1:
		return fmt.Errorf("%d transactions match and --manifest needs one: narrow the search, or take the newest with --limit 1", n)
	}
	match := found.Matches[0]
	name := cmp.Or(s.manifest, fmt.Sprintf("%.20s-recovered", source.Name))
	c, notes, err := recoveredCluster(source, name, api.RecoveryConfiguration{
		ArchiveID: match.ArchiveID, BackupID: match.BackupID, RecoveryTarget: &api.RecoveryTarget{TargetBeforeGTID: match.GTID.String()},
	})
	if err != nil {
		return err
	}
	archive := ""
	if match.ArchiveID != "" {
		archive = " --archive-id " + match.ArchiveID
	}
	if match.BackupID != "" {
		archive += " --backup-id " + match.BackupID
	}
	return printManifest(o, c, append(append(suggestRestore(source, match, archive), notes...),
		fmt.Sprintf("A new Cluster with everything before the transaction of %s. Apply it, or run:", view.Stamp(match.Commit)),
		fmt.Sprintf("kubectl cnmsql recover %s %s --namespace %s%s --target-before-gtid %s --wait", source.Name, name, source.Namespace, archive, match.GTID))...)
}
