package agent

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/pace"
	"cnmsql.co/operator/instance/role"
)

// misled looks for clients that write to a former primary, once in pace.RestPause: while their route is stale they come back at once.
func (l *Loop) misled(ctx context.Context, f *role.Facts, i role.Intent, now time.Duration) bool {
	if now < l.misledDue || !role.MayMislead(*f, i) {
		return false
	}
	l.misledDue = now + pace.RestPause
	ctx, cancel := context.WithTimeout(ctx, pace.ReadTimeout)
	defer cancel()
	sessions, err := l.o.Server.RefusedWriters(ctx)
	if err != nil {
		l.o.Log.V(1).Info("cannot list the sessions with refused writes", "error", err.Error())
	}
	return len(sessions) > 0
}
