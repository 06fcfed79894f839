package tablerestore

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// archivePoll is how often the archive is read while it has not reached the target.
const archivePoll = 2 * time.Second

// origin is a private server with the data at the target.
type origin struct {
	db      *sql.DB
	dialect *flavor.Dialect
	// incomplete are the tables whose rows the backup lacks.
	incomplete []recovery.Table
	// reformatted are those that may have another engine or row format than they had.
	reformatted []recovery.Table
	// point has BackupID, End, EndTime and the warning about the backup.
	point protocol.RestoreResult
	stop  func()
}

// obtain returns a scratch server with the data.
func obtain(ctx context.Context, space scratch.Scratch, job protocol.RestoreJob, progress store.ReportProgress) (*origin, error) {
	progress.Start(protocol.StepPlanning, 0)
	w, err := space.Prepare(ctx, job.Server)
	if err != nil {
		return nil, err
	}
	r := recovery.Restore{Host: w.Host, DataDir: w.DataDir, LogDir: w.LogDir, Progress: progress}
	r.Repository, r.Plan, err = resolve(ctx, job, w.Server, progress)
	if protocol.CauseOf(err) == protocol.CauseLogicalBackup {
		return importLogical(ctx, w, job, progress)
	}
	if err != nil {
		return nil, err
	}
	if err := w.Server.Restores(r.Plan.Base.Server); err != nil {
		return nil, err
	}
	if err := r.Unpack(ctx); err != nil {
		return nil, err
	}
	s, err := r.Start(ctx)
	if err != nil {
		return nil, err
	}
	o := &origin{dialect: w.Dialect, stop: s.Kill, point: protocol.RestoreResult{
		BackupID: r.Plan.Base.ID, End: format.PlainPosition(r.Plan.Last().End).String(), EndTime: r.Plan.Last().EndTime, Warning: r.Plan.Warning(),
	}}
	if err = r.Replay(ctx, s, r.Plan.End); err == nil {
		err = r.ReplayContinuations(ctx, s)
	}
	if err == nil {
		err = w.SetTimeZone(ctx, s.Server)
	}
	if err == nil {
		o.incomplete, err = s.Incomplete(ctx)
	}
	if err == nil {
		o.reformatted, err = s.Reformatted(ctx)
	}
	if err != nil {
		s.Kill()
		return nil, err
	}
	o.db = s.DB // replay may have restarted the server
	return o, nil
}

// resolve plans the recovery. A target that was committed seconds ago is not archived yet, so it waits for that.
func resolve(ctx context.Context, job protocol.RestoreJob, server format.Server, progress store.ReportProgress) (
	repo *repository.Repository, plan format.Plan, err error,
) {
	for end := time.Now().Add(job.ArchiveWait); ; {
		err = store.Retry(ctx, func() (err error) {
			repo, plan, err = repository.Resolve(ctx, job.Source, server)
			return err
		})
		if protocol.CauseOf(err) != protocol.CauseTargetBeyondArchive || !time.Now().Before(end) || job.Source.Target.Time.After(end) {
			return repo, plan, err
		}
		progress.Start(protocol.StepWaiting+": the archive has not reached the target yet", 0)
		if !clock.Sleep(ctx, archivePoll) {
			return nil, plan, err
		}
	}
}

// selected is what a restore loads.
type selected struct {
	*dump.Extract
	warning string
	// leftOut are the tables that cannot be copied.
	leftOut []schema.Name
	// Only an exact restore has the rest. options and grants are as in former, and uncertainEvents may have been enabled.
	options         map[string]string
	uncertainEvents []schema.Name
	grants          []dump.Program
}

// read reads the definitions, and refuses a selection that the server does not have.
func (o *origin) read(ctx context.Context, job *protocol.RestoreJob) (*selected, error) {
	selection := dump.Selection{Databases: job.Databases}
	for _, t := range job.Tables {
		selection.Tables = append(selection.Tables, schema.Name{Schema: t.Database, Name: t.Name})
	}
	x, err := dump.Select(ctx, o.db, o.dialect, selection)
	if err != nil {
		return nil, fmt.Errorf("reading the recovered data: %w", err)
	}
	if absent := absent(x, selection); len(absent) > 0 {
		if err := o.refuseViews(ctx, selection.Tables); err != nil {
			return nil, err
		}
		return nil, protocol.Failf(protocol.CauseTableNotFound,
			"the recovered data of %s has no %s; check the spelling and the case, or choose a target at which it existed "+
				"(kubectl cnmsql backup find shows when it was dropped)", o.point.EndTime.UTC().Format(time.RFC3339), shortlist.Of(absent))
	}
	s := &selected{Extract: x}
	var usable []*dump.Table
	var leftOut, doubts []string
	for _, t := range x.Tables {
		why := t.Unsupported
		if slices.Contains(o.incomplete, recovery.Table{t.Name.Schema, t.Name.Name}) {
			why = cmp.Or(why, "had another engine than InnoDB since the base backup")
		}
		switch {
		case why == "":
			usable = append(usable, t)
			if slices.Contains(o.reformatted, recovery.Table{t.Name.Schema, t.Name.Name}) {
				doubts = append(doubts, t.Name.String()+" may have another engine or row format, because the default changed after the backup")
			}
			if t.Doubt != "" {
				doubts = append(doubts, t.Name.String()+" "+t.Doubt)
			}
		case slices.Contains(selection.Tables, t.Name):
			return nil, protocol.Failf(protocol.CauseTableUnsupported, "table %s %s, so a Restore cannot copy it exactly; %s", t.Name, why, useRecovery)
		default:
			leftOut, s.leftOut = append(leftOut, t.Name.String()+" "+why), append(s.leftOut, t.Name)
		}
	}
	if !job.SkipUnsupported && len(leftOut) > 0 {
		return nil, refuseUnsupported(job, leftOut)
	}
	x.Tables = usable
	s.warning = sentences(warn(leftOut, "Tables that a Restore cannot copy exactly were left out: %s. To get them, "+useRecovery+"."),
		warn(doubts, "Check these definitions: %s."))
	if job.Exact {
		return s, o.readExact(ctx, s, job.Databases)
	}
	return s, nil
}

// refuseViews explains a name that the recovered data has, but not as a table.
func (o *origin) refuseViews(ctx context.Context, names []schema.Name) error {
	for _, name := range names {
		var found schema.Name
		err := o.db.QueryRowContext(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.VIEWS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?",
			name.Schema, name.Name).Scan(&found.Schema, &found.Name)
		switch {
		case err != nil && !errors.Is(err, sql.ErrNoRows):
			return fmt.Errorf("reading the recovered views: %w", err)
		case found == name:
			return protocol.Failf(protocol.CauseTableUnsupported,
				"%s is a view, which is restored only with its database; name that in databases, and set into if its tables exist", name)
		}
	}
	return nil
}

const useRecovery = "recover a new Cluster with kubectl cnmsql recover"

func absent(x *dump.Extract, selection dump.Selection) (names []string) {
	for _, name := range selection.Databases {
		if _, exists := x.Collations[name]; !exists {
			names = append(names, "database "+flavor.Identifier(name))
		}
	}
	for _, name := range selection.Tables {
		if !slices.ContainsFunc(x.Tables, func(t *dump.Table) bool { return t.Name == name }) {
			names = append(names, "table "+name.String())
		}
	}
	return names
}

// warn formats a warning about some items; it is empty without any.
func warn(items []string, format string) string {
	if len(items) == 0 {
		return ""
	}
	return fmt.Sprintf(format, shortlist.Of(items))
}
