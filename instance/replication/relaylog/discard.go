package relaylog

import (
	"context"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/internal/protocol"
)

// unreadable reports whether the applier has stopped because it cannot read the relay log.
func (g *Guard) unreadable(m *protocol.MySQL) bool {
	r := m.Replication
	return r != nil && !r.SQLRunning && g.unusable(&driver.MySQLError{Number: uint16(r.SQLErrno)}) // #nosec G115 -- an error number
}

// startKept starts threads on a server that keeps its relay log, and replaces a relay log that it cannot use. receives
// is true if threads includes the receiver: the role loop has then seen that the primary has everything.
func (g *Guard) startKept(ctx context.Context, m *protocol.MySQL, receives bool, threads func(context.Context) error) error {
	if g.unreadable(m) {
		// An applier that fails drops what its workers had queued. Without a primary, retry for as long as that helps.
		stuck := g.failedAt != nil && g.failedAt.Equal(m.Executed)
		if g.failedAt = &m.Executed; receives || stuck {
			return g.discardAndStart(ctx, threads)
		}
	} else if err := g.dropStalePosition(ctx, m); err != nil {
		return err
	}
	if err := threads(ctx); !g.unusable(err) {
		return err
	}
	return g.discardAndStart(ctx, threads)
}

// dropStalePosition starts a new relay log after a possible loss, if the old one is applied. The applier's stored position
// may then be beyond the repaired end, and would later point into the middle of a new file.
func (g *Guard) dropStalePosition(ctx context.Context, m *protocol.MySQL) error {
	d, _, err := g.record.get()
	if err != nil || !d.Unknown || !stopped(m) || !m.Unapplied().IsEmpty() {
		return err
	}
	return g.useGTIDs(ctx)
}

// discardAndStart discards the relay log. The loss is recorded after the last acknowledgement, and before the discard.
func (g *Guard) discardAndStart(ctx context.Context, threads func(context.Context) error) error {
	if err := g.StopReplica(ctx); err != nil {
		return err
	}
	g.o.Log.Info("discarding a relay log that the server cannot read; the primary will send its transactions again")
	if err := g.record.add(debt{Unknown: true}); err != nil {
		return err
	}
	g.failedAt = nil
	if err := g.useGTIDs(ctx); err != nil {
		return err
	}
	if err := threads(ctx); !g.unusable(err) {
		return err
	}
	if err := g.StopReplica(ctx); err != nil {
		return err
	}
	if err := g.reset(ctx); err != nil {
		return err
	}
	return threads(ctx)
}

// reset deletes the relay log of a stopped channel, and restores the replication delay that the server drops with it.
func (g *Guard) reset(ctx context.Context) error {
	m, err := g.Server.Read(ctx)
	if err != nil {
		return err
	}
	if err := g.Execute(ctx, g.Dialect().RelayLog.Reset); err != nil {
		return err
	}
	if r := m.Replication; r != nil && r.DelaySeconds > 0 {
		return g.Execute(ctx, g.Dialect().Replication.SetDelay(r.DelaySeconds))
	}
	return nil
}
