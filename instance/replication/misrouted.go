package replication

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol/pace"
)

// hasMisroutedClients checks for clients that write to a former primary. It checks only once per pace.RestPause,
// because they reconnect at once while their route is stale.
func (l *Loop) hasMisroutedClients(ctx context.Context, f *role.Facts, i role.Intent, now time.Duration) bool {
	// Any earlier check counts too, because MariaDB's timeline soon drops a former primary.
	f.OncePrimary = l.routes.wasPrimary || l.misroutedDue > 0
	if now < l.misroutedDue || !role.MayMislead(*f, i) {
		return false
	}
	l.misroutedDue = now + pace.RestPause
	ctx, cancel := context.WithTimeout(ctx, pace.ReadTimeout)
	defer cancel()
	sessions, err := l.o.Server.RefusedWriters(ctx)
	if err != nil {
		l.o.Log.V(1).Info("cannot list the sessions with refused writes", "error", err.Error())
	}
	return len(sessions) > 0
}
