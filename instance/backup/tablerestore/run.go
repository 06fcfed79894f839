package tablerestore

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/backup/flashback"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// maxAttempts bounds how often a restore starts again after it has lost the primary.
const maxAttempts = 10

// maxSchemaChanges bounds how often an exact restore starts again after errSchemaChanged.
const maxSchemaChanges = 3

// patience has the limits of all waits.
type patience struct {
	// primary is how long the Cluster may have no writable primary, lock how long a table may stay locked, and replica
	// how long a replica may take to apply what was written since the checkpoint before the last.
	primary, lock, replica time.Duration
	// lockPause is the time that the application gets between two attempts to lock a table.
	lockPause time.Duration
}

var defaultPatience = patience{primary: 30 * time.Minute, lock: 10 * time.Minute, replica: time.Minute, lockPause: 3 * time.Second}

// restorer is one run of a Job.
type restorer struct {
	job      protocol.RestoreJob
	progress store.ReportProgress
	log      logr.Logger
	patience patience
	// obtain returns a server with the data. It is called at most once.
	obtain func(context.Context) (*origin, error)
	// readChanges replaces obtain in an undo.
	readChanges func(context.Context) (*flashback.Changes, error)
	// afterWrite lets a test interrupt an attempt. It may be nil.
	afterWrite func(statement string)

	changes *flashback.Changes
	origin  *origin
	// selected is read from origin.
	selected *selected
	usage    usage
}

// Run carries out a restore, or the clean-up after one. It is safe to run again at any point.
func Run(ctx context.Context, space scratch.Scratch, job protocol.RestoreJob, progress store.ReportProgress, log logr.Logger) (protocol.RestoreResult, error) {
	r := &restorer{
		job: job, progress: progress, log: log,
		patience: defaultPatience,
		obtain:   func(ctx context.Context) (*origin, error) { return obtain(ctx, space, job, progress) },
		readChanges: func(ctx context.Context) (*flashback.Changes, error) {
			read := func(ctx context.Context) (repository.Archive, error) { return repository.ReadNamed(ctx, job.Source) }
			return readChanges(ctx, job, read, progress, space.TmpDir)
		},
	}
	return r.run(ctx)
}

// FromServer is Run for data that is already on a server, on which nothing commits. It ignores job.Source.
func FromServer(ctx context.Context, db *sql.DB, d *flavor.Dialect, job protocol.RestoreJob, log logr.Logger) (protocol.RestoreResult, error) {
	r := &restorer{
		job: job, progress: func(protocol.Progress) {}, log: log, patience: defaultPatience,
		obtain: func(context.Context) (*origin, error) { return &origin{db: db, dialect: d, stop: func() {}}, nil },
	}
	return r.run(ctx)
}

func (r *restorer) run(ctx context.Context) (result protocol.RestoreResult, err error) {
	defer func() {
		if r.origin != nil {
			r.origin.stop()
		}
		if r.changes != nil {
			r.changes.Close()
		}
	}()
	for lost, changed := 0, 0; ; {
		result, err = r.attempt(ctx)
		switch {
		case errors.Is(err, errNeedsData):
			if err := r.fetch(ctx); err != nil {
				return result, err
			}
		case errors.Is(err, errSchemaChanged):
			if changed++; changed == maxSchemaChanges {
				return result, protocol.Failf(protocol.CauseLoadFailed, "%v, %d times; stop the migrations, and create the Restore again", errSchemaChanged, changed)
			}
			r.log.Info("loading the tables again", "reason", errSchemaChanged.Error())
		case !errors.Is(err, errPrimaryLost) || ctx.Err() != nil:
			return result, err
		case lost+1 == maxAttempts:
			return result, protocol.Failf(protocol.CausePrimaryUnreachable,
				"the restore was interrupted %d times: %v; create it again when the Cluster is stable", maxAttempts, err)
		default:
			lost++
			r.log.Info("starting again on the current primary", "reason", err.Error())
		}
	}
}

// errNeedsData ends the first attempt: nothing known so far refuses the restore, so the long recovery is worth its time.
var errNeedsData = errors.New("the backup is not recovered yet")

func (r *restorer) fetch(ctx context.Context) (err error) {
	if r.job.Undo != nil {
		r.changes, err = r.readChanges(ctx)
		return err
	}
	if r.origin, err = r.obtain(ctx); err != nil {
		return err
	}
	r.selected, err = r.origin.read(ctx, &r.job)
	return err
}

// attempt does what is left to do on the current primary.
func (r *restorer) attempt(ctx context.Context) (protocol.RestoreResult, error) {
	p, err := r.connect(ctx)
	if err != nil {
		return protocol.RestoreResult{}, err
	}
	defer p.close()
	result, err := p.advance(ctx)
	return result, p.classify(ctx, err)
}

func (p *primary) advance(ctx context.Context) (protocol.RestoreResult, error) {
	if err := p.takeOver(ctx); err != nil {
		return protocol.RestoreResult{}, err
	}
	if err := p.resetCollation(ctx); err != nil {
		return protocol.RestoreResult{}, err
	}
	e, err := p.readLedger(ctx)
	if err != nil {
		return protocol.RestoreResult{}, err
	}
	if !e.published {
		if err := p.discard(ctx, e); err != nil || p.job.CleanUp {
			return protocol.RestoreResult{}, err
		}
		if e, err = p.perform(ctx); err != nil {
			return protocol.RestoreResult{}, err
		}
		if !e.published { // a dry run
			return *e.result, p.discard(ctx, e)
		}
	}
	if e.result == nil {
		if e.result, err = p.finish(ctx, e.plan); err != nil {
			return protocol.RestoreResult{}, fmt.Errorf("the tables are published, but: %w", err)
		}
	}
	result := *e.result
	if e.uid != p.job.UID {
		if result, err = p.repeated(ctx, result); err != nil {
			return result, err
		}
	}
	if err := p.removeStaging(ctx); err != nil {
		return result, err
	}
	warning, err := p.confirm(ctx)
	result.Warning = sentences(result.Warning, warning)
	return result, err
}

// perform does the work up to the publishing, and returns the ledger's entry.
func (p *primary) perform(ctx context.Context) (e entry, err error) {
	e = entry{started: true, published: true, uid: p.job.UID}
	switch {
	case p.job.Undo != nil:
		return p.undoTransactions(ctx, e)
	case p.selected == nil:
		return e, cmp.Or(p.precheck(ctx), errNeedsData)
	}
	e.plan, err = p.loadAndPublish(ctx)
	return e, err
}

// repeated is the result of a recreated Restore. It has no backup and no counts, because the tables of the earlier one
// may have been changed or dropped since.
func (p *primary) repeated(ctx context.Context, earlier protocol.RestoreResult) (protocol.RestoreResult, error) {
	did := cmp.Or(earlier.Summary, fmt.Sprintf("loaded backup %s (tables: %d, rows: %d)", earlier.BackupID, earlier.Tables, earlier.Rows))
	result := protocol.RestoreResult{Published: true, Warning: sentences(
		"An earlier Restore with this name and spec "+did+". To restore once more, use another name.", earlier.Warning)}
	if earlier.ReplacedIn == "" {
		return result, nil
	}
	kept, err := p.tablesIn(ctx, earlier.ReplacedIn)
	if len(kept) > 0 {
		result.ReplacedIn = earlier.ReplacedIn
	}
	return result, err
}

// sentences joins those that are not empty.
func sentences(all ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(all), func(s string) bool { return s == "" }), " ")
}
