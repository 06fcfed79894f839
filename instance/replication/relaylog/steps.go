package relaylog

import (
	"context"
	"errors"
	"fmt"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// StartReplica starts receiver and applier. If both are stopped and transactions are unapplied, it starts only the
// applier; call it again once Replication.Replaying is false.
func (g *Guard) StartReplica(ctx context.Context) error {
	return g.start(ctx, true, g.Server.StartReplica)
}

// StartReplicaSQL starts the applier only.
func (g *Guard) StartReplicaSQL(ctx context.Context) error {
	return g.start(ctx, false, g.Server.StartReplicaSQL)
}

// Follow is mysql.Server.Follow, which does not see what the relay log held before a restart.
func (g *Guard) Follow(ctx context.Context, source flavor.Source, known gtid.Set) error {
	return g.step(ctx, func(m *protocol.MySQL, _ backlog) error {
		if err := g.refuseLocalWrite(ctx, m); err != nil {
			return err
		}
		if err := g.markIfUnsynced(m); err != nil {
			return err
		}
		if g.Dialect().KeepsRelayLog {
			return g.Server.Follow(ctx, source, known)
		}
		if rest := m.Unapplied(); !rest.IsEmpty() && (stopped(m) || m.Replication.Replaying) {
			return fmt.Errorf("changing the replication source: %w: %s", mysql.ErrReceivedMore, rest)
		}
		if g.replay.Load() != nil || stopped(m) {
			if err := g.useGTIDs(ctx); err != nil {
				return err
			}
		}
		return g.Server.Follow(ctx, source, known)
	})
}

// ResetReplicaAll forgets the source and the relay log. Unapplied transactions are reported as lost afterwards.
func (g *Guard) ResetReplicaAll(ctx context.Context) error {
	return g.step(ctx, func(*protocol.MySQL, backlog) error { return g.Server.ResetReplicaAll(ctx) })
}

// markIfUnsynced precedes every start of the receiver.
func (g *Guard) markIfUnsynced(m *protocol.MySQL) error {
	if !m.SemiSync.RelayLogUnsynced {
		return nil
	}
	return g.record.setMark(g.o.Cache)
}

// step first records what is unapplied on MariaDB: the one running thread can stop with an error just before the other
// starts, and the server then discards the relay log.
func (g *Guard) step(ctx context.Context, run func(*protocol.MySQL, backlog) error) error {
	if err := g.turn.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("waiting for the relay log to be read: %w", err)
	}
	defer g.turn.Release(1)
	if err := g.removeWithoutData(ctx); err != nil {
		return fmt.Errorf("removing transactions without data: %w", err)
	}
	m, b, err := g.inspect(ctx)
	if err != nil {
		return err
	}
	if g.Dialect().KeepsRelayLog {
		return run(m, b)
	}
	if err := g.record.add(debt{Position: m.Unapplied()}); err != nil {
		return err
	}
	return errors.Join(run(m, b), g.syncChannel())
}

func (g *Guard) start(ctx context.Context, receives bool, threads func(context.Context) error) error {
	return g.step(ctx, func(m *protocol.MySQL, b backlog) error {
		if err := g.refuseLocalWrite(ctx, m); err != nil {
			return err
		}
		if receives {
			if err := g.markIfUnsynced(m); err != nil {
				return err
			}
		}
		if g.Dialect().KeepsRelayLog {
			return g.startKept(ctx, m, receives, threads)
		}
		return g.startScanned(ctx, m, b, threads)
	})
}

// startScanned starts threads on a server that would discard its relay log. It applies the backlog first.
func (g *Guard) startScanned(ctx context.Context, m *protocol.MySQL, b backlog, threads func(context.Context) error) error {
	rescan, err := g.stopIfUnsafeToResume(ctx, m)
	if rescan && err == nil {
		m, b, err = g.inspect(ctx)
	}
	if err != nil {
		return err
	}
	r := m.Replication
	switch {
	case r == nil, !stopped(m) && g.replay.Load() == nil:
		return threads(ctx)
	case !stopped(m) && !m.Unapplied().IsEmpty():
		return nil
	case !b.received.IsEmpty():
		err := g.applyBacklog(ctx, r, b)
		if !g.unusable(err) {
			return err
		}
		g.o.Log.Error(err, "discarding a relay log that the server cannot read", "received", b.received.String())
	}
	if err := g.useGTIDs(ctx); err != nil {
		return err
	}
	return threads(ctx)
}

// stopIfUnsafeToResume stops the receiver if the applier cannot continue from the server's own position, and reports
// whether it did. Only a scan then finds where to continue.
func (g *Guard) stopIfUnsafeToResume(ctx context.Context, m *protocol.MySQL) (bool, error) {
	unreadable := g.unreadable(m) && m.Replication.IORunning
	if !unreadable {
		if skips, err := g.wouldSkip(ctx, m); err != nil || !skips {
			return false, err
		}
		g.o.Log.Info("stopping the receiver, because the applier would resume beyond an unapplied transaction")
	}
	if err := g.StopReplica(ctx); err != nil {
		return false, err
	}
	if unreadable {
		// This starts a new epoch, after the last acknowledgement of what may be discarded.
		return true, g.record.add(debt{Unknown: true})
	}
	// The server may have purged a file too early, so what it received until now must be on record before the scan.
	m, err := g.Server.Read(ctx)
	if err != nil {
		return false, err
	}
	return true, g.record.add(debt{Position: m.Unapplied()})
}

// applyBacklog starts the applier on the first run of unapplied transactions. The server keeps gtid_slave_pos outside
// GTID mode too, so after a crash the next scan finds where to continue.
func (g *Guard) applyBacklog(ctx context.Context, r *protocol.Replication, b backlog) error {
	if last := (&driver.MySQLError{Number: uint16(r.SQLErrno), Message: r.SQLError}); g.replay.Load() != nil && g.unusable(last) { // #nosec G115 -- an error number
		return last
	}
	if err := g.files.cut(b.tails); err != nil {
		return err
	}
	g.o.Log.Info("applying the relay log before replication restarts", "file", b.from.file, "offset", b.from.offset, "until", b.received.String())
	g.replay.Store(&b.received)
	sql := g.Dialect().RelayLog
	for _, statement := range []string{sql.Seek(b.from.file, b.from.offset), sql.ApplyUntil(b.to.file, b.to.offset)} {
		if err := g.Execute(ctx, statement); err != nil {
			return fmt.Errorf("applying the relay log from %s: %w", b.from.file, err)
		}
	}
	return nil
}

// useGTIDs discards the relay log. The channel may be outside GTID mode from before a restart, so it always runs.
func (g *Guard) useGTIDs(ctx context.Context) error {
	if err := g.StopReplica(ctx); err != nil {
		return err
	}
	sql := g.Dialect().RelayLog
	err := g.Execute(ctx, sql.UseGTIDs)
	var m *protocol.MySQL
	if err == nil {
		m, err = g.Server.Read(ctx)
	}
	// Only a reset makes the server forget a received position whose transactions are gone.
	if g.unusable(err) || !m.Unapplied().IsEmpty() {
		if err = g.reset(ctx); err == nil {
			err = g.Execute(ctx, sql.UseGTIDs)
		}
	}
	if err != nil {
		return fmt.Errorf("returning replication to GTID mode: %w", err)
	}
	g.replay.Store(nil)
	return nil
}

func (g *Guard) unusable(err error) bool {
	return sqlconn.HasErrno(err, g.Dialect().RelayLog.Unusable...)
}
