package replication

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/protocol/pace"
)

// stopPrepareTimeout bounds closing the connections to a server that is about to stop.
const stopPrepareTimeout = 5 * time.Second

// ErrRefused marks a request that this instance refuses. The message gives the reason.
var ErrRefused = errors.New("refused")

// AwaitStep waits for the running step to finish.
func (l *Loop) AwaitStep(ctx context.Context) error {
	if err := l.runner.Lock(ctx); err != nil {
		return fmt.Errorf("waiting for the running step to finish: %w", err)
	}
	l.runner.Unlock()
	return nil
}

// Pause waits for the running step to finish, and blocks the next one until resume is called.
func (l *Loop) Pause(ctx context.Context) (resume func(), err error) {
	if err := l.runner.Lock(ctx); err != nil {
		return nil, fmt.Errorf("waiting for the running step to finish: %w", err)
	}
	return l.runner.Unlock, nil
}

// runStep runs one step, unless mysqld has stopped since the decision.
func (l *Loop) runStep(ctx context.Context, m *moment, d role.Decision) error {
	if m.facts.ServerRunning && !l.o.Instance.Running() {
		return fmt.Errorf("%w: mysqld has exited or is about to stop", errStale)
	}
	l.waitKey = ""
	if l.o.BeforeStep != nil {
		l.o.BeforeStep()
	}
	if err := l.do(ctx, m, d); err != nil {
		l.peers = nil
		return err
	}
	return nil
}

func (l *Loop) do(ctx context.Context, m *moment, d role.Decision) error {
	timeout := pace.StepTimeout
	if d.Step.Kind == role.Demote {
		timeout = min(pace.DemoteTimeout, pace.CloseBound(m.facts.NoRoom))
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	s := l.o.Server
	switch d.Step.Kind {
	case role.Demote:
		return l.stepDown(ctx, d.Step, m)
	case role.AcquireLease:
		return l.o.Keeper.TakeOver(ctx, d.Step.LeaseVersion)
	case role.ReleaseLease:
		return l.o.Keeper.Release(ctx, d.Step.Executed, d.Step.Attempt)
	case role.StopReceiver:
		return l.stopReceiver(ctx, m)
	case role.StopReplica:
		return s.StopReplica(ctx)
	case role.StartReplica, role.StartApplier:
		return l.startThreads(ctx, m, d.Step.Kind)
	case role.ApplyAtOnce:
		return s.ApplyAtOnce(ctx)
	case role.ResetReplica:
		return s.ResetReplicaAll(ctx)
	case role.Follow:
		return l.follow(ctx, d)
	case role.TuneSemiSync, role.SourceSemiSync, role.EndWait, role.Acknowledge, role.StopAcks, role.ReplicaSemiSync:
		return l.semiSync(ctx, m, d.Step.Kind)
	case role.Claim:
		// The peers must be queried before the server is made writable. In a switchover that has not happened yet.
		return l.withPeerQuery(ctx, m, func() error { return l.claim(ctx, m, d) })
	case role.OpenWrites:
		return l.open(ctx, d.Step.Offline)
	case role.RecordReassert:
		return l.o.Keeper.Record(ctx, api.AnnotationReasserted, time.Now().UTC().Format(time.RFC3339))
	case role.AdmitClients:
		return s.AdmitClients(ctx)
	case role.EndSessions:
		l.applier = applierStall{}
		return s.KillClients(ctx)
	case role.EndMisled:
		return s.KillRefusedWriters(ctx)
	case role.StopServer, role.KillServer, role.StartServer:
		l.keepStopped(ctx, m, d.Step.Kind)
		return nil
	case role.Lead, role.SemiSyncOff, role.TakeHandover, role.DropHandover, role.StartSource, role.DrainSource, role.StopSource, role.RemoveSource:
		return l.sourceStep(ctx, m, d.Step)
	case role.Rest, role.Wait, role.AskPeers, role.Confirm:
	}
	return fmt.Errorf("unknown step %q", d.Step.Kind)
}

// startThreads runs StartReplica or StartApplier.
func (l *Loop) startThreads(ctx context.Context, m *moment, kind role.StepKind) error {
	l.retried.begin(m.reported)
	if kind == role.StartApplier {
		return l.o.Server.StartReplicaSQL(ctx)
	}
	return l.o.Server.StartReplica(ctx)
}

// stepDownRun is a running step-down for a primary transition. The zero value is none.
type stepDownRun struct {
	mu  sync.Mutex
	end context.CancelFunc
}

func (h *stepDownRun) set(end context.CancelFunc) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.end = end
}

// endIfWithdrawn aborts the step-down if the transition was cancelled.
func (h *stepDownRun) endIfWithdrawn(c *api.Cluster, name string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.end != nil && c != nil && c.Status.PendingTransition() == nil && c.Status.CurrentPrimary == name {
		h.end()
	}
}

