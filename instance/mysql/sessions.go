package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/flavor"
)

// sessionPoll is how often sessions that are being ended are looked at.
const sessionPoll = 20 * time.Millisecond

// session is one entry of the process list. Its statement is not read.
type session struct {
	id                             uint64
	user, database, command, state string
}

// killed tells that the session was killed: the server has shut its socket down, no answer reaches the
// client any more, even if the thread still waits for something.
func (c session) killed() bool { return c.command == "Killed" }

// ownSession is a connection for one statement, and the number by which its session can be ended from another.
func (s *Server) ownSession(ctx context.Context, pool *sql.DB) (conn *sql.Conn, id uint64, err error) {
	if conn, err = pool.Conn(ctx); err != nil {
		return nil, 0, fmt.Errorf("connecting: %w", err)
	}
	if err := conn.QueryRowContext(ctx, s.d.Sessions.ID).Scan(&id); err != nil {
		_ = conn.Close()
		return nil, 0, fmt.Errorf("connecting: %w", err)
	}
	return conn, id, nil
}

func (s *Server) sessions(ctx context.Context) ([]session, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	rows, err := s.reader.QueryContext(ctx, s.d.Sessions.List)
	if err != nil {
		return nil, fmt.Errorf("reading the process list: %w", err)
	}
	defer rows.Close()
	var out []session
	for rows.Next() {
		r, err := row(rows)
		if err != nil {
			return nil, fmt.Errorf("reading the process list: %w", err)
		}
		id, err := strconv.ParseUint(r["Id"], 10, 64)
		if err != nil {
			return nil, fmt.Errorf("reading the process list: %w", err)
		}
		out = append(out, session{id: id, user: r["User"], database: r["db"], command: r["Command"], state: r["State"]})
	}
	if err := rows.Err(); err != nil {
		return nil, fmt.Errorf("reading the process list: %w", err)
	}
	return out, nil
}

// isClient tells whether a session is to be ended when the server gives up its role: not the manager's own
// but those that write, not the server's own threads, and none by which a replica reads the binary log.
func (s *Server) isClient(c session) bool {
	if s.heartbeat.writes(c.id) {
		return true
	}
	if c.user == s.o.User || slices.Contains(s.d.Sessions.ServerUsers, c.user) {
		return false
	}
	return !slices.Contains(s.o.KeepUsers, c.user) && !c.reads() && c.command != "Daemon"
}

// living are the chosen sessions up to an id that were not killed.
func living(list []session, upTo uint64, chosen func(session) bool) []session {
	var out []session
	for _, c := range list {
		if c.id <= upTo && chosen(c) && !c.killed() {
			out = append(out, c)
		}
	}
	return out
}

func highest(list []session) uint64 {
	var id uint64
	for _, c := range list {
		id = max(id, c.id)
	}
	return id
}

func (s *Server) kill(ctx context.Context, id uint64) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	_, err := s.reader.ExecContext(ctx, s.d.Sessions.Kill(id))
	if err != nil && number(err) != flavor.ErrnoUnknownThread {
		return fmt.Errorf("killing a session: %w", err)
	}
	return nil
}

// end kills a session and waits until it is gone: one that was killed may still be at its statement.
func (s *Server) end(ctx context.Context, id uint64) error {
	for {
		if err := s.kill(ctx, id); err != nil {
			return err
		}
		list, err := s.sessions(ctx)
		if err != nil || !slices.ContainsFunc(list, func(c session) bool { return c.id == id }) {
			return err
		}
		if err := pause(ctx); err != nil {
			return fmt.Errorf("waiting for a killed session to exit: %w", err)
		}
	}
}

func (s *Server) killAll(ctx context.Context, list []session) error {
	for _, c := range list {
		if err := s.kill(ctx, c.id); err != nil {
			return err
		}
	}
	return nil
}

// KillClients ends the sessions of all clients that are connected now and waits until no answer can reach
// them any more.
func (s *Server) KillClients(ctx context.Context) error { return s.killThose(ctx, s.isClient) }

