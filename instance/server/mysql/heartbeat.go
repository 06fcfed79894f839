package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

// Reasons why a heartbeat is not written.
var (
	// ErrReadOnly means that the server is read-only.
	ErrReadOnly = errors.New("the server is read-only")
	// ErrUnacknowledged means that commits would wait for replicas that are not connected.
	ErrUnacknowledged = errors.New("too few semi-sync replicas are connected to acknowledge a commit")
)

// A new primary skips GTID numbers before its first heartbeat write, because other servers may have heartbeat GTIDs
// that it lacks. Its predecessor may have written some while partitioned. If it was a lagging replica, it also lacks
// all those written since it fell behind. A replica does not acknowledge a GTID that it already has.
const (
	// minSkippedStamps is more heartbeats than a primary can write between two renewals of its lease.
	minSkippedStamps = 64
	// maxSkippedStamps limits the numbers that a lagging replica skips to an hour of heartbeats.
	maxSkippedStamps = 7200
	// shortestInterval is the shortest heartbeat interval that a Cluster may set.
	shortestInterval = 500 * time.Millisecond
)

// heartbeat is a Server's state for heartbeat writes.
type heartbeat struct {
	d *flavor.Dialect
	// db serves the heartbeat write, gap filling, and the manager's other writes on a primary.
	db *sql.DB
	// turn is held during such a write while semi-sync is off, and while semi-sync is being enabled.
	turn *semaphore.Weighted

	mu sync.Mutex
	// sessions holds the IDs of the sessions that are writing.
	sessions map[uint64]bool
	// seen holds the heartbeat GTIDs, of any primary, that this server had executed at the last read.
	seen gtid.Set
	counted
}

// openWriter opens the pool for the manager's logged writes, as an account that cannot write on a read-only server.
func openWriter(o Options, l *login) *sql.DB {
	d := o.Dialect.OrDefault()
	if d.Events.Writer == nil {
		if o.RowsOnly {
			return open(o, false, l, map[string]string{"binlog_format": "'ROW'"})
		}
		return open(o, false, l, d.Heartbeat.Session)
	}
	writer := o
	writer.User, writer.logged = d.Events.Writer(o.User), true
	writer.Password = func() (string, error) { // the control account's, even while the Secret has another
		if worked := l.last(); worked != nil {
			return *worked, nil
		}
		return o.password()
	}
	return open(writer, false, &login{}, d.Heartbeat.Session)
}

// counted is the last GTID number that this process assigned to a heartbeat write, finished or not, and the generation
// of that write. It is zero before the first.
type counted struct {
	written      uint64
	inGeneration int64
}

// split removes the heartbeat GTIDs from the sets that were read.
func (h *heartbeat) split(m *protocol.MySQL) {
	seen := m.Executed.BySource(flavor.HeartbeatSource)
	h.mu.Lock()
	h.seen = seen
	h.mu.Unlock()
	m.Executed, m.Purged = m.Executed.WithoutSource(flavor.HeartbeatSource), m.Purged.WithoutSource(flavor.HeartbeatSource)
	m.Committing = m.Committing.WithoutSource(flavor.HeartbeatSource)
	if m.Replication != nil {
		m.Replication.Received = m.Replication.Received.WithoutSource(flavor.HeartbeatSource)
	}
}

// next reserves the GTID number of the next heartbeat write. Within a generation the numbers are consecutive, because
// no other server writes heartbeats. The table shows whether this server wrote in the generation before the manager or
// mysqld restarted. Call unreserve if the write fails.
func (h *heartbeat) next(ctx context.Context, conn *sql.Conn, server uint32, generation int64) (number uint64, unreserve func(), err error) {
	number, before, continues := h.count(generation)
	if !continues {
		all, err := h.read(ctx, conn)
		if err != nil {
			return 0, nil, err
		}
		number += stampsToSkip(all, server, generation, time.Now())
		h.mu.Lock()
		h.counted = counted{written: number, inGeneration: generation}
		h.mu.Unlock()
	}
	return number, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.written == number {
			h.counted = before
		}
	}, nil
}

