package mysql

import (
	"context"
	"errors"
	"slices"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/server/processlist"
)

// KillClients kills the sessions of all connected clients, and waits until no result can reach them.
func (s *Server) KillClients(ctx context.Context) error {
	ctx, cancel := step(ctx)
	defer cancel()
	if err := s.mayKillSessions(ctx); err != nil {
		return err
	}
	return s.sessions.Disconnect(ctx, s.sessions.IsClient)
}

// ApplierLocked reports whether the applier waits for a lock: the global read lock, a backup lock, or the lock on a
// table or row that an open transaction has read.
func (s *Server) ApplierLocked(ctx context.Context) (bool, error) {
	list, err := s.sessions.Read(ctx)
	if err != nil {
		return false, err
	}
	rows, err := s.sessions.WaitingForRows(ctx)
	return slices.ContainsFunc(list, func(c processlist.Session) bool {
		return c.User == s.d.Sessions.ApplierUser && (waitsForLock(c) || slices.Contains(rows, c.ID))
	}), err
}

// RefusedWriters returns the network sessions in which one of the last statements (ten by default) failed because the
// server is read-only. It finds none if the consumer events_statements_history is disabled.
func (s *Server) RefusedWriters(ctx context.Context) ([]uint64, error) {
	return s.sessions.IDs(ctx, "the sessions with rejected writes", s.d.Sessions.RefusedWriters)
}

// KillRefusedWriters kills the client sessions among RefusedWriters.
func (s *Server) KillRefusedWriters(ctx context.Context) error {
	ids, err := s.RefusedWriters(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := step(ctx)
	defer cancel()
	if err := s.mayKillSessions(ctx); err != nil {
		return err
	}
	return s.sessions.Disconnect(ctx, func(c processlist.Session) bool { return s.sessions.IsClient(c) && slices.Contains(ids, c.ID) })
}

// PrepareStop stops the applier, refuses clients and kills every session that would delay a clean shutdown. mysqld waits
// 2 s for any session, including the manager's own, and 8 s for replicas that read its binary log. Call it last before
// SIGTERM, after any step-down. Afterwards the manager's connections are closed after each use, until WaitReady sees a server.
func (s *Server) PrepareStop(ctx context.Context) error {
	if s.o.BeforeStop != nil {
		s.o.BeforeStop(ctx)
	}
	ctx, cancel := step(ctx)
	defer cancel()
	defer s.keepIdle(0, 0)
	applierErr := s.stopApplierForShutdown(ctx)
	for {
		err := s.endAll(ctx)
		if !connectionLost(err) || processlist.Pause(ctx) != nil {
			return errors.Join(applierErr, err)
		}
	}
}

// endTime bounds one attempt to kill all sessions.
const endTime = 2 * time.Second

// connectionLost reports whether a connection was lost or timed out. That can happen to a new connection while mysqld 9.7 is
// killing others.
func connectionLost(err error) bool {
	return disconnected(err) || errors.Is(err, driver.ErrBusyBuffer) || errors.Is(err, context.DeadlineExceeded)
}

func (s *Server) endAll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, endTime)
	defer cancel()
	if err := s.refuseClients(ctx); err != nil {
		return err
	}
	if err := s.mayKillSessions(ctx); err != nil {
		return err
	}
	s.keepIdle(0, 1) // keep one connection for the rest, which gives the others time to close
	if err := s.sessions.Disconnect(ctx, s.sessions.IsClient); err != nil {
		return err
	}
	// mysqld would also wait for killed sessions to roll back. Wait for them here, for at most unwindTime.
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
	// This must come last: replicas are not refused, and reconnect at once.
	return s.sessions.KillAll(ctx, processlist.Living(list, processlist.Highest(list), s.sessions.IsReplica))
}

// unwindTime is how long endAll waits for killed sessions to be gone.
const unwindTime = time.Second
