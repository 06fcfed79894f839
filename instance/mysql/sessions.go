package mysql

import (
	"context"
	"errors"
	"slices"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/mysql/internal/processlist"
)

// KillClients ends the sessions of all clients that are connected now and waits until no answer can reach
// them any more.
func (s *Server) KillClients(ctx context.Context) error {
	ctx, cancel := step(ctx)
	defer cancel()
	if err := mayKillSessions(ctx, s); err != nil {
		return err
	}
	return s.sessions.Disconnect(ctx, s.sessions.IsClient)
}

// ApplierLocked tells that the applier waits for a lock: of all tables, for a backup, or of a table or a row that a session has read in
// a transaction which it has not ended.
func (s *Server) ApplierLocked(ctx context.Context) (bool, error) {
	list, err := s.sessions.Read(ctx)
	if err != nil {
		return false, err
	}
	rows, err := s.sessions.IDs(ctx, "row lock waits", s.d.Sessions.WaitingForRows)
	return slices.ContainsFunc(list, func(c processlist.Session) bool {
		return c.User == s.d.Sessions.ApplierUser && (waitsForLock(c) || slices.Contains(rows, c.ID))
	}), err
}

// RefusedWriters are the sessions, of those that came over the network, of whose last statements (ten by default) one failed because
// the server is read-only. There are none where the consumer events_statements_history is switched off.
func (s *Server) RefusedWriters(ctx context.Context) ([]uint64, error) {
	return s.sessions.IDs(ctx, "the sessions with rejected writes", s.d.Sessions.RefusedWriters)
}

// KillRefusedWriters ends the sessions of clients among RefusedWriters.
func (s *Server) KillRefusedWriters(ctx context.Context) error {
	ids, err := s.RefusedWriters(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := step(ctx)
	defer cancel()
	if err := mayKillSessions(ctx, s); err != nil {
		return err
	}
	return s.sessions.Disconnect(ctx, func(c processlist.Session) bool { return s.sessions.IsClient(c) && slices.Contains(ids, c.ID) })
}

// PrepareStop ends all that a clean stop would wait for, and lets no client in again: mysqld waits 2 s for any
// session, the manager's own included, and 8 s for replicas that read its binary log. It is the last thing
// before SIGTERM, when the role is given up. From its end on connections of the manager are closed after use, until WaitReady
// sees a server.
func (s *Server) PrepareStop(ctx context.Context) error {
	ctx, cancel := step(ctx)
	defer cancel()
	defer s.keepIdle(0, 0)
	for {
		err := s.endAll(ctx)
		if !cutOff(err) || processlist.Pause(ctx) != nil {
			return err
		}
	}
}

// endTime is how long one attempt to end all sessions may take.
const endTime = 2 * time.Second

// cutOff tells that a connection was lost or got no answer. While mysqld 9.7 ends some, that may happen to one that has just come.
func cutOff(err error) bool {
	return hungUp(err) || errors.Is(err, driver.ErrBusyBuffer) || errors.Is(err, context.DeadlineExceeded)
}

func (s *Server) endAll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, endTime)
	defer cancel()
	if err := s.short(ctx, "refusing clients before shutdown", s.d.Writes.RefuseClients); err != nil {
		return err
	}
	if err := mayKillSessions(ctx, s); err != nil {
		return err
	}
	s.keepIdle(0, 1) // one does the rest, and has time to see the others off
	if err := s.sessions.Disconnect(ctx, s.sessions.IsClient); err != nil {
		return err
	}
	// What a killed session still has to undo, mysqld would wait for as well, but not longer than this.
	for until := time.Now().Add(unwindTime); time.Now().Before(until); {
		list, err := s.sessions.Read(ctx)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(list, s.sessions.IsClient) {
			break
		}
		if err := processlist.Pause(ctx); err != nil {
			return err
		}
	}
	list, err := s.sessions.Read(ctx)
	if err != nil {
		return err
	}
	// Last, and nothing after it: replicas are not refused, and come back at once.
	return s.sessions.KillAll(ctx, processlist.Living(list, processlist.Highest(list), s.sessions.IsReplica))
}

// unwindTime is how long endAll waits for killed sessions to be gone.
const unwindTime = time.Second
