package relaylog

import (
	"context"
	"fmt"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// If a local transaction is logged just before a commit group of MariaDB's parallel applier, only the transactions up to
// its number fail. The later ones commit, and the position looks intact although data is missing.

// mayHaveSkipped reports whether the applier has failed in that way, at a position that has not been checked.
func (g *Guard) mayHaveSkipped(m *protocol.MySQL) bool {
	r, checked := m.Replication, g.withoutData.unskipped.Load()
	return applierFailed(m) && (r.SQLErrno == int(errno.OutOfOrder) || r.SQLErrno == int(errno.PriorCommitFailed)) &&
		(checked == nil || !checked.Equal(m.Executed)) && g.onlyReplicates(m)
}

// refuseSkipped records skipped transactions like a local write after a truncation, which has the same effect. The
// instance is then diverged, and starts no thread.
func (g *Guard) refuseSkipped(ctx context.Context, m *protocol.MySQL) error {
	var history gtid.Set
	if c := g.o.Cluster(); c != nil {
		history, _ = gtid.ParseAny(c.Status.PromotionGTIDExecuted) // onlyReplicates has parsed it.
	}
	intact, found, err := g.withoutData.finder.Overtaken(ctx, m.ServerUUID, history.Position())
	if err != nil {
		return err
	}
	if !found {
		g.withoutData.unskipped.Store(&m.Executed)
		return nil
	}
	if err := g.record.add(debt{Position: m.Executed, Truncation: &truncation{Recovered: &intact, WroteAfter: &intact}}); err != nil {
		return err
	}
	return fmt.Errorf("the applier skipped transactions after %s whose numbers a local statement had taken; re-clone this replica", intact)
}
