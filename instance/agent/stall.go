package agent

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/role"
)

// acksOverdue tells that commits have waited for longer than they are to, and than the server itself lets them: it had another
// timeout when they began, and others stand behind them, whose own time has not even begun.
func acksOverdue(s *clock.Stall, m *protocol.MySQL, timeoutMillis int64, now time.Duration) bool {
	if m == nil || !m.SemiSync.SourceEnabled || timeoutMillis == 0 {
		s.Reset()
		return false
	}
	waited := s.Track(m.SemiSync.Waiting > 0, m.SemiSync.Done, now)
	return waited >= time.Duration(timeoutMillis)*time.Millisecond+pace.AckMargin
}

// standstill is since when an applier has something to apply and applies nothing.
type standstill struct {
	since    clock.Since
	executed gtid.Set
}

func (s *standstill) lasts(m *protocol.MySQL, now time.Duration) time.Duration {
	if !m.Executed.Equal(s.executed) {
		s.since, s.executed = clock.Since{}, m.Executed
	}
	return s.since.Track(!m.Unapplied().IsEmpty(), now)
}

// applierLocked looks whether somebody holds up the applier of an instance that is to take the role, once it has applied nothing for
// long. That may as well be a large transaction.
func (l *Loop) applierLocked(ctx context.Context, f *role.Facts, t *role.Transition, now time.Duration) bool {
	if f.MySQL == nil || t == nil || t.To != l.o.Name || !f.Lease.Mine {
		l.applier = standstill{}
		return false
	}
	if l.applier.lasts(f.MySQL, now) < pace.ApplierBound {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, pace.ReadTimeout)
	defer cancel()
	locked, err := l.o.Server.ApplierLocked(ctx)
	if err != nil {
		l.o.Log.V(1).Info("cannot see what the applier waits for", "error", err.Error())
	}
	return locked
}
