package tablerestore

import (
	"context"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/backup/logical"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/internal/protocol"
)

// importLogical returns a new scratch server with the selected databases of a logical backup.
func importLogical(ctx context.Context, w scratch.Workspace, job protocol.RestoreJob, progress store.ReportProgress) (*origin, error) {
	// The latest point is that of the newest backup, if the store has only logical ones.
	if kind := job.Source.Target.Kind; kind != protocol.TargetImmediate && (kind != protocol.TargetLatest || job.Source.BackupID != "") {
		return nil, protocol.Failf(protocol.CauseInvalidTarget,
			"no binary log can be replayed on a logical backup; remove recoveryTarget, or restore from a base backup")
	}
	repo, err := repository.ResolveLogical(ctx, job.Source)
	if err != nil {
		return nil, err
	}
	backup, err := logical.Find(ctx, repo, job.Source.BackupID)
	if err != nil {
		return nil, err
	}
	progress.Start(protocol.StepInitialising, 0)
	s, err := w.StartEmpty(ctx)
	if err != nil {
		return nil, err
	}
	databases := slices.Clone(job.Databases)
	for _, t := range job.Tables {
		databases = append(databases, t.Database)
	}
	slices.Sort(databases)
	o := &origin{db: s.DB, dialect: w.Dialect, stop: s.Kill, point: protocol.RestoreResult{BackupID: backup.ID, EndTime: backup.ConsistentAt}}
	err = logical.Load(ctx, repo, backup, logical.LoadOptions{
		Target: s.DB, Dialect: w.Dialect, Databases: slices.Compact(databases), Progress: progress, Log: w.Log,
		Unneeded: func(t protocol.TableName) bool { // The server may ignore the case of names.
			inDatabase := func(name string) bool { return strings.EqualFold(name, t.Database) }
			return !slices.ContainsFunc(job.Databases, inDatabase) &&
				!slices.ContainsFunc(job.Tables, func(n protocol.TableName) bool { return inDatabase(n.Database) && strings.EqualFold(n.Name, t.Name) })
		},
		Loaded: func(l dump.Imported) { o.point.Warning = warn(l.Warnings, "Of the logical backup: %s.") },
	})
	if err == nil {
		err = w.SetTimeZone(ctx, s)
	}
	if err != nil {
		s.Kill()
		return nil, err
	}
	return o, nil
}
