package provision

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// pollInterval is how often a blocked start checks whether it can proceed.
const pollInterval = time.Second

// stopTime bounds the shutdown of a server whose data is discarded.
const stopTime = 10 * time.Second

// Ensure makes sure that the volume holds this instance's data, and starts the Supervisor on it. If the data is new,
// the server accepts connections when Ensure returns. On existing data it may still be in crash recovery.
//
// Ensure retries with a backoff until ctx ends. In that case no server runs and the volume is unlocked. It leaves a
// refused volume untouched and keeps checking it, because the user may empty it.
//
// The volume stays locked until Release is called or the process exits.
func Ensure(ctx context.Context, p Plan) (*Volume, error) {
	p.Dialect = p.Dialect.OrDefault()
	if p.FirstBackoff == 0 {
		p.FirstBackoff = time.Second
	}
	if p.MaxBackoff == 0 {
		p.MaxBackoff = 30 * time.Second
	}
	if p.Limit == nil {
		p.Limit = func() time.Duration { return time.Hour }
	}
	if p.Fenced == nil {
		p.Fenced = func(context.Context) bool { return false }
	}
	if p.Standstill == 0 {
		p.Standstill = time.Hour
	}
	m := &provisioner{p: p, backoff: p.newBackoff()}
	for {
		v, err := m.lock(ctx)
		if err != nil {
			return nil, err
		}
		err = m.run(ctx)
		if err == nil {
			p.Progress(nil)
			return v, nil
		}
		// A user who empties the volume may delete the lock file too.
		v.Release()
		refusal, ok := errors.AsType[*volume.Refusal](err)
		if !ok {
			return nil, err
		}
		if err := m.refused(ctx, refusal); err != nil {
			return nil, err
		}
	}
}

func (p Plan) newBackoff() wait.Backoff {
	return clock.Backoff(p.FirstBackoff, p.MaxBackoff)
}

// provisioner creates the data on one volume.
type provisioner struct {
	p        Plan
	backoff  wait.Backoff
	step     string
	percent  int32
	attempts int32
	// donor is the instance that a join clones.
	donor    string
	estimate estimate
	// failedCopies counts the attempts that failed while they copied a source.
	failedCopies int
	lastError    string
	// While recovering, cause classifies lastError, which happened in failedStep.
	recovering bool
	cause      protocol.Cause
	failedStep string
	spent      *spentVolume
	// attempted is the last request for a recovery or an import, and reread returns the present one.
	attempted protocol.Recovery
	reread    func(context.Context) (protocol.Recovery, error)
	// While seeding, source has the problems behind lastError. failedPercent is how far the failed attempt got.
	source        *protocol.SourceProblems
	failedPercent int32
}

// lock waits until the volume is locked. It retries after an error, which the user may fix.
func (m *provisioner) lock(ctx context.Context) (*Volume, error) {
	m.step = protocol.StepLocking
	for {
		v, err := lockVolume(ctx, m.p.Layout.State, func() {
			m.lastError = "another instance manager has locked the volume"
			m.report(protocol.StepLocking, 0)
			m.p.Log.Info("waiting for another instance manager to unlock the volume")
		})
		if err == nil {
			m.attempts, m.lastError, m.backoff = 0, "", m.p.newBackoff()
			return v, nil
		}
		if err := m.failed(ctx, err); err != nil {
			return nil, err
		}
	}
}

func (m *provisioner) run(ctx context.Context) error {
	for {
		err := m.once(ctx)
		if err == nil {
			return nil
		}
		m.stopServer()
		if _, refused := errors.AsType[*volume.Refusal](err); refused {
			return err
		}
		if (errors.Is(err, errRequestChanged) || errors.Is(err, errReplan)) && ctx.Err() == nil {
			continue
		}
		if err := m.failed(ctx, err); err != nil {
			return err
		}
	}
}

