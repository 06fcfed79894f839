package tablerestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/backup/flashback"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// readChanges reads the transactions of an undo into a file in dir.
func readChanges(
	ctx context.Context, job protocol.RestoreJob, read func(context.Context) (repository.Archive, error), progress store.ReportProgress, dir string,
) (*flashback.Changes, error) {
	namespace, _, _ := strings.Cut(job.Name, "/")
	return flashback.Read(ctx, flashback.Source{
		Read: read, Wait: job.ArchiveWait, Progress: progress,
		Remedy: func(tables []string, before gtid.Set) string {
			return protocol.RestoreCommand(namespace, job.Source.Cluster, "", tables, before)
		},
	}, job.Undo.Transactions, dir)
}

// undoTransactions stages the changes, and then undoes, previews or copies them. It completes the entry of a started Restore.
func (p *primary) undoTransactions(ctx context.Context, e entry) (entry, error) {
	asked := p.job.Undo
	if err := flashback.RefuseUnknown(ctx, p, asked.Transactions); err != nil || p.changes == nil {
		return e, cmp.Or(err, errNeedsData)
	}
	staging := p.job.StagingDatabase(0)
	var u *flashback.Undo
	err := p.patiently(ctx, "reading the changed tables", func() (err error) {
		u, err = flashback.New(ctx, p, p.changes, flashback.Options{Staging: staging, ForCopies: p.job.Into != "", SkipConflicts: asked.SkipConflicts})
		return err
	})
	if err == nil {
		err = p.begin(ctx)
	}
	if err == nil {
		err = p.write(ctx, "CREATE DATABASE "+staging)
	}
	if err != nil {
		return e, err
	}
	err = p.patiently(ctx, "staging the rows", func() error {
		meter := p.progress.Start(protocol.StepCopying, p.changes.Size())
		return u.Stage(ctx, func(bytes int) error {
			meter.Add(int64(bytes))
			return p.pace(ctx, bytes)
		})
	})
	switch {
	case err != nil:
	case p.job.Into != "":
		e.plan, err = p.publishEarlierRows(ctx, u)
	case asked.DryRun:
		e.published = false
		e.result, err = p.previewUndo(ctx, u)
	default:
		e.result, err = p.commitUndo(ctx, u)
	}
	return e, err
}

func (p *primary) previewUndo(ctx context.Context, u *flashback.Undo) (*protocol.RestoreResult, error) {
	var result protocol.RestoreResult
	return &result, p.patiently(ctx, "reading the changed tables", func() error {
		o, err := u.Preview(ctx)
		result = protocol.RestoreResult{Tables: o.Tables, Rows: o.Rows, Summary: "would undo " + cmp.Or(o.Summary, "nothing")}
		if o.Conflicts.Count > 0 {
			result.Warning = o.Conflicts.String() + ". The counts leave them out, and the undo needs skipConflicts (--skip-conflicts)."
		}
		return err
	})
}

// commitUndo undoes the changes and records the result, in one transaction.
func (p *primary) commitUndo(ctx context.Context, u *flashback.Undo) (*protocol.RestoreResult, error) {
	var result protocol.RestoreResult
	apply := func() error {
		if err := p.Exec(ctx, "BEGIN"); err != nil {
			return err
		}
		o, err := u.Apply(ctx)
		if err != nil {
			return err
		}
		result = protocol.RestoreResult{Published: true, Tables: o.Tables, Rows: o.Rows, Summary: "undid " + cmp.Or(o.Summary, "nothing")}
		if o.Conflicts.Count > 0 {
			result.Warning = o.Conflicts.String() + ". They were skipped."
		}
		statement, err := recording(p, "result", &result)
		if err != nil {
			return err
		}
		return p.Exec(ctx, statement, "COMMIT")
	}
	return &result, p.patiently(ctx, "the undo", func() error {
		if err := apply(); err != nil {
			return errors.Join(err, p.Exec(ctx, "ROLLBACK"))
		}
		return nil
	})
}

// publishEarlierRows moves tables with the earlier rows into the destination, under the names of the live ones.
func (p *primary) publishEarlierRows(ctx context.Context, u *flashback.Undo) (*plan, error) {
	copies, rows, err := u.CopyEarlier(ctx)
	if err != nil {
		return nil, err
	}
	existing, err := p.tablesIn(ctx, p.job.Into)
	if err != nil {
		return nil, err
	}
	renames := []string{p.loading().String() + " TO " + p.published().String()}
	for _, c := range copies {
		to := schema.Name{Schema: p.job.Into, Name: c.Of.Name}
		if slices.Contains(existing, to.Name) {
			return nil, protocol.Failf(protocol.CauseTableExists, "the earlier rows of %s need the name %s, which is taken; set into to a new database", c.Of, to)
		}
		existing, renames = append(existing, to.Name), append(renames, c.Name.String()+" TO "+to.String())
	}
	next := &plan{Result: protocol.RestoreResult{
		Published: true, Tables: int32(len(copies)), Rows: rows, // #nosec G115 -- a count of tables
		Summary: fmt.Sprintf("copied %d earlier rows to %d tables in %s", rows, len(copies), flavor.Identifier(p.job.Into)),
	}}
	if err := record(ctx, p, "plan", next); err != nil {
		return nil, err
	}
	return next, p.write(ctx, "CREATE DATABASE IF NOT EXISTS "+flavor.Identifier(p.job.Into), "RENAME TABLE "+strings.Join(renames, ", "))
}
