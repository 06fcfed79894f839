package relaylog

import (
	"context"
	"sync"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// catchUpInterval is how often an instance with a record checks whether it has caught up.
const catchUpInterval = 500 * time.Millisecond

// goal is what a writable primary had in its binary log at some time after the loss. That includes every acknowledged
// transaction that the cluster still has. The goal does not grow, so that a replica reaches it under constant load.
type goal struct {
	serverUUID string
	epoch      uint64
	logged     gtid.Set
}

// Run flushes the relay log, follows the policy, and clears the debt once the instance has caught up. It returns when
// ctx ends.
func (g *Guard) Run(ctx context.Context) error {
	var (
		target goal
		repair positionRepair
		loops  sync.WaitGroup
	)
	loops.Go(func() {
		g.repeat(ctx, flushInterval, "cannot flush the relay log; reporting it as lost", func() error {
			g.record.awaitMark(ctx, g.o.Cache)
			return g.flushInBackground()
		})
	})
	loops.Go(func() {
		g.repeat(ctx, policyInterval, "cannot change how the relay log is flushed", func() error { return g.followPolicy(ctx) })
	})
	loops.Go(func() {
		g.repeat(ctx, removalInterval, "cannot remove transactions without data yet", func() error { return g.removeInBackground(ctx) })
	})
	if g.Dialect().IsMariaDB() {
		loops.Go(func() {
			g.repeat(ctx, repairInterval, "cannot repair mysql.gtid_slave_pos yet", func() error { return g.repairPositionTable(ctx, &repair) })
		})
	}
	g.repeat(ctx, catchUpInterval, "cannot check whether the instance has caught up", func() error { return g.catchUp(ctx, &target) })
	loops.Wait()
	return nil
}

// repeat calls do at an interval, or after errorPause if it failed. It logs the first of consecutive errors.
func (g *Guard) repeat(ctx context.Context, interval time.Duration, failure string, do func() error) {
	const errorPause = time.Second
	failing := false
	for pause := interval; ; {
		if clock.Tick(ctx, pause); ctx.Err() != nil {
			return
		}
		if !g.checked.Load() {
			continue
		}
		err := do()
		if err != nil && !failing && ctx.Err() == nil {
			g.o.Log.Info(failure, "error", err.Error())
		}
		if failing, pause = err != nil, interval; failing {
			pause = errorPause
		}
	}
}

func (g *Guard) catchUp(ctx context.Context, target *goal) error {
	d, epoch, err := g.record.get()
	if err != nil || d.none() {
		return err
	}
	m, err := g.Read(ctx)
	switch {
	case err != nil || m.TruncatedAt != nil:
		return err
	case !d.Unknown && m.Executed.Contains(d.Position):
		return g.record.clear(epoch)
	case !m.RelayLogLost, g.unreadable(m), g.flushFailed.Load():
		return nil
	}
	primary := g.o.Primary(ctx)
	if primary == nil {
		return nil
	}
	target.update(primary, epoch)
	if !target.reachedBy(m, d) {
		return nil
	}
	g.o.Log.Info("caught up with the primary after the loss of the relay log")
	return g.record.clear(epoch)
}

// update sets the goal for a new primary or loss, and again if a session reserved a GTID of it and never committed.
func (t *goal) update(primary *protocol.MySQL, epoch uint64) {
	switch logged := primary.Executed.Union(primary.Committing); {
	case t.serverUUID != primary.ServerUUID || t.epoch != epoch:
		*t = goal{serverUUID: primary.ServerUUID, epoch: epoch, logged: logged}
	case !logged.Contains(t.logged):
		t.logged = logged
	}
}

// reachedBy reports whether a server has paid a debt. That requires a connection to that primary: sequence numbers are
// comparable only within one history. Until truncated transactions are applied again, only the debt reveals a local write.
func (t *goal) reachedBy(m *protocol.MySQL, d debt) bool {
	r, has := m.Replication, m.Held()
	stillTruncated := d.Truncation != nil && !m.Executed.Contains(d.Truncation.Handoff)
	if d.Damaged || stillTruncated {
		has = m.Executed
	}
	return m.ServerUUID == t.serverUUID || r != nil && r.Connected && r.SourceUUID == t.serverUUID && has.Contains(t.logged)
}
