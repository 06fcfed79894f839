package archivefeed

import (
	"context"
	"errors"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// pollEvery is the time between two polls of the store, unless there is a backlog.
	pollEvery = 2 * time.Second
	// unusedAfter is how long after the last Read a stopped Feed keeps polling.
	unusedAfter = 10 * time.Second
	// statementTimeout bounds the statements that create, check or remove the channel.
	statementTimeout = time.Minute
	// maxIdleChecks is how many checks in a row, a second each, may find the applier idle before its file has failed.
	maxIdleChecks = 120
)

// worker is the state of Feed.Run.
type worker struct {
	*Feed
	open     bool
	nextPoll time.Time
	// size is that of the relay log file. idle counts the checks that found no progress in it, since executed.
	size     int64
	idle     int
	executed gtid.Set
}

// Run polls the archive and applies it while the Feed is in use. It returns when ctx ends.
func (f *Feed) Run(ctx context.Context) error {
	w := &worker{Feed: f}
	defer w.close()
	for ctx.Err() == nil {
		if pause := w.round(ctx); pause > 0 {
			f.wake.Wait(ctx, pause)
		}
	}
	return nil
}

func (w *worker) close() {
	if !w.open {
		return
	}
	w.open = false
	w.o.Archive.Close()
	w.locked(func() { w.last, w.polledAt = Reply{}, time.Time{} })
	if err := removeFiles(w.channel.download()); err != nil {
		w.o.Log.Error(err, "removing an unused download")
	}
}

// round does what is due, and returns the pause before the next round.
func (w *worker) round(ctx context.Context) time.Duration {
	c, state := w.o.Cluster(), w.state()
	var wanted bool
	w.locked(func() { wanted = w.applying || w.reading || time.Since(w.readAt) < unusedAfter })
	if !wanted || c == nil || !c.Spec.FollowsArchive() {
		w.close()
		return time.Minute
	}
	if !state.Received.IsEmpty() {
		w.await(ctx, state.Received)
		state = w.state()
	}
	if pause := time.Until(w.nextPoll); pause > 0 {
		if state.Received.IsEmpty() {
			return pause
		}
		return 0 // await has waited.
	}
	w.open, w.nextPoll = true, time.Now().Add(pollEvery)
	q := w.request(c)
	q.Delay, q.Pending = state.Delay, state.Received
	reply := w.poll(ctx, &q)
	switch {
	case reply.Revoked:
		w.finish(ctx, nil)
	case state.Receiving && q.Pending.IsEmpty() && reply.Problem == nil && !reply.Oldest.IsZero() && !reply.Held:
		w.deliver(ctx, q)
	case reply.More:
		w.nextPoll = time.Time{}
	}
	return 0
}

// request describes a Cluster that follows an archive.
func (w *worker) request(c *api.Cluster) Request {
	q := Request{
		Followed: repository.Followed{
			Cluster: c.Spec.Replica.Source, Own: string(c.UID), Demoted: c.Status.Replica != nil && c.Status.Replica.FinalGTIDSet != "",
		},
		StoreFile: w.o.StoreFile, BinlogDir: w.o.BinlogDir(),
	}
	if r := c.Status.Recovery; r != nil {
		if q.Seed = r.ArchiveID; r.EndTime != nil {
			q.JoinedAt = r.EndTime.Time
		}
	}
	for _, name := range c.Status.InstanceNames {
		if n, ok := api.InstanceOrdinal(c.Name, name); ok {
			q.ServerIDs = append(q.ServerIDs, c.Spec.ServerID(n))
		}
	}
	return q
}

// poll completes a request with the server's executed set, and publishes the reply.
func (w *worker) poll(ctx context.Context, q *Request) (reply Reply) {
	began := time.Now()
	if m, err := w.o.Server.Read(ctx); err != nil {
		reply.Problem = problemOf(fmt.Errorf("reading this server: %w", err))
	} else {
		q.Executed = m.Executed
		reply = w.o.Archive.Read(ctx, *q)
	}
	w.locked(func() {
		if reply.Read && reply.Oldest.IsZero() {
			w.undelivered = nil
		}
		reply.Held = reply.Held && q.Delay == w.delay
		w.publish(reply, began)
	})
	w.o.Changed()
	return reply
}

// deliver downloads the next transactions and starts the applier on them.
func (w *worker) deliver(ctx context.Context, q Request) {
	q.RelayLog = w.channel.download()
	w.locked(func() { w.downloading = true })
	reply := w.o.Archive.Read(ctx, q)
	w.locked(func() { w.downloading, w.undelivered = false, reply.Problem })
	if reply.Written.IsEmpty() || w.turn.Acquire(ctx, 1) != nil {
		return
	}
	var err error
	if w.state().Receiving && w.o.Leads() {
		w.locked(func() { w.pending = reply.Written })
		starting, cancel := context.WithTimeout(ctx, statementTimeout)
		w.size, err = w.channel.start(starting)
		w.idle = 0
		cancel()
	}
	w.turn.Release(1)
	if err != nil {
		w.finish(ctx, err)
	}
}

// await waits up to a second for the applier, and ends its file once that is applied or has failed.
func (w *worker) await(ctx context.Context, pending gtid.Set) {
	done, err := w.check(ctx, pending)
	if done || err != nil {
		w.finish(ctx, err)
	}
	if done {
		w.nextPoll = time.Time{}
	}
}

func (w *worker) check(ctx context.Context, pending gtid.Set) (done bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	if err := w.o.Server.Execute(ctx, w.channel.sql().Wait(pending.String())); err != nil {
		return false, fmt.Errorf("waiting for the applier: %w", err)
	}
	m, err := w.o.Server.Read(ctx)
	if err != nil || m.Executed.Contains(pending) {
		return err == nil, err
	}
	busy, err := w.channel.busy(ctx, w.size)
	if w.idle++; busy || !m.Executed.Equal(w.executed) {
		w.idle, w.executed = 0, m.Executed
	}
	if err == nil && w.idle >= maxIdleChecks {
		err = fmt.Errorf("the applier is idle and has not applied %.300s", pending.Minus(m.Executed))
	}
	return false, err
}

// finish removes the channel of the present file. With a cause, the Feed stops until the next Start.
func (w *worker) finish(ctx context.Context, cause error) {
	if w.turn.Acquire(ctx, 1) != nil {
		return
	}
	defer w.turn.Release(1)
	if w.state().Received.IsEmpty() {
		return // Remove came first, and may be the cause.
	}
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	err := w.channel.remove(ctx)
	var failure *protocol.SourceProblem
	if cause = errors.Join(cause, err); cause != nil {
		failure = &protocol.SourceProblem{Reason: api.ReasonSourceReplicationFailed, Message: "cannot apply the source's archive: " + cause.Error()}
	}
	w.locked(func() {
		if w.pending = (gtid.Set{}); failure != nil {
			w.failure, w.receiving, w.applying = failure, false, err != nil // An applier that was not stopped may still run.
		}
	})
	w.o.Changed()
}
