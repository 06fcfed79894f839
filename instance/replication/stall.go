package replication

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// acksOverdue reports whether commits have waited longer than the configured timeout. mysqld may not release them
// itself: they can have started under another timeout, and the timeout of those queued behind them has not started.
// age is how old m may be; that time does not count.
func acksOverdue(s *clock.Stall, m *protocol.MySQL, timeoutMillis int64, now, age time.Duration) bool {
	if m == nil || !m.SemiSync.SourceEnabled || timeoutMillis == 0 {
		s.Reset()
		return false
	}
	waited := s.Track(m.SemiSync.Waiting > 0, m.SemiSync.Done, now) - age
	return waited >= time.Duration(timeoutMillis)*time.Millisecond+pace.AckMargin
}

// applierStall measures how long the applier has made no progress on a backlog.
type applierStall struct {
	since    clock.Since
	executed gtid.Set
}

func (s *applierStall) lasts(m *protocol.MySQL, backlog bool, now time.Duration) time.Duration {
	if !m.Executed.Equal(s.executed) {
		s.since, s.executed = clock.Since{}, m.Executed
	}
	return s.since.Track(backlog, now)
}

// applierLocked checks whether a client's lock blocks the applier while the primary's commits or a requested switchover
// depend on it. It checks only after a long stall, which may also be a large transaction.
func (l *Loop) applierLocked(ctx context.Context, f *role.Facts, i role.Intent, now time.Duration) bool {
	promoting := f.Lease.Mine && (i.Transition != nil && i.Transition.To == l.o.Name || i.Replica.Promoting())
	if f.MySQL == nil || !promoting && !i.Awaited && !role.BacklogDelaysFollow(*f, i) {
		l.applier = applierStall{}
		return false
	}
	if l.applier.lasts(f.MySQL, !f.MySQL.Unapplied().IsEmpty() || role.SourceBacklog(*f), now) < pace.ApplierBound {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, pace.ReadTimeout)
	defer cancel()
	locked, err := l.o.Server.ApplierLocked(ctx)
	if err != nil {
		l.o.Log.V(1).Info("cannot check whether the applier waits for a lock", "error", err.Error())
	}
	return locked
}