// stepDown makes the server read-only. A step-down for a transition is aborted when the transition is cancelled,
// because clients are refused meanwhile and rolling back a large statement can take an hour.
func (l *Loop) stepDown(ctx context.Context, s role.Step, m *moment) error {
	o := mysql.DemoteOptions{DrainAfter: pace.StepDownDrain, Admit: s.Reads, KillIfBlocked: role.DemoteKillsBlocked(m.facts, m.intent, m.cluster)}
	if role.DemotionCanWait(m.facts, m.intent) {
		o.IdleFirst = pace.IdleBound
	}
	if s.Attempt == "" {
		return l.demote(ctx, o)
	}
	asked, end := context.WithCancel(ctx)
	defer end()
	l.stepDownRun.set(end)
	defer l.stepDownRun.set(nil)
	l.stepDownRun.endIfWithdrawn(l.o.Watcher.Cluster(), l.o.Name)
	err := l.demote(asked, o)
	if err != nil && asked.Err() != nil && ctx.Err() == nil {
		return fmt.Errorf("%w: the primary transition was cancelled", errStale)
	}
	return err
}

// demote makes the server read-only. If the server stays writable, external changes are still detected afterwards.
func (l *Loop) demote(ctx context.Context, o mysql.DemoteOptions) error {
	l.releaseUntil.Store(0)
	opened := l.readOnlyWatch.opened
	l.readOnlyWatch.opened = 0
	serving, end := l.o.Instance.Serving(ctx)
	err := l.o.Server.Demote(serving, o)
	end()
	if err == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), pace.ReadTimeout)
	defer cancel()
	serving, end = l.o.Instance.Serving(ctx)
	defer end()
	if m, readErr := l.o.Server.Read(serving); readErr == nil && m.Writable() {
		l.readOnlyWatch.opened = opened
	}
	return err
}

// keepStopped stops or kills mysqld and keeps it stopped, or lets it start again.
func (l *Loop) keepStopped(ctx context.Context, m *moment, how role.StepKind) {
	switch {
	case how == role.StartServer:
		l.o.Instance.Release()
		return
	case how == role.KillServer:
		l.o.Instance.Hold(0)
		return
	case m.facts.ServerRunning:
		ctx, cancel := context.WithTimeout(ctx, stopPrepareTimeout)
		defer cancel()
		if err := l.o.Server.PrepareStop(ctx); err != nil {
			l.o.Log.Info("shutdown may be slow: not all connections could be closed", "reason", err.Error())
		}
	}
	l.o.Instance.Hold(time.Duration(m.cluster.Spec.MaxStopDelay) * time.Second)
}

func (l *Loop) follow(ctx context.Context, d role.Decision) error {
	source, err := l.o.Source(d.Step.Source)
	if err != nil {
		return err
	}
	known := d.Step.Executed.Position()
	if d.Step.Discard {
		err = l.o.DiscardBacklog(ctx, known)
	}
	if err == nil {
		err = l.o.Server.Follow(ctx, source, known)
	}
	if errors.Is(err, mysql.ErrReceivedMore) {
		return fmt.Errorf("%w: %w", errStale, err)
	}
	return err
}

// open makes the server writable, but only if the statement will finish before the self-fencing deadline.
func (l *Loop) open(ctx context.Context, offline bool) error {
	left := l.o.Keeper.Remaining()
	if left <= pace.OpenTimeout {
		return fmt.Errorf("%w: the primary lease is valid for only %s", errStale, left.Round(time.Millisecond))
	}
	ctx, cancel := context.WithTimeout(ctx, pace.OpenTimeout)
	defer cancel()
	if offline && l.o.OpenOffline != nil {
		return l.o.OpenOffline(ctx)
	}
	return l.o.Server.OpenWrites(ctx)
}

// remember records what later decisions need to know about this step.
func (l *Loop) remember(m *moment, d role.Decision) {
	now := l.o.Clock.Now()
	l.trackWritable(d.Step.Kind)
	switch d.Step.Kind {
	case role.StartReplica, role.StartApplier, role.Follow:
		if l.retryAt != 0 {
			l.retryAt = now + pace.RetryBroken
		}
	case role.StopReceiver:
		if m.intent.Revocation().ID != "" {
			// A receiver that was reconnecting keeps its error. It must restart at once if the revocation is abandoned.
			l.retryAt = max(now, 1)
		}
	case role.ReleaseLease:
		if r := d.Refused(m.intent.Generation); r != nil {
			l.refusal, l.refusedAt = r, now
		}
	default:
	}
	if !d.Step.Kind.KeepsAnswers() {
		l.peers = nil
	}
}