// count reserves the next number if this process has written in the generation. Otherwise it returns that number
// without reserving it.
func (h *heartbeat) count(generation int64) (number uint64, before counted, continues bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before, number = h.counted, h.seen.Last(flavor.HeartbeatSource)+1
	if continues = h.written > 0 && h.inGeneration == generation; continues {
		number = max(number, h.written+1)
		h.written = number
	}
	return number, before, continues
}

// stampsToSkip returns how many GTID numbers to skip before the next heartbeat write, given the existing heartbeat rows.
func stampsToSkip(all []Stamp, server uint32, generation int64, now time.Time) uint64 {
	var newest time.Time
	for _, s := range all {
		if s.ServerID == server && s.Generation == generation {
			return 0
		}
		if s.At.After(newest) {
			newest = s.At
		}
	}
	switch {
	case newest.IsZero() && generation <= 1:
		return 0
	case newest.IsZero():
		return minSkippedStamps
	}
	missed := max(now.Sub(newest)/shortestInterval, 0)
	return minSkippedStamps + uint64(min(missed, maxSkippedStamps)) // #nosec G115 -- not negative
}

// writes reports whether a session is one of the manager's writers. A step-down kills those like client sessions.
func (h *heartbeat) writes(session uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sessions[session]
}

// begin returns a connection whose session is registered as a writer until end is called.
func (h *heartbeat) begin(ctx context.Context) (conn *sql.Conn, server uint32, end func(), err error) {
	conn, err = h.db.Conn(ctx)
	if err != nil {
		return nil, 0, nil, fmt.Errorf("connecting to write: %w", err)
	}
	var id uint64
	if err := conn.QueryRowContext(ctx, h.d.Sessions.IDAndServer).Scan(&id, &server); err != nil {
		_ = conn.Close()
		return nil, 0, nil, fmt.Errorf("connecting to write: %w", err)
	}
	h.mu.Lock()
	h.sessions[id] = true
	h.mu.Unlock()
	end = func() {
		h.mu.Lock()
		delete(h.sessions, id)
		h.mu.Unlock()
		_ = conn.Close()
	}
	// Any step-down from now on kills this session. Check for an earlier one: read-only does not stop an empty
	// transaction.
	var text string
	if err = conn.QueryRowContext(ctx, h.d.Writes.SuperReadOnly).Scan(&text); err == nil {
		var readOnly bool
		if readOnly, err = flavor.IsOn(text); err == nil && readOnly {
			err = ErrReadOnly
		}
	}
	if err != nil {
		end()
		return nil, 0, nil, fmt.Errorf("connecting to write: %w", err)
	}
	return conn, server, end, nil
}

