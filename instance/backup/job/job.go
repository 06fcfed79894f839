package job

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/basebackup"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/snapshot"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/backup/tablerestore"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Options configure a run. Only Mysqld and Log are required: the other defaults are those of a Job's container.
type Options struct {
	// Mysqld is the server's program with these arguments.
	Mysqld func(args ...string) mysqld.Command
	// Program is another program of the image, such as mbstream. By default it is looked up in PATH.
	Program func(name string, args ...string) mysqld.Command
	Log     logr.Logger
	// Reaper is the process's reaper, if it has one already.
	Reaper *mysqld.Reaper
	// JobFile holds the protocol.Job, ResultFile takes the protocol.JobResult.
	JobFile, ResultFile string
	// ScratchDir takes the data, RunDir the socket and the option file, TmpDir the server's temporary files
	// (default: a directory in ScratchDir).
	ScratchDir, RunDir, TmpDir string
	// Address is where progress is served.
	Address string
	// Memory is what the container may use, in bytes; 0 if that is unknown.
	Memory int64
	// ScratchGrows is set if the operator retries the Job with a larger scratch volume when this one is too small.
	ScratchGrows bool
}

// Run runs the Job until it is done, it stalls, the context ends or SIGTERM arrives. It returns the failure that it reports.
func Run(ctx context.Context, o Options) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	// A StorageClass with reclaimPolicy Retain keeps the volume. This runs last, so that it cannot delay the result.
	defer func() {
		if err := (scratch.Scratch{Dir: cmp.Or(o.ScratchDir, protocol.JobScratchDir)}).Empty(); err != nil {
			o.Log.Error(err, "a copy of the data stays on the scratch volume")
		}
	}()
	if volume := snapshot.Volume(cmp.Or(o.ScratchDir, protocol.JobScratchDir)); volume.Mark().Snapshot != "" {
		defer func() {
			if err := volume.Erase(); err != nil {
				o.Log.Error(err, "a copy of the snapshot stays on the scratch volume")
			}
		}()
	}
	progress := &progress{log: o.Log}
	// A stall also ends the serving, so that the operator notices a Job that cannot exit.
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	serving, stopServing := context.WithCancel(ctx)
	defer stopServing()
	served := make(chan struct{})
	go func() {
		defer close(served)
		l := control.Listener{Address: cmp.Or(o.Address, ":"+strconv.Itoa(api.PortProbes)), Handler: progress.handler()}
		if err := l.Run(serving); err != nil {
			o.Log.Error(err, "progress is not available")
		}
	}()
	result, err := o.run(ctx, progress, abort)
	if stall, stalled := errors.AsType[*protocol.Failure](context.Cause(ctx)); err != nil && stalled {
		err = stall
	} else if err != nil && ctx.Err() != nil {
		err = errors.New("the Job was stopped before it finished: its Pod was deleted or evicted, or jobTemplate.deadline has passed")
	}
	if err != nil {
		result = protocol.JobResult{Failure: protocol.FailureOf(store.VolumeFull(err, "jobTemplate.scratch.size"))}
	}
	stopServing()
	<-served
	return errors.Join(err, writeResult(cmp.Or(o.ResultFile, "/dev/termination-log"), result))
}

// run carries out the task, and calls abort if it stalls.
func (o Options) run(ctx context.Context, progress *progress, abort context.CancelCauseFunc) (protocol.JobResult, error) {
	job, err := readJob(cmp.Or(o.JobFile, protocol.JobFile))
	if err != nil {
		return protocol.JobResult{}, err
	}
	space := scratch.Scratch{
		Reaper: o.Reaper, Mysqld: o.Mysqld, Program: o.Program, Log: o.Log.WithName("mysqld"),
		Dir: cmp.Or(o.ScratchDir, protocol.JobScratchDir), RunDir: cmp.Or(o.RunDir, "/run/cnmsql"), TmpDir: o.TmpDir,
		Memory: scratch.Memory(o.Memory), VolumeGrows: o.ScratchGrows,
		StartTimeout: math.MaxInt64, // Crash recovery grows with the writes during the copy, so only a stall ends it.
	}
	if space.Reaper == nil {
		space.Reaper = mysqld.NewReaper(o.Log)
		defer space.Reaper.Close()
	}
	if job.Prune != nil || job.Delete != nil { // These report no progress, and have a deadline.
		return o.runTask(ctx, job, space, progress.report)
	}
	go func() { abort(awaitStall(ctx, func() sample { return progress.sample(space.Dir) })) }()
	result, err := o.runTask(ctx, job, space, progress.report)
	if scratch.IsFull(space.Dir) {
		err = onFullVolume(err)
	}
	return result, err
}

