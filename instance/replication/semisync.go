package replication

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// semiSync runs the steps that only concern semi-sync replication.
func (l *Loop) semiSync(ctx context.Context, m *moment, step role.StepKind) error {
	s, now := l.o.Server, m.facts.MySQL.SemiSync
	switch step {
	case role.TuneSemiSync:
		return s.TuneSemiSync(ctx, time.Duration(m.intent.AckTimeoutMillis)*time.Millisecond, !m.intent.RelayLogChosen)
	case role.SourceSemiSync:
		waits := role.CommitsWait(m.facts, m.intent)
		if c := l.o.Watcher.Cluster(); !waits && c.SemiSyncEnabled() && !c.PrimaryIsAlone() {
			// SetSemiSync may have accepted an acknowledgement count since this was decided.
			return fmt.Errorf("%w: semi-sync was enabled again", errStale)
		}
		return s.SetSemiSync(ctx, waits, false, role.WaitFor(m.facts, m.intent))
	case role.EndWait:
		return s.SetSemiSync(ctx, false, now.ReplicaEnabled, 0)
	case role.Acknowledge:
		return s.SetSemiSync(ctx, now.SourceEnabled, true, 0)
	case role.StopAcks:
		return s.SetSemiSync(ctx, now.SourceEnabled, false, 0)
	default:
		return s.SetSemiSync(ctx, false, role.AcksAsReplica(m.facts, m.intent), 0)
	}
}

// releaseRequestTTL is how long a request to release blocked commits stays valid.
const releaseRequestTTL = 10 * time.Second

// SetSemiSync changes how many acknowledgements a writable primary waits for. It runs between two steps of the role
// loop. A request to release blocked commits is left to a later step.
func (l *Loop) SetSemiSync(ctx context.Context, want protocol.SemiSyncSettings) error {
	if want.WaitFor < 1 {
		return fmt.Errorf("%w: waitFor must be at least 1", ErrRefused)
	}
	if err := l.runner.Lock(ctx); err != nil {
		return fmt.Errorf("waiting for the running step to finish: %w", err)
	}
	defer l.runner.Unlock()
	if !l.o.Instance.Running() {
		return fmt.Errorf("%w: mysqld is not running", ErrRefused)
	}
	ctx, cancel := context.WithTimeout(ctx, pace.StepTimeout)
	defer cancel()
	facts, err := l.o.Server.Read(ctx)
	if err != nil {
		return err
	}
	if !facts.Writable() {
		return fmt.Errorf("%w: the server is not writable", ErrRefused)
	}
	if !facts.SemiSync.SourceEnabled {
		// The role loop enables it, with a count that it may have chosen already.
		return fmt.Errorf("%w: semi-sync is not enabled on the server yet", ErrRefused)
	}
	m := l.o.Watcher.Cluster()
	if m != nil && want.WaitFor < facts.SemiSync.WaitFor {
		// The operator records a lower count in the Cluster first, and the watch may not have delivered it yet. The
		// request may also come from an operator that was replaced long ago.
		if m, err = l.o.Watcher.Live(ctx); err != nil {
			return fmt.Errorf("reading the semi-sync acknowledgement count from the Cluster: %w", err)
		}
	}
	if why := role.AcksRefused(l.o.Name, m != nil && m.SemiSyncEnabled(), intentOf(m, l.o.Name), want); why != "" {
		return fmt.Errorf("%w: %s", ErrRefused, why)
	}
	if err := l.o.Server.SetSemiSync(ctx, true, false, want.WaitFor); err != nil || !want.LetGo {
		return err
	}
	l.ReleaseCommits()
	return nil
}

// ReleaseCommits makes a primary whose commits wait step down and resume. Their clients get an error.
func (l *Loop) ReleaseCommits() {
	l.releaseUntil.Store(int64(l.o.Clock.Now()) + int64(releaseRequestTTL))
	l.Wake()
}