// Stamp writes the current time to this server's row of the heartbeat table, and creates the table if it is missing.
// generation is the one in which this server is the primary. Calls must not overlap.
//
// Stamp returns once the commit is acknowledged, which may take the full semi-sync timeout. Canceling ctx only stops
// the caller's wait. Stamp does not start while too few replicas are connected, because a server cannot be cloned while
// a transaction is in its binary log but not committed.
func (s *Server) Stamp(ctx context.Context, generation int64) error {
	if !s.d.Stamps {
		return fmt.Errorf("writing the heartbeat on %s: %w", s.d.Name, errors.ErrUnsupported)
	}
	leave, err := s.acknowledgeable(ctx)
	if err != nil {
		return fmt.Errorf("writing the heartbeat: %w", err)
	}
	defer leave()
	conn, server, end, err := s.heartbeat.begin(ctx)
	if err != nil {
		return fmt.Errorf("writing the heartbeat: %w", err)
	}
	defer end()
	err = s.heartbeat.stamp(ctx, conn, server, generation)
	switch sqlconn.Errno(err) {
	case errno.UnknownDatabase, errno.NoSuchTable:
		err = run(ctx, conn, s.d.Heartbeat.CreateDatabase, s.d.Heartbeat.CreateTable)
	case errno.UnknownColumn:
		if err = run(ctx, conn, s.d.Heartbeat.Probe); err != nil {
			return fmt.Errorf("the table heartbeat.heartbeat lacks the columns of pt-heartbeat: rename it, or disable spec.replication.heartbeat: %w", err)
		}
		err = run(ctx, conn, s.d.Heartbeat.AddGeneration)
	case errno.OptionPrevents:
		return fmt.Errorf("writing the heartbeat: %w", ErrReadOnly)
	default:
		if err != nil {
			return fmt.Errorf("writing the heartbeat: %w", err)
		}
		return nil
	}
	if err != nil {
		return fmt.Errorf("creating the heartbeat table: %w", err)
	}
	if err := s.heartbeat.stamp(ctx, conn, server, generation); err != nil {
		return fmt.Errorf("writing the heartbeat: %w", err)
	}
	return nil
}

// acknowledgeable returns an error if a commit would wait for replicas that are not connected. If semi-sync is off, it
// stays off until leave is called.
func (s *Server) acknowledgeable(ctx context.Context) (leave func(), err error) {
	leave, err = s.heartbeat.alone(ctx)
	if err != nil {
		return nil, err
	}
	m, err := s.Read(ctx)
	if err == nil && !m.SemiSync.CanAcknowledge() {
		err = ErrUnacknowledged
	}
	if err != nil {
		leave()
		return nil, err
	}
	if m.SemiSync.SourceEnabled {
		// This commit may block, so it must not hold the lock.
		leave()
		return func() {}, nil
	}
	return leave, nil
}

// alone takes the lock that makes checking the semi-sync state and acting on it atomic.
func (h *heartbeat) alone(ctx context.Context) (leave func(), err error) {
	if err := h.turn.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	return func() { h.turn.Release(1) }, nil
}

func (h *heartbeat) stamp(ctx context.Context, conn *sql.Conn, server uint32, generation int64) error {
	next, unreserve, err := h.next(ctx, conn, server, generation)
	if err != nil {
		return err
	}
	if err := h.numbered(ctx, conn, next, h.d.Heartbeat.Write(server, generation, time.Now())); err != nil {
		unreserve()
		return err
	}
	return nil
}

// pushAfter is how long a gap-filling commit waits for its acknowledgement before push is called.
const pushAfter = time.Second

// push commits an empty transaction under the next heartbeat GTID. Its acknowledgement also covers all earlier commits.
func (h *heartbeat) push(ctx context.Context) error {
	conn, server, end, err := h.begin(ctx)
	if err != nil {
		return err
	}
	defer end()
	h.mu.Lock()
	generation := h.inGeneration
	h.mu.Unlock()
	next, unreserve, err := h.next(ctx, conn, server, generation)
	if err != nil {
		return err
	}
	if err := h.numbered(ctx, conn, next, h.d.Heartbeat.Commit); err != nil {
		unreserve()
		return err
	}
	return nil
}

// fill commits an empty transaction under a GTID number. A replica that already has this GTID does not acknowledge it,
// so the commit waits for a later one. The next heartbeat write may not help: if the server put both in one commit
// group, it waits too.
func (h *heartbeat) fill(ctx context.Context, conn *sql.Conn, number uint64) error {
	filled := make(chan error, 1)
	go func() { filled <- h.numbered(ctx, conn, number, h.d.Heartbeat.Commit) }()
	timer := time.NewTimer(pushAfter)
	defer timer.Stop()
	select {
	case err := <-filled:
		return err
	case <-timer.C:
	}
	pushed := h.push(ctx)
	return errors.Join(<-filled, pushed)
}

