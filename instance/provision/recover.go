package provision

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

// Recovery is what the origin Recover needs. The functions are called again for each attempt.
type Recovery struct {
	// Expected reports whether the Cluster is waiting to be recovered. It must not block.
	Expected func() bool
	// Request waits for the request that reflects the Cluster's current spec.
	Request func(context.Context) (protocol.Recovery, error)
	// Owner is the application account that gets a new password; its User is empty for none.
	Owner func(context.Context) (Account, error)
	// Server is the configuration that the recovered server will run with.
	Server func(context.Context) (mycnf.Input, error)
	// RunDir takes the socket of the server that replays.
	RunDir string
	// Seeds reports whether the Cluster will follow the source of the data. It may be nil.
	Seeds func() bool
	// Snapshot waits for the Cluster, and returns the VolumeSnapshot from which the operator creates the data volume, or
	// "". It may be nil.
	Snapshot func(context.Context) (string, error)
	// MaxBytes returns the size up to which the operator grows the data volume; 0 without automatic growth. It may be nil.
	MaxBytes func() int64
	// CleanUpRestores removes what the Restores that were running at the target have left. It may be nil.
	CleanUpRestores func(context.Context, *sql.DB) (warning string, err error)
}

// seeds is true if the source's later transactions will be applied, so that its rows and events must stay as they are.
func (r *Recovery) seeds() bool { return r.Seeds != nil && r.Seeds() }

func (r *Recovery) expected() bool { return r != nil && r.Expected() }

var errRequestChanged = errors.New("spec.bootstrap.recovery has changed")

// errReplan repeats the recovery without counting a failure.
var errReplan = errors.New("the recovery needs a new plan")

// recoverData recovers the data and starts the server on it. Until the data is complete, only a private scratch server
// runs: nothing can connect, replicate or archive.
func (m *provisioner) recoverData(ctx context.Context) error {
	if m.p.Recovery == nil {
		return errors.New("this manager is not set up for recovery")
	}
	m.recovering = true
	outcome, err := m.recoverRequested(ctx)
	if errors.Is(err, errRequestChanged) {
		m.p.Log.Info("restarting the recovery", "reason", err.Error())
		m.forgetFailure()
		return errRequestChanged
	}
	if err != nil {
		return store.VolumeFull(err, "spec.storage.size")
	}
	err = m.retryStep(ctx, func() error {
		return cmp.Or(flush(m.p.Layout.Data), writeRecovered(m.p.Layout.State, outcome))
	})
	if err == nil {
		err = m.retryStep(ctx, func() error { return m.setStage(volume.Complete) })
	}
	if err != nil {
		return err
	}
	m.p.Log.Info("recovered", "archiveID", outcome.ArchiveID, "backupID", outcome.BackupID, "end", outcome.End.String(), "endTime", outcome.EndTime)
	m.recovering = false
	m.forgetFailure()
	m.report(protocol.StepRestarting, 100)
	return m.startServer(ctx)
}

// recoverRequested carries out the current request, and aborts if the user changes it.
func (m *provisioner) recoverRequested(ctx context.Context) (protocol.Recovered, error) {
	// At this stage, Command checks the current spec with the server instead of reusing an older my.cnf.
	if err := m.setStage(volume.Initialising); err != nil {
		return protocol.Recovered{}, err
	}
	request, err := m.p.Recovery.Request(ctx)
	if err != nil {
		return protocol.Recovered{}, fmt.Errorf("reading the recovery request: %w", err)
	}
	m.attempted, m.reread = request, m.p.Recovery.Request
	running, abort := context.WithCancelCause(ctx)
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		for clock.Sleep(running, pollInterval) {
			if errors.Is(m.stillRequested(running, request), errRequestChanged) {
				abort(errRequestChanged)
			}
		}
	}()
	outcome, err := m.restore(running, request)
	abort(nil)
	<-watched
	if cause := context.Cause(running); errors.Is(cause, errRequestChanged) {
		return outcome, cause
	}
	if err != nil {
		return outcome, err
	}
	// A change of the spec reaches the mounted Secret up to a minute later; this waits for it.
	return outcome, m.stillRequested(ctx, request)
}

func (m *provisioner) stillRequested(ctx context.Context, request protocol.Recovery) error {
	now, err := m.p.Recovery.Request(ctx)
	switch {
	case !m.p.Recovery.Expected(), err == nil && !sameData(request, now):
		return errRequestChanged
	case err != nil:
		return fmt.Errorf("reading the recovery request: %w", err)
	}
	return nil
}

// awaitCorrection pauses after a failure. A changed request for a recovery or an import ends the pause.
func (m *provisioner) awaitCorrection(ctx context.Context, pause time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, pause)
	defer cancel()
	for clock.Sleep(ctx, pollInterval) {
		if m.reread == nil {
			continue
		}
		if now, err := m.reread(ctx); err == nil && !reflect.DeepEqual(now, m.attempted) {
			m.attempted = now
			return
		}
	}
}

// sameData reports whether two requests ask for the same data. Credentials may rotate during a recovery.
func sameData(a, b protocol.Recovery) bool {
	return a.Store.Location() == b.Store.Location() && a.Cluster == b.Cluster && a.ArchiveID == b.ArchiveID && a.BackupID == b.BackupID &&
		a.Target.Kind == b.Target.Kind && a.Target.Time.Equal(b.Target.Time) && a.Target.GTIDs.Equal(b.Target.GTIDs) &&
		(a.Successor == nil) == (b.Successor == nil)
}

