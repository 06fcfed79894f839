// Package processlist lists and kills the sessions of a server.
//
// It uses SHOW PROCESSLIST. On MySQL 9.7, every read of information_schema.PROCESSLIST fails while any statement is not
// valid utf8mb3. The performance schema lacks the sessions beyond performance_schema_max_thread_instances.
package processlist

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// Poll is how often the list is read while killed sessions exit.
const Poll = 20 * time.Millisecond

// Session is one entry of the process list. Its statement is not read.
type Session struct {
	ID                             uint64
	User, Database, Command, State string
	// Host is the client's address or name with its port, or localhost for the socket.
	Host string
	// Seconds is how long it has been in its state.
	Seconds int64
}

// Idle reports whether the client has sent nothing for more than a second.
func (c Session) Idle() bool { return c.Command == "Sleep" && c.Seconds > 1 }

// killed reports whether the server has shut the session's socket down. No response reaches the client any more, even
// if the thread is still waiting.
func (c Session) killed() bool { return c.Command == "Killed" }

// dumps reports whether the session reads the binary log.
func (c Session) dumps() bool { return strings.HasPrefix(c.Command, "Binlog Dump") }

// List is the process list of one server.
type List struct {
	// DB must allow several statements in one query.
	DB  *sql.DB
	SQL flavor.SessionsSQL
	// Timeout bounds each statement.
	Timeout time.Duration
	// User is the manager's account. KeepUsers are the accounts of replicas.
	User      string
	KeepUsers []string
	// Writes reports whether a session of the manager is writing.
	Writes func(id uint64) bool
}

// Connect returns a connection of pool and the id by which its session can be killed.
func (l *List) Connect(ctx context.Context, pool *sql.DB) (conn *sql.Conn, id uint64, err error) {
	if conn, err = pool.Conn(ctx); err != nil {
		return nil, 0, fmt.Errorf("connecting: %w", err)
	}
	if err := conn.QueryRowContext(ctx, l.SQL.ID).Scan(&id); err != nil {
		_ = conn.Close()
		return nil, 0, fmt.Errorf("connecting: %w", err)
	}
	return conn, id, nil
}

