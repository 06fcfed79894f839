package relaylog

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// catchUpInterval is how often an instance with a record checks whether it has caught up.
const catchUpInterval = 500 * time.Millisecond

// goal is what a writable primary had executed at some time after the loss. That includes every acknowledged
// transaction that the cluster still has. The goal stays fixed, so that a replica reaches it under constant load.
type goal struct {
	serverUUID string
	epoch      uint64
	executed   gtid.Set
}

// Run clears the record once the instance has caught up. It returns when ctx ends.
func (g *Guard) Run(ctx context.Context) error {
	ticker := time.NewTicker(catchUpInterval)
	defer ticker.Stop()
	var target goal
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		if err := g.catchUp(ctx, &target); err != nil {
			g.o.Log.V(1).Info("cannot check whether the instance has caught up", "error", err.Error())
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
	case err != nil:
		return err
	case !d.Unknown && m.Executed.Contains(d.Position):
		return g.record.clear(epoch)
	case !m.RelayLogLost:
		return nil
	}
	primary := g.o.Primary(ctx)
	if primary == nil {
		return nil
	}
	if target.serverUUID != primary.ServerUUID || target.epoch != epoch {
		*target = goal{serverUUID: primary.ServerUUID, epoch: epoch, executed: primary.Executed}
	}
	if !target.reachedBy(m) {
		return nil
	}
	g.o.Log.Info("caught up with the primary after the loss of the relay log")
	return g.record.clear(epoch)
}

// reachedBy requires a connection to that primary: sequence numbers are comparable only within one history.
func (t goal) reachedBy(m *protocol.MySQL) bool {
	r := m.Replication
	return m.ServerUUID == t.serverUUID || r != nil && r.Connected && r.SourceUUID == t.serverUUID && m.Held().Contains(t.executed)
}
