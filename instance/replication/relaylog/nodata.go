package relaylog

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/nodata"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// On a MariaDB replica, a statement such as FLUSH STATUS takes the sequence number of the primary's next transaction,
// which then stops the applier. The Guard leaves such statements out of the position, and removes them by restarting the
// binary log. The receiver keeps running and acknowledging.

const (
	// removalInterval is how often the Guard checks whether a read has found such a statement.
	removalInterval = 250 * time.Millisecond
	// removalReported is how long a removal is reported.
	removalReported = time.Minute
	// errorDelay is how long an applier may take to report a statement that has just failed.
	errorDelay = 200 * time.Millisecond
	// allReaders is the weight that excludes every read.
	allReaders = 1 << 20
)

var errPositionChanged = errors.New("the position changed before the transactions without data were removed")

// withoutData is the Guard's state for those statements.
type withoutData struct {
	finder nodata.Finder
	// reading keeps the binary log from being restarted between a read of the position and the search for it.
	reading *semaphore.Weighted
	// due is set while the last read calls for a removal, or for starting the applier after one.
	due  atomic.Bool
	last atomic.Pointer[removal]
	// retry is set from a removal until the applier has been started again, or the removal is no longer reported.
	retry atomic.Bool
	// unskipped is the last position at which no skipped transaction was found.
	unskipped atomic.Pointer[gtid.Set]
}

// removal is a restart of the binary log.
type removal struct {
	position gtid.Set
	at       time.Time
}

// readData reads the server. hidden is the last transaction without data that it has left out of the position, if any.
func (g *Guard) readData(ctx context.Context) (m *protocol.MySQL, hidden gtid.Set, err error) {
	w := &g.withoutData
	if err := w.reading.Acquire(ctx, 1); err != nil {
		return nil, hidden, fmt.Errorf("waiting for the binary log to be restarted: %w", err)
	}
	defer w.reading.Release(1)
	if m, err = g.Server.Read(ctx); err != nil || !g.Dialect().IsMariaDB() {
		return m, hidden, err
	}
	if !g.onlyReplicates(m) {
		w.finder.Forget()
	} else if before, ok := w.finder.PositionBefore(ctx, m); ok && (applying(m) || repeatable(g.o.LogDir, before)) {
		hidden, m.Executed = m.Executed.Minus(before), before
	}
	if last := w.last.Load(); last != nil && time.Since(last.at) < removalReported {
		m.RemovedWithoutData = last.position
	} else {
		w.retry.Store(false)
	}
	w.due.Store(!hidden.IsEmpty() || w.retry.Load() && applierFailed(m) || g.mayHaveSkipped(m))
	return m, hidden, nil
}

func applying(m *protocol.MySQL) bool { return m.Replication.SQLRunning && m.Replication.SQLErrno == 0 }

// applierFailed accepts any error, because a parallel applier reports that of whichever worker was first.
func applierFailed(m *protocol.MySQL) bool {
	r := m.Replication
	return r != nil && !r.SQLRunning && r.SQLErrno != 0
}

// onlyReplicates reports whether nothing that the server has logged beyond gtid_slave_pos can be part of the history. A
// former primary qualifies once it has followed its successor, and has its truncated transactions back.
func (g *Guard) onlyReplicates(m *protocol.MySQL) bool {
	if !m.Closed() || m.Replication == nil || g.o.Cluster == nil {
		return false
	}
	c := g.o.Cluster()
	if d, _, err := g.record.get(); err != nil || d.Truncation != nil || c == nil || c.Status.CurrentPrimaryServerUUID == m.ServerUUID {
		return false
	}
	handoffs := []string{c.Status.PromotionGTIDExecuted}
	for _, e := range c.Status.MariaDBTimeline {
		handoffs = append(handoffs, e.Handoff)
	}
	for _, text := range handoffs {
		if handoff, err := gtid.ParseAny(text); err != nil || !m.Replicated.Contains(gtid.Timeline{}.BySource(handoff.Position(), m.ServerUUID)) {
			return false
		}
	}
	return true
}

// removeInBackground removes the transactions without data from a replica, and starts the applier if they stopped it.
func (g *Guard) removeInBackground(ctx context.Context) error {
	w := &g.withoutData
	if !w.due.Load() {
		return nil
	}
	resume, err := g.o.PauseRole(ctx)
	if err != nil {
		return err
	}
	defer resume()
	// A server that neither receives nor applies may have been promoted. Otherwise its next step does the removal.
	if m, err := g.Read(ctx); err != nil || m.Replication == nil || !m.Replication.IORunning && m.Unapplied().IsEmpty() {
		return err
	}
	return g.step(ctx, func(m *protocol.MySQL, b backlog) error {
		if !applierFailed(m) || g.mayHaveSkipped(m) || !w.retry.Swap(false) {
			return nil
		}
		if err := g.refuseLocalWrite(ctx, m); err != nil {
			return err
		}
		return g.startScanned(ctx, m, b, g.Server.StartReplicaSQL)
	})
}

// removeWithoutData precedes every step, which would otherwise continue replication after the hidden transactions. The
// caller holds turn.
func (g *Guard) removeWithoutData(ctx context.Context) error {
	w := &g.withoutData
	if !g.Dialect().IsMariaDB() {
		return nil
	}
	m, hidden, err := g.readData(ctx)
	if err == nil && g.mayHaveSkipped(m) {
		err = g.refuseSkipped(ctx, m)
	}
	if err != nil || hidden.IsEmpty() {
		return err
	}
	// The lock also waits for a running backup, which needs the binary log.
	pause, err := mysql.PauseCommits(ctx, g.Server)
	if err != nil {
		return err
	}
	defer func() { _ = pause.End(ctx) }() // Releasing a lock cannot fail.
	if !repeatable(g.o.LogDir, m.Executed) {
		clock.Sleep(ctx, errorDelay)
	}
	if m, hidden, err = g.readData(ctx); err != nil {
		return err
	}
	if hidden.IsEmpty() || !m.Replicated.Contains(m.Executed) {
		return errPositionChanged
	}
	if err := g.refuseSkipped(ctx, m); err != nil {
		return err
	}
	if err := w.reading.Acquire(ctx, allReaders); err != nil {
		return err
	}
	defer w.reading.Release(allReaders)
	defer w.finder.Forget()
	if err := pause.RestartBinaryLog(ctx, m.Executed); err != nil {
		return err
	}
	w.last.Store(&removal{hidden, time.Now()})
	w.retry.Store(true)
	g.o.Log.Info("restarted the binary log to remove local transactions without data", "last", hidden.String(), "position", m.Executed.String())
	return nil
}