// FillStamps commits an empty transaction for each missing heartbeat GTID below the highest, and returns how many it
// wrote. Otherwise one server could have a heartbeat GTID that another lacks. If the first were promoted after purging
// that GTID from its binary logs, the second could not replicate from it. A commit whose GTID every acker already has
// waits until a later commit is acknowledged.
func (s *Server) FillStamps(ctx context.Context) (int, error) {
	if !s.d.Stamps {
		return 0, nil
	}
	conn, _, end, err := s.heartbeat.begin(ctx)
	if err != nil {
		return 0, err
	}
	defer end()
	var executed string
	if err := conn.QueryRowContext(ctx, s.d.Facts.Executed).Scan(&executed); err != nil {
		return 0, fmt.Errorf("reading the heartbeat GTIDs: %w", err)
	}
	all, err := s.d.ParseGTIDs(executed)
	if err != nil {
		return 0, fmt.Errorf("reading the heartbeat GTIDs: %w", err)
	}
	all = all.BySource(flavor.HeartbeatSource)
	gap := all.FirstGap(flavor.HeartbeatSource)
	n := 0
	for ; gap != 0; gap = all.FirstGap(flavor.HeartbeatSource) {
		if err := s.heartbeat.fill(ctx, conn, gap); err != nil {
			return n, fmt.Errorf("filling a gap in the heartbeat GTIDs: %w", err)
		}
		n++
		filled, err := gtid.Parse(fmt.Sprintf("%s:%d", flavor.HeartbeatSource, gap))
		if err != nil {
			return n, err
		}
		all = all.Union(filled)
	}
	return n, nil
}

// numbered runs a statement under the heartbeat GTID with this number. The server silently skips it if it already has
// that GTID.
func (h *heartbeat) numbered(ctx context.Context, conn *sql.Conn, number uint64, statement string) error {
	if err := run(ctx, conn, h.d.Heartbeat.Number(number)); err != nil {
		return err
	}
	err := run(ctx, conn, statement)
	if failed := h.automatic(ctx, conn, err != nil); failed != nil {
		// The session may still own the GTID, so discard the connection.
		sqlconn.Discard(conn)
		return errors.Join(err, failed)
	}
	return err
}

// automatic restores automatic GTID assignment for the session.
func (h *heartbeat) automatic(ctx context.Context, conn *sql.Conn, holds bool) error {
	if holds {
		return run(ctx, conn, h.d.Heartbeat.Rollback, h.d.Heartbeat.Automatic)
	}
	return run(ctx, conn, h.d.Heartbeat.Automatic)
}

func run(ctx context.Context, conn *sql.Conn, statements ...string) error {
	for _, statement := range statements {
		if _, err := conn.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

// Stamp is the newest heartbeat of one server.
type Stamp struct {
	ServerID uint32
	// Generation is the generation in which it was written, or 0 if another tool wrote it.
	Generation int64
	At         time.Time
}

// Stamps returns the newest applied heartbeat of each server that ever wrote one. It returns none if the table is
// missing or lacks the generation column. Rows without a valid time are skipped.
func (s *Server) Stamps(ctx context.Context) ([]Stamp, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	all, err := s.heartbeat.read(ctx, s.reader)
	switch sqlconn.Errno(err) {
	case errno.UnknownDatabase, errno.NoSuchTable, errno.UnknownColumn:
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the heartbeat: %w", err)
	}
	return all, nil
}

// read returns the rows of the heartbeat table that have a valid time.
func (h *heartbeat) read(ctx context.Context, q sqlconn.Querier) (all []Stamp, err error) {
	err = sqlconn.Each(ctx, q, h.d.Heartbeat.Read, func(rows *sql.Rows) error {
		var s Stamp
		var text string
		if err := rows.Scan(&s.ServerID, &text, &s.Generation); err != nil {
			return err
		}
		var err error
		if s.At, err = flavor.ParseStamp(text); err == nil {
			all = append(all, s)
		}
		return nil
	})
	return all, err
}
