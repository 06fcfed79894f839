package mysql

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/server/processlist"
)

// LimitLogins sets or lifts the limit of one connection per account. It keeps a client whose commit waits from opening
// the second connection on which a driver cancels it. It changes nothing on a server that refuses clients, so it never
// admits them. The flavor must have flavor.WritesSQL.LimitLogins.
func LimitLogins(ctx context.Context, s *Server, limit bool) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	statement := s.d.Writes.UnlimitLogins
	if limit {
		statement = s.d.Writes.LimitLogins
	}
	if err := s.logins.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("changing the login limit: %w", err)
	}
	defer s.logins.Release(1)
	if err := s.ordered.send(ctx, s.reader, statement, nil); err != nil {
		return fmt.Errorf("changing the login limit: %w", err)
	}
	return nil
}

// refuseClients makes the server refuse clients. It excludes LimitLogins, whose statements read the setting and then
// overwrite it.
func (s *Server) refuseClients(ctx context.Context) error {
	if err := s.logins.Acquire(ctx, 1); err != nil {
		return fmt.Errorf("refusing clients: %w", err)
	}
	defer s.logins.Release(1)
	if _, err := s.reader.ExecContext(ctx, s.d.Writes.RefuseClients); err != nil {
		return fmt.Errorf("refusing clients: %w", err)
	}
	return nil
}

// DisconnectSoftly disconnects all clients without ending any wait for an acknowledgement.
func DisconnectSoftly(ctx context.Context, s *Server) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	return s.softSessions().Disconnect(ctx, s.sessions.IsClient)
}

// manyIdle is the number of idle sessions from which killing them would add noticeably to a step-down.
const manyIdle = 100

// DisconnectIdle disconnects the idle clients if there are many, so that a step-down need not while writes are stopped.
// MySQL waits for each killed session's thread to be scheduled, which takes up to 2 ms on a busy host.
func DisconnectIdle(ctx context.Context, s *Server, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	list, err := s.sessions.Read(ctx)
	idle := processlist.Living(list, processlist.Highest(list), func(c processlist.Session) bool { return c.Idle() && s.sessions.IsClient(c) })
	if err != nil || len(idle) < manyIdle {
		return err
	}
	return s.softSessions().KillAll(ctx, idle) // One of them may have begun a commit since.
}

// softSessions returns the process list with a kill that ends no wait for an acknowledgement.
func (s *Server) softSessions() *processlist.List {
	soft := *s.sessions
	soft.SQL.Kill = soft.SQL.KillSoftly
	return &soft
}
