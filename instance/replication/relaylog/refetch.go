package relaylog

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// DiscardBacklog rolls back the applier's transactions and deletes the relay log, so that MariaDB can start its receiver
// at once. The source must have all of known in its binary log, and the receiver must be stopped. The instance
// reports RelayLogLost until it has received the transactions again.
func (g *Guard) DiscardBacklog(ctx context.Context, known gtid.Set) error {
	return g.step(ctx, func(m *protocol.MySQL, _ backlog) error {
		if err := g.refuseLocalWrite(ctx, m); err != nil || m.Unapplied().IsEmpty() {
			return err
		}
		if m.Replication.IORunning || !known.Contains(m.Held()) {
			return fmt.Errorf("discarding the relay log: %w", mysql.ErrReceivedMore)
		}
		g.o.Log.Info("discarding the relay log to acknowledge the primary, which will send its transactions again",
			"received", m.Replication.Received.String())
		if err := mysql.StopApplier(ctx, g.Server); err != nil {
			return err
		}
		return g.useGTIDs(ctx)
	})
}