func (m *provisioner) restore(ctx context.Context, request protocol.Recovery) (protocol.Recovered, error) {
	r, err := m.planRecovery(ctx, request)
	if err != nil {
		return protocol.Recovered{}, err
	}
	m.p.Log.Info("recovering", "archiveID", r.Plan.ArchiveID, "backupID", r.Plan.Base.ID, "transactions", r.Plan.End.Minus(r.Plan.Base.GTIDs).Count())
	if r.Resumable = true; r.CanResume() {
		m.p.Log.Info("continuing an interrupted recovery")
	} else if err := m.prepareVolume(ctx, request, r.Plan.Base.Snapshot); err != nil {
		return protocol.Recovered{}, err
	}
	m.awaitGrowth(ctx, r.Plan.Base, func() int64 { return fileSystemBytes(m.p.Layout.State) })
	if err := r.Unpack(ctx); err != nil {
		return protocol.Recovered{}, store.VolumeFull(err, fmt.Sprintf("spec.storage.size: the backup needs about %dMi", volumeFor(r.Plan.Base)>>20))
	}
	s, err := r.Start(ctx)
	if err != nil {
		return protocol.Recovered{}, err
	}
	defer s.Kill()
	warning, err := m.replay(ctx, r, s, request.Target)
	if err == nil {
		err = m.awaitPredecessor(ctx, r, request)
	}
	if err != nil {
		return protocol.Recovered{}, err
	}
	if !m.p.Recovery.seeds() { // A replica cluster gets the rest from its source.
		warning = strings.TrimSpace(warning + " " + r.Plan.Warning())
	} else {
		warning = strings.TrimSpace(warning + " " + r.Plan.Unauthenticated)
	}
	last := r.Plan.Last()
	if len(r.Plan.Continuations) > 0 {
		warning = strings.TrimSpace(fmt.Sprintf("The backup is in the earlier archive %s: keep that until this Cluster is Recoverable. %s", r.Plan.ArchiveID, warning))
	}
	return protocol.Recovered{
		Incomplete: s.LacksRows(), Automatic: request.Successor != nil,
		ArchiveID: last.ArchiveID, BackupID: r.Plan.Base.ID, End: format.PlainPosition(last.End), EndTime: last.EndTime, Warning: warning,
	}, nil
}

func (m *provisioner) replay(ctx context.Context, r recovery.Restore, s *recovery.Server, target protocol.Target) (warning string, err error) {
	if err := r.Replay(ctx, s, r.Plan.End); err != nil {
		r.Suspend(ctx, s, err)
		return "", err
	}
	if err := r.ReplayContinuations(ctx, s); err != nil {
		return "", err
	}
	if r.Plan.Rewound { // That recovery disabled the scheduled events without logging it.
		target.Kind = protocol.TargetGTID
	}
	if err := m.takeOver(ctx, s.Server); err != nil {
		return "", err
	}
	if warning, err = m.review(ctx, s, target); err != nil {
		return "", err
	}
	return warning, r.Finish(ctx, s)
}

// planRecovery finds everything that can refuse a recovery before any data is downloaded.
func (m *provisioner) planRecovery(ctx context.Context, request protocol.Recovery) (r recovery.Restore, err error) {
	m.report(protocol.StepPlanning, 0)
	server, err := m.p.Recovery.Server(ctx)
	if err != nil {
		return r, err
	}
	if r.Repository, r.Plan, err = repository.ResolveBootstrap(ctx, request, scratch.Describe(server)); err != nil {
		return r, err
	}
	r.Repository.FollowCredentials(request.Store, func(ctx context.Context) (protocol.Store, error) {
		now, err := m.p.Recovery.Request(ctx)
		if err == nil && !sameData(request, now) {
			err = errRequestChanged
		}
		return now.Store, err
	})
	if err := scratch.Describe(server).Restores(r.Plan.Base.Server); err != nil {
		return r, err
	}
	if _, _, err := m.newAccounts(ctx); err != nil {
		return r, err
	}
	command, err := m.p.Command(ctx)
	r.Host = scratch.Host{Dialect: m.p.Dialect, Reaper: m.p.Reaper, Command: command, RunDir: m.p.Recovery.RunDir, StartTimeout: m.p.Limit(), Log: m.p.Log}
	r.Host.Volume = string(snapshotVolume(m.p.Layout))
	r.DataDir, r.LogDir, r.Progress = m.p.Layout.Data, cmp.Or(m.p.Layout.Binlog, m.p.Layout.Data), m.recoveryProgress
	return r, err
}

// recoveryProgress reports a step of the recovery. A failure is reported until a later attempt gets past its step.
func (m *provisioner) recoveryProgress(p protocol.Progress) {
	order := []string{protocol.StepPlanning, protocol.StepRestoring, protocol.StepReplaying}
	if slices.Index(order, p.Step) > slices.Index(order, m.failedStep) {
		m.lastError, m.cause = "", ""
	}
	now := protocol.Provision{Step: p.Step, Percent: p.Percent, Recovery: &p}
	if p.Outage != "" {
		now.Attempts, now.LastError, now.Cause = m.attempts, p.Outage, protocol.CauseStoreUnreachable
		m.p.Progress(&now)
		return
	}
	m.progress(now)
}

func (m *provisioner) forgetFailure() {
	m.attempts, m.lastError, m.cause, m.source, m.backoff = 0, "", "", nil, m.p.newBackoff()
	m.failedCopies = 0
}
