package mysql

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// CommitEmpty commits an empty transaction under one GTID on a writable MySQL server. A replica that had the GTID when it
// connected does not acknowledge it, so the commit may wait for a later one.
func (s *Server) CommitEmpty(ctx context.Context, id gtid.Set, at time.Time) error {
	// The next heartbeat write does not help if it is in the same commit group.
	push := time.AfterFunc(pushAfter, func() {
		if err := s.heartbeat.push(ctx); err != nil {
			s.o.Log.V(1).Info("cannot request an acknowledgement", "error", err.Error())
		}
	})
	defer push.Stop()
	s.heartbeat.mu.Lock()
	if s.heartbeat.written == 0 {
		push.Stop() // The heartbeat is disabled.
	}
	s.heartbeat.mu.Unlock()
	return WriteLogged(ctx, s, false, func(exec func(string) error) error {
		for _, statement := range flavor.EmptyTransaction(id, at) {
			if err := exec(statement); err != nil {
				return fmt.Errorf("committing an empty transaction as %s: %w", id, err)
			}
		}
		return nil
	})
}

// RestartBinaryLog deletes the binary logs of a MariaDB server whose commits are blocked, and starts a new one at a
// position. It finishes even if ctx ends.
func (p *Pause) RestartBinaryLog(ctx context.Context, position gtid.Set) error {
	ctx, cancel := step(context.WithoutCancel(ctx))
	defer cancel()
	if err := processlist.ResetBinaryLog(ctx, p.conn, p.s.d, flavor.RestartBinaryLog(position)...); err != nil {
		return fmt.Errorf("restarting the binary log at %s: %w", position, err)
	}
	return nil
}
