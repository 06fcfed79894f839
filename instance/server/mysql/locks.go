package mysql

import (
	"context"
	"slices"

	"cnmsql.co/operator/instance/server/processlist"
)

// Locks is what the process list shows of metadata and table locks. Not every flavor can name their holders.
type Locks struct {
	// Clients are the sessions of all clients. Waiting are the sessions that wait for a lock.
	Clients, Waiting []uint64
	// Global is true if one of them waits for a lock that blocks all writes, as FLUSH TABLES WITH READ LOCK takes.
	Global bool
}

var globalLockWaits = []string{"Waiting for global read lock", "Waiting for commit lock", "Waiting for backup lock"}

// Locks reads the process list.
func (s *Server) Locks(ctx context.Context) (Locks, error) {
	var l Locks
	list, err := s.sessions.Read(ctx)
	for _, c := range list {
		if s.sessions.IsClient(c) {
			l.Clients = append(l.Clients, c.ID)
		}
		if waitsForLock(c) {
			l.Waiting = append(l.Waiting, c.ID)
			l.Global = l.Global || slices.Contains(globalLockWaits, c.State)
		}
	}
	return l, err
}

// KillSessions kills the clients among these sessions. It releases no commit that waits for an acknowledgement.
func (s *Server) KillSessions(ctx context.Context, ids []uint64) error {
	return s.killSoftly(ctx, func(c processlist.Session) bool { return s.sessions.IsClient(c) && slices.Contains(ids, c.ID) })
}

// KillUser is KillSessions for the sessions of a user name whose client, as the process list shows it, is chosen. That
// includes those that read the binary log.
func (s *Server) KillUser(ctx context.Context, user string, chosen func(client string) bool) error {
	return s.killSoftly(ctx, func(c processlist.Session) bool { return c.User == user && chosen(c.Host) })
}

// killSoftly disconnects the chosen sessions, and releases no commit that waits for an acknowledgement.
func (s *Server) killSoftly(ctx context.Context, chosen func(processlist.Session) bool) error {
	ctx, cancel := step(ctx)
	defer cancel()
	list := *s.sessions
	if s.d.KillEndsAckWait {
		list.SQL.Kill = list.SQL.KillSoftly
	}
	return list.Disconnect(ctx, chosen)
}