// failed records a failed attempt and backs off. It returns an error only if ctx ends.
func (m *provisioner) failed(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("provisioning: %w", err)
	}
	var problems *source.Error
	m.attempts++
	m.estimate = estimate{}
	m.lastError, m.cause, m.failedStep, m.failedPercent = err.Error(), "", m.step, m.percent
	if m.source = nil; errors.As(err, &problems) {
		m.source = new(protocol.SourceProblems(problems.Problems))
	}
	if m.recovering {
		m.cause = protocol.CauseOf(err)
	}
	m.report(m.step, m.percent)
	pause := m.backoff.Step()
	m.p.Log.Error(err, "provisioning failed", "attempt", m.attempts, "retryIn", pause.String())
	if m.awaitCorrection(ctx, pause); ctx.Err() != nil {
		return fmt.Errorf("provisioning: %w", ctx.Err())
	}
	return nil
}

// refused reports why the volume is refused, and waits until that reason is gone or has changed. It returns an error
// only if ctx ends.
func (m *provisioner) refused(ctx context.Context, r *volume.Refusal) error {
	m.p.Log.Error(r, "cannot use the volume; waiting for it to be fixed", "reason", r.Reason)
	m.attempts, m.lastError = 1, r.Message
	state := protocol.Provision{Step: r.Reason}
	if s := m.formerState(); s != nil {
		state.VolumeOf = s.ClusterUID
	}
	m.progress(state)
	backoff := m.p.newBackoff()
	for {
		if !clock.Sleep(ctx, backoff.Step()) {
			return fmt.Errorf("provisioning: %w", r)
		}
		_, err := m.inspect()
		claimable, _ := m.foreignSnapshot(ctx) // It fails only if ctx has ended.
		if now, refused := errors.AsType[*volume.Refusal](err); !refused || *now != *r || claimable || m.adoptable(ctx) != nil {
			return nil
		}
	}
}

// inspect returns the action that the volume needs in its current state.
func (m *provisioner) inspect() (todo, error) {
	s, err := volume.ReadState(m.p.Layout.State)
	if err != nil {
		return "", err
	}
	found, err := firstEntry(m.p.Layout)
	if err != nil {
		return "", err
	}
	return decide(s, m.p.ClusterUID, m.p.Instance, found)
}

func (m *provisioner) once(ctx context.Context) error {
	if err := m.claimSnapshot(ctx); err != nil {
		return err
	}
	if err := m.adopt(ctx); err != nil {
		return err
	}
	what, err := m.inspect()
	if err != nil {
		return err
	}
	if what == start {
		// A manager that died during a snapshot leaves its mark, as does a volume that was restored by hand.
		if err := snapshotVolume(m.p.Layout).Unmark(); err != nil {
			m.p.Log.Error(err, "the volume keeps the mark of a snapshot")
		}
		// The data is complete, even if the start still has to wait.
		m.p.Progress(nil)
		if m.p.Fenced(ctx) {
			m.p.Supervisor.Hold(0)
		}
		m.p.Supervisor.Start()
		return nil
	}
	if err := m.awaitUnfenced(ctx); err != nil {
		return err
	}
	return m.createData(ctx)
}

// awaitUnfenced blocks provisioning while the instance is fenced.
func (m *provisioner) awaitUnfenced(ctx context.Context) error {
	for m.p.Fenced(ctx) {
		m.report(protocol.StepFenced, 0)
		if !clock.Sleep(ctx, pollInterval) {
			return fmt.Errorf("waiting for the instance to be unfenced: %w", ctx.Err())
		}
	}
	return nil
}