// Read returns all sessions.
func (l *List) Read(ctx context.Context) ([]Session, error) {
	ctx, cancel := context.WithTimeout(ctx, l.Timeout)
	defer cancel()
	var out []Session
	err := sqlconn.Stream(ctx, l.DB, l.SQL.List, func(columns []string, values []sql.RawBytes) error {
		c, err := sessionOf(columns, values)
		out = append(out, c)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading the process list: %w", err)
	}
	return out, nil
}

// column finds a value by name, because the number of columns differs between servers.
func column(columns []string, values []sql.RawBytes, name string) string {
	if i := slices.Index(columns, name); i >= 0 {
		return string(values[i])
	}
	return ""
}

func sessionOf(columns []string, values []sql.RawBytes) (Session, error) {
	value := func(name string) string { return column(columns, values, name) }
	id, err := strconv.ParseUint(value("Id"), 10, 64)
	seconds, _ := strconv.ParseInt(value("Time"), 10, 64) // It is NULL for some of the server's threads.
	return Session{
		ID: id, User: value("User"), Database: value("db"), Command: value("Command"), State: value("State"), Host: value("Host"), Seconds: seconds,
	}, err
}

// IDs returns the numbers that a query selects. what names them in an error.
func (l *List) IDs(ctx context.Context, what, query string) (ids []uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, l.Timeout)
	defer cancel()
	err = sqlconn.Each(ctx, l.DB, query, func(rows *sql.Rows) error {
		var id uint64
		err := rows.Scan(&id)
		ids = append(ids, id)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", what, err)
	}
	return ids, nil
}

// IsClient reports whether a session must be killed when the primary steps down. That excludes the server's threads,
// replicas, and the manager's own sessions unless they are writing.
func (l *List) IsClient(c Session) bool {
	if l.Writes(c.ID) || c.User == l.User && c.runsEvent() {
		return true
	}
	if c.User == l.User || slices.Contains(l.SQL.ServerUsers, c.User) {
		return false
	}
	return !l.IsReplica(c) && c.Command != "Daemon"
}

// runsEvent distinguishes a scheduled event whose definer is the control account from the manager's own sessions, which
// have no user database. On MariaDB such an event could write on a read-only server.
func (c Session) runsEvent() bool {
	return c.Command == "Connect" && c.Database != "" && c.Database != "information_schema"
}

// IsReplica reports whether a session reads the binary log, or belongs to a replica that is about to. An
// unauthenticated session is not one: it may be the manager's.
func (l *List) IsReplica(c Session) bool { return c.dumps() || slices.Contains(l.KeepUsers, c.User) }

// IsOwnReceiver reports whether a session reads the binary log with the account of the Cluster's replicas.
func (l *List) IsOwnReceiver(c Session) bool {
	return c.dumps() && slices.Contains(l.KeepUsers, c.User)
}

// Living returns the chosen sessions up to an id that have not been killed.
func Living(list []Session, upTo uint64, chosen func(Session) bool) []Session {
	var out []Session
	for _, c := range list {
		if c.ID <= upTo && chosen(c) && !c.killed() {
			out = append(out, c)
		}
	}
	return out
}

// Highest returns the id of the newest session.
func Highest(list []Session) uint64 {
	var id uint64
	for _, c := range list {
		id = max(id, c.ID)
	}
	return id
}

// Kill kills a session. One that no longer exists is no error.
func (l *List) Kill(ctx context.Context, id uint64) error {
	ctx, cancel := context.WithTimeout(ctx, l.Timeout)
	defer cancel()
	_, err := l.DB.ExecContext(ctx, l.SQL.Kill(id))
	if err == nil || sqlconn.Errno(err) == errno.UnknownThread {
		return nil
	}
	return fmt.Errorf("killing a session: %w", err)
}

// KillAndWait kills a session and waits until it is gone: a killed session may still be running its statement.
func (l *List) KillAndWait(ctx context.Context, id uint64) error {
	for {
		if err := l.Kill(ctx, id); err != nil {
			return err
		}
		list, err := l.Read(ctx)
		if err != nil || !slices.ContainsFunc(list, func(c Session) bool { return c.ID == id }) {
			return err
		}
		if err := Pause(ctx); err != nil {
			return fmt.Errorf("waiting for a killed session to exit: %w", err)
		}
	}
}

// killBatch is how many sessions one query kills.
const killBatch = 100

// KillAll kills these sessions without waiting: a few in the given order, and many in batches.
func (l *List) KillAll(ctx context.Context, list []Session) error {
	if len(list) <= killBatch {
		return l.killEach(ctx, list)
	}
	// MariaDB searches its sessions from the newest, so any other order takes quadratic time. See BenchmarkDemote.
	newestFirst := slices.SortedFunc(slices.Values(list), func(a, b Session) int { return cmp.Compare(b.ID, a.ID) })
	for batch := range slices.Chunk(newestFirst, killBatch) {
		if err := l.killTogether(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// killTogether kills sessions with one query, unless one of them no longer exists: the server then skips the rest.
func (l *List) killTogether(ctx context.Context, batch []Session) error {
	statements := make([]string, len(batch))
	for i, c := range batch {
		statements[i] = l.SQL.Kill(c.ID)
	}
	bounded, cancel := context.WithTimeout(ctx, l.Timeout)
	defer cancel()
	switch _, err := l.DB.ExecContext(bounded, strings.Join(statements, ";")); {
	case sqlconn.HasErrno(err, errno.UnknownThread):
		return l.killEach(ctx, batch)
	case err != nil:
		return fmt.Errorf("killing %d sessions: %w", len(batch), err)
	}
	return nil
}

func (l *List) killEach(ctx context.Context, list []Session) error {
	for _, c := range list {
		if err := l.Kill(ctx, c.ID); err != nil {
			return err
		}
	}
	return nil
}

// Disconnect kills the chosen sessions that exist now, and waits until no response can reach their clients.
func (l *List) Disconnect(ctx context.Context, chosen func(Session) bool) error {
	var upTo uint64
	for first := true; ; first = false {
		list, err := l.Read(ctx)
		if err != nil {
			return err
		}
		if first {
			upTo = Highest(list)
		}
		left := Living(list, upTo, chosen)
		if len(left) == 0 {
			return nil
		}
		if err := l.KillAll(ctx, left); err != nil {
			return err
		}
		if err := Pause(ctx); err != nil {
			return fmt.Errorf("waiting for %d killed sessions to exit: %w", len(left), err)
		}
	}
}

// Pause waits for Poll, or until ctx ends.
func Pause(ctx context.Context) error {
	select {
	case <-time.After(Poll):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