func (o Options) runTask(ctx context.Context, job protocol.Job, space scratch.Scratch, progress store.ReportProgress) (protocol.JobResult, error) {
	if job.Restore != nil {
		r, err := tablerestore.Run(ctx, space, *job.Restore, progress, o.Log)
		return protocol.JobResult{Restore: &r}, err
	}
	repo, err := repository.Open(job.Destination)
	if err != nil {
		return protocol.JobResult{}, err
	}
	switch {
	case job.Prune != nil:
		r, err := repo.Prune(ctx, *job.Prune, time.Now())
		return protocol.JobResult{Prune: &r}, err
	case job.Delete != nil:
		r, err := repo.Delete(ctx, *job.Delete, time.Now())
		return protocol.JobResult{Delete: &r}, err
	}
	if job.Backup != nil {
		take := basebackup.Take
		if job.Backup.Logical != nil {
			take = basebackup.TakeLogical
		}
		r, err := take(ctx, repo, space, *job.Backup, progress)
		return protocol.JobResult{Backup: &r}, err
	}
	r, err := recovery.Verify(ctx, repo, space, *job.Verify, progress)
	return protocol.JobResult{Verify: &r}, err
}

func readJob(path string) (job protocol.Job, err error) {
	b, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, &job)
	}
	if err != nil {
		return job, fmt.Errorf("reading the Job: %w", err)
	}
	tasks := 0
	for _, set := range []bool{job.Backup != nil, job.Verify != nil, job.Prune != nil, job.Delete != nil, job.Restore != nil} {
		if set {
			tasks++
		}
	}
	if tasks != 1 {
		return job, fmt.Errorf("%s has %d of backup, verify, prune, delete and restore; it must have one", path, tasks)
	}
	return job, nil
}

// writeResult writes in place: the termination message is a mounted file.
func writeResult(path string, r protocol.JobResult) error {
	b, err := encodeResult(r)
	if err == nil {
		err = os.WriteFile(path, b, 0o600)
	}
	if err != nil {
		return fmt.Errorf("writing the result: %w", err)
	}
	return nil
}

// encodeResult makes a result fit: it leaves out the GTID set, then shortens the text. It changes r.
func encodeResult(r protocol.JobResult) ([]byte, error) {
	text := new(string)
	switch {
	case r.Failure != nil:
		text = &r.Failure.Message
	case r.Backup != nil:
		text = &r.Backup.Warning
	case r.Prune != nil:
		text = &r.Prune.Warning
	case r.Restore != nil:
		text = &r.Restore.Warning
	}
	for {
		b, err := json.Marshal(r)
		runes := []rune(*text)
		switch {
		case err != nil || len(b) <= protocol.MaxJobResult:
			return b, err
		case r.Backup != nil && !r.Backup.GTIDs.IsEmpty():
			r.Backup.GTIDs = gtid.Set{}
		case len(runes) > 100:
			// The fact comes first and the remedy last, so the middle goes.
			*text = string(runes[:len(runes)/2]) + " ... " + string(runes[len(runes)*3/4:])
		default:
			return nil, fmt.Errorf("it has %d bytes", len(b))
		}
	}
}

// progress is the latest report.
type progress struct {
	log    logr.Logger
	latest atomic.Pointer[protocol.Progress]
	// advances counts the reports with other bytes. A change of step does not count: a retry loop makes those too.
	advances atomic.Uint64
}

func (p *progress) report(now protocol.Progress) {
	before := cmp.Or(p.latest.Swap(&now), &protocol.Progress{})
	if before.Step != now.Step {
		p.log.Info("next step", "step", now.Step)
	}
	if before.Bytes != now.Bytes {
		p.advances.Add(1)
	}
}

func (p *progress) current() *protocol.Progress {
	return cmp.Or(p.latest.Load(), &protocol.Progress{Step: protocol.StepWaiting})
}

func (p *progress) sample(scratchDir string) sample {
	return sample{usage: readUsage(), step: p.current().Step, advances: p.advances.Load(), full: scratch.IsFull(scratchDir)}
}

func (p *progress) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+protocol.PathProgress, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(p.current())
	})
	return mux
}