// createData initializes an empty server before the origin is known, so that it is ready when the Cluster decides. Only
// a recovery needs no empty server.
func (m *provisioner) createData(ctx context.Context) error {
	m.report(protocol.StepWaiting, 0)
	accounts, err := m.p.Accounts(ctx)
	if err != nil {
		return fmt.Errorf("reading the accounts: %w", err)
	}
	// Accounts has waited for the Cluster, so its adoption is known.
	if err := m.awaitAdoption(ctx); err != nil {
		return err
	}
	if m.recovering = m.p.Recovery.expected(); !m.recovering {
		if m.cause != "" && !m.p.Importing.expected() { // The user has given up the recovery or import that failed.
			m.forgetFailure()
		}
		if err := m.emptyServer(ctx, accounts); err != nil {
			return err
		}
	}
	m.report(protocol.StepWaiting, 0)
	origin, err := m.p.Origin(ctx)
	if err != nil {
		return fmt.Errorf("choosing between initdb, clone and recovery: %w", err)
	}
	if err := m.awaitVacancy(ctx, origin); err != nil {
		return err
	}
	if m.recovering && origin != Recover {
		m.recovering = false
		if err := m.emptyServer(ctx, accounts); err != nil {
			return err
		}
	}
	switch origin {
	case Recover:
		if err := m.recoverData(ctx); !errors.Is(err, repository.ErrNoArchive) {
			return err
		}
		err = m.initWithoutArchive(ctx, accounts)
	case Seed:
		return m.seedData(ctx)
	case InitDB:
		err = m.initDB(ctx, accounts)
	case Import:
		err = m.importData(ctx, accounts)
	case Join:
		if err = m.setStage(volume.Joining); err == nil {
			err = m.join(ctx)
		}
		if err == nil {
			err = m.acceptCopy(ctx)
		}
	default:
		err = fmt.Errorf("unknown origin %q", origin)
	}
	if err != nil {
		return err
	}
	return m.retryStep(ctx, func() error { return m.setStage(volume.Complete) })
}

// retryStep repeats a short step until it succeeds. An error would discard all the data, which may have taken hours to
// create.
func (m *provisioner) retryStep(ctx context.Context, step func() error) error {
	ctx, cancel := m.limited(ctx)
	defer cancel()
	for {
		err := step()
		if err == nil {
			return nil
		}
		m.p.Log.Error(err, "the last provisioning step failed; retrying")
		if !clock.Sleep(ctx, pollInterval) {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}

func (m *provisioner) emptyServer(ctx context.Context, accounts Accounts) error {
	started := time.Now()
	m.report(protocol.StepInitialising, 0)
	if err := m.setStage(volume.Initialising); err != nil {
		return err
	}
	if err := wipeData(m.p.Layout); err != nil {
		return err
	}
	c, err := m.p.Command(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := m.limited(ctx)
	defer cancel()
	if err := m.p.Initialise(ctx, c, accounts); err != nil {
		return err
	}
	m.p.Log.Info("initialized the data directory", "took", time.Since(started).Round(time.Millisecond).String())
	return nil
}

// limited bounds a step in which the server may hang. No probe restarts the container during provisioning.
func (m *provisioner) limited(ctx context.Context) (context.Context, context.CancelFunc) {
	limit := m.p.Limit()
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("timed out after %s (spec.maxStartDelay)", limit))
}

func (m *provisioner) initDB(ctx context.Context, accounts Accounts) error {
	m.report(protocol.StepInitialising, 0)
	database, err := m.p.Database(ctx)
	if err != nil {
		return fmt.Errorf("reading spec.bootstrap.initdb: %w", err)
	}
	if err := m.startServer(ctx); err != nil {
		return err
	}
	return database.fill(ctx, m.p.Server, accounts.Root)
}

func (m *provisioner) setStage(s volume.Stage) error {
	if s == volume.Initialising && m.p.Importing.expected() {
		s = volume.Importing
	}
	return volume.WriteState(m.p.Layout.State, volume.State{ClusterUID: m.p.ClusterUID, Instance: m.p.Instance, Stage: s, Since: time.Now().UTC()})
}

func (m *provisioner) stopServer() {
	ctx, cancel := context.WithTimeout(context.Background(), stopTime)
	defer cancel()
	if err := m.p.Supervisor.Stop(ctx); err != nil {
		m.p.Log.Error(err, "stopping mysqld after a failed provisioning attempt")
	}
}

func (m *provisioner) report(step string, percent int32) {
	m.progress(protocol.Provision{Step: step, Percent: percent})
}

// progress reports the current step together with the last failure.
func (m *provisioner) progress(now protocol.Provision) {
	m.step, m.percent = now.Step, now.Percent
	now.Attempts, now.LastError, now.Cause, now.Source = m.attempts, m.lastError, m.cause, m.source
	now.Donor, now.SecondsLeft = m.donor, m.estimate.update(now, time.Now())
	m.p.Progress(&now)
}
