package replication

import (
	"context"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/protocol"
)

// preflight implements control.Preflight.
type preflight struct {
	subsystem.Env
	sql  *mysql.Server
	last atomic.Pointer[preflightResult]
}

type preflightResult struct {
	protocol.Preflight
	at time.Time
}

// preflightLasts is how long a long write stands in for a failed check, so that the status keeps naming it. The absence of
// one never does: a write may have begun since.
const preflightLasts = 10 * time.Second

// Read returns nil, for unknown, unless the server is writable and responds in time. The rest of the report matters more.
func (p *preflight) Read(ctx context.Context) *protocol.Preflight {
	c := p.Cluster()
	if c == nil || !p.Reports.Report().MySQL.Writable() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, protocol.RefreshTimeout/3)
	defer cancel()
	var out protocol.Preflight
	var err error
	if out.LongWrite, err = p.sql.OldestLongWrite(ctx); err == nil && c.Spec.WantsReplica() {
		out.Standby, err = p.sql.StandbyProgress(ctx, c.Spec.Replica.Source)
	}
	if err != nil {
		p.Log.V(1).Info("cannot check what would prolong a switchover", "error", err.Error())
		if last := p.last.Load(); last != nil && last.LongWrite != nil && time.Since(last.at) < preflightLasts {
			return &last.Preflight
		}
		return nil
	}
	p.last.Store(&preflightResult{out, time.Now()})
	return &out
}