// ApplierLocked tells that the applier waits for a lock: of all tables, for a backup, or of a table or a row that a session has read in
// a transaction which it has not ended.
func (s *Server) ApplierLocked(ctx context.Context) (bool, error) {
	list, err := s.sessions(ctx)
	if err != nil {
		return false, err
	}
	rows, err := s.waitingForRows(ctx)
	return slices.ContainsFunc(list, func(c session) bool {
		locked := strings.HasPrefix(c.state, "Waiting for ") && strings.HasSuffix(c.state, " lock")
		return c.user == s.d.Sessions.ApplierUser && (locked || slices.Contains(rows, c.id))
	}), err
}

// waitingForRows are the sessions that wait for a row which another has locked.
func (s *Server) waitingForRows(ctx context.Context) ([]uint64, error) {
	return s.sessionIDs(ctx, "row lock waits", s.d.Sessions.WaitingForRows)
}

// RefusedWriters are the sessions, of those that came over the network, of whose last statements (ten by default) one failed because
// the server is read-only. There are none where the consumer events_statements_history is switched off.
func (s *Server) RefusedWriters(ctx context.Context) ([]uint64, error) {
	return s.sessionIDs(ctx, "the sessions with rejected writes", s.d.Sessions.RefusedWriters)
}

// KillRefusedWriters ends the sessions of clients among RefusedWriters.
func (s *Server) KillRefusedWriters(ctx context.Context) error {
	ids, err := s.RefusedWriters(ctx)
	if err != nil {
		return err
	}
	return s.killThose(ctx, func(c session) bool { return s.isClient(c) && slices.Contains(ids, c.id) })
}

// sessionIDs are the numbers that a query yields.
func (s *Server) sessionIDs(ctx context.Context, what, query string) (ids []uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	rows, err := s.reader.QueryContext(ctx, query)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", what, err)
	}
	defer rows.Close()
	for rows.Next() {
		var id uint64
		if err := rows.Scan(&id); err != nil {
			return nil, fmt.Errorf("reading %s: %w", what, err)
		}
		ids = append(ids, id)
	}
	return ids, rows.Err()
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
		if !cutOff(err) || pause(ctx) != nil {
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
	s.keepIdle(0, 1) // one does the rest, and has time to see the others off
	if err := s.killThose(ctx, s.isClient); err != nil {
		return err
	}
	// What a killed session still has to undo, mysqld would wait for as well, but not longer than this.
	for until := time.Now().Add(unwindTime); time.Now().Before(until); {
		list, err := s.sessions(ctx)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(list, s.isClient) {
			break
		}
		if err := pause(ctx); err != nil {
			return err
		}
	}
	list, err := s.sessions(ctx)
	if err != nil {
		return err
	}
	// Last, and nothing after it: replicas are not refused, and come back at once.
	return s.killAll(ctx, living(list, highest(list), s.isReader))
}

// unwindTime is how long endAll waits for killed sessions to be gone.
const unwindTime = time.Second

// reads tells whether a session reads the binary log.
func (c session) reads() bool { return strings.HasPrefix(c.command, "Binlog Dump") }

// isReader tells whether a session reads the binary log, or is of a replica that is about to. One that has not said yet who it is may
// be the manager's own.
func (s *Server) isReader(c session) bool { return c.reads() || slices.Contains(s.o.KeepUsers, c.user) }

func (s *Server) killThose(ctx context.Context, chosen func(session) bool) error {
	ctx, cancel := step(ctx)
	defer cancel()
	var upTo uint64
	for first := true; ; first = false {
		list, err := s.sessions(ctx)
		if err != nil {
			return err
		}
		if first {
			upTo = highest(list)
		}
		left := living(list, upTo, chosen)
		if len(left) == 0 {
			return nil
		}
		if err := s.killAll(ctx, left); err != nil {
			return err
		}
		if err := pause(ctx); err != nil {
			return fmt.Errorf("waiting for %d killed sessions to exit: %w", len(left), err)
		}
	}
}

func pause(ctx context.Context) error {
	select {
	case <-time.After(sessionPoll):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
