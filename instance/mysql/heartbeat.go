package mysql

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// Why a stamp is not written.
var (
	// ErrReadOnly: the server is read-only.
	ErrReadOnly = errors.New("the server is read-only")
	// ErrUnacknowledged: commits would wait for replicas that are not attached.
	ErrUnacknowledged = errors.New("too few semi-sync replicas are connected to acknowledge a commit")
)

// A new primary leaves numbers out before its first stamp: others may have stamps that it lacks, those that its predecessor
// wrote while it was cut off, and all that were written since a replica fell behind that then got the role. Who has a number
// already would not acknowledge the stamp that gets it.
const (
	// stampsAside is more than can be written between two renewals of the lease that a primary needs.
	stampsAside = 64
	// stampsFar bounds what is left out for a replica that fell behind: an hour of stamps.
	stampsFar = 7200
	// shortestInterval is the least time between two stamps that a Cluster may ask for.
	shortestInterval = 500 * time.Millisecond
)

// heartbeat is what a Server knows of its stamps.
type heartbeat struct {
	d *flavor.Dialect
	// db is for the stamp under way, for the gap that is being filled, and for what else the manager writes on a primary.
	db *sql.DB
	// turn is held while any of that is written and needs no acknowledgement, and while commits are made to need them.
	turn *semaphore.Weighted

	mu sync.Mutex
	// sessions are the ids of those that write now.
	sessions map[uint64]bool
	// seen are the stamps of every primary that this server had executed when it was last read.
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

// counted is the last number that this process has given to a stamp, written or being written, in the generation reign; 0 when
// there is none.
type counted struct {
	written uint64
	reign   int64
}

// split takes the stamps out of the sets that were read.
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

// next takes the number of the next stamp in a generation. Within one it counts on: nobody else stamps. That a process of
// before, or a server of before, has stamped in it, the rows tell. giveBack is for one that is not written.
func (h *heartbeat) next(ctx context.Context, conn *sql.Conn, server uint32, generation int64) (number uint64, giveBack func(), err error) {
	number, before, goesOn := h.count(generation)
	if !goesOn {
		rows, err := conn.QueryContext(ctx, h.d.Heartbeat.Read)
		if err != nil {
			return 0, nil, err
		}
		all, err := stampsOf(rows)
		if err != nil {
			return 0, nil, err
		}
		number += aside(all, server, generation, time.Now())
		h.mu.Lock()
		h.counted = counted{written: number, reign: generation}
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

// count takes the next number where this process has stamped in the generation; else it says only which would be next.
func (h *heartbeat) count(generation int64) (number uint64, before counted, goesOn bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before, number = h.counted, h.seen.Last(flavor.HeartbeatSource)+1
	if goesOn = h.written > 0 && h.reign == generation; goesOn {
		number = max(number, h.written+1)
		h.written = number
	}
	return number, before, goesOn
}

// aside is how many numbers are left out before the next stamp in a generation, by the stamps that there are.
func aside(all []Stamp, server uint32, generation int64, now time.Time) uint64 {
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
		return stampsAside
	}
	missed := max(now.Sub(newest)/shortestInterval, 0)
	return stampsAside + uint64(min(missed, stampsFar)) // #nosec G115 -- not negative
}

// writes tells whether a session is one that writes. Who closes the server for writes ends it like a client's.
func (h *heartbeat) writes(session uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.sessions[session]
}

// begin is a connection whose session is known as one that writes, until end.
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
	// Whoever closes the server from now on ends this session. Was it closed before, an empty transaction would get through.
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

// Stamp writes the present time into the heartbeat table, as this server's row, and returns once the commit has been
// acknowledged like any other, which may take as long as acknowledgements are waited for: ctx ends the waiting of the
// caller only. Where it would wait for replicas that are not there it is not begun: a server is not cloned while a transaction
// of it is between the binary log and its commit. The table is made when it is missing. generation is that in which this
// server is the primary. One stamp at a time.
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
	switch number(err) {
	case flavor.ErrnoUnknownDatabase, flavor.ErrnoNoSuchTable:
		err = run(ctx, conn, s.d.Heartbeat.CreateDatabase, s.d.Heartbeat.CreateTable)
	case flavor.ErrnoUnknownColumn:
		if err = run(ctx, conn, s.d.Heartbeat.Probe); err != nil {
			return fmt.Errorf("the table heartbeat.heartbeat lacks the columns of pt-heartbeat: rename it, or disable spec.replication.heartbeat: %w", err)
		}
		err = run(ctx, conn, s.d.Heartbeat.AddGeneration)
	case flavor.ErrnoOptionPrevents:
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

// acknowledgeable is an error where a commit would wait for replicas that are not attached. Where no commit waits, none
// begins to before leave is called.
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
		// This commit may wait, and nobody is to wait for it.
		leave()
		return func() {}, nil
	}
	return leave, nil
}

// alone waits until nobody else is between looking whether commits wait for acknowledgements and what follows from that.
func (h *heartbeat) alone(ctx context.Context) (leave func(), err error) {
	if err := h.turn.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	return func() { h.turn.Release(1) }, nil
}

func (h *heartbeat) stamp(ctx context.Context, conn *sql.Conn, server uint32, generation int64) error {
	next, giveBack, err := h.next(ctx, conn, server, generation)
	if err != nil {
		return err
	}
	if err := h.numbered(ctx, conn, next, h.d.Heartbeat.Write(server, generation, time.Now())); err != nil {
		giveBack()
		return err
	}
	return nil
}

// pushAfter is how long a filled number waits for its acknowledgement before the next one is written to get it.
const pushAfter = time.Second

// push writes an empty transaction under the number of the next stamp, so that what was committed before it is acknowledged with
// it.
func (h *heartbeat) push(ctx context.Context) error {
	conn, server, end, err := h.begin(ctx)
	if err != nil {
		return err
	}
	defer end()
	h.mu.Lock()
	generation := h.reign
	h.mu.Unlock()
	next, giveBack, err := h.next(ctx, conn, server, generation)
	if err != nil {
		return err
	}
	if err := h.numbered(ctx, conn, next, h.d.Heartbeat.Commit); err != nil {
		giveBack()
		return err
	}
	return nil
}

// fill writes an empty transaction under a number. A replica that has the number acknowledges nothing, and the commit waits for
// what is written after it; that may be a stamp which waits itself, because the server has put both into one group.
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

// FillStamps writes an empty transaction under each number below the last stamp that this server does not have, so that
// no server holds a stamp that another one lacks: should that one's primary be made of it, long after the stamp has left
// its binary logs, the other could not follow. A commit whose number every server that acknowledges had before waits until
// a later one is acknowledged. It returns how many it wrote, and does nothing on a server that has
// all.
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

// numbered runs a statement as the transaction with this number. One whose number the server has already it passes over,
// without an error.
func (h *heartbeat) numbered(ctx context.Context, conn *sql.Conn, number uint64, statement string) error {
	if err := run(ctx, conn, h.d.Heartbeat.Number(number)); err != nil {
		return err
	}
	err := run(ctx, conn, statement)
	if failed := h.automatic(ctx, conn, err != nil); failed != nil {
		// The session may still hold the number: it must not be used again.
		_ = conn.Raw(func(any) error { return driver.ErrBadConn })
		return errors.Join(err, failed)
	}
	return err
}

// automatic lets the server number the session's transactions again.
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

// Stamp is the newest stamp of one server.
type Stamp struct {
	ServerID uint32
	// Generation is that in which it was written; 0 when somebody else wrote it.
	Generation int64
	At         time.Time
}

// Stamps are the newest stamp of each server that ever wrote one, as far as this server has applied them. There are none
// where the table is missing, or is not ours yet. A row that holds no time is left out.
func (s *Server) Stamps(ctx context.Context) ([]Stamp, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	rows, err := s.reader.QueryContext(ctx, s.d.Heartbeat.Read)
	switch number(err) {
	case flavor.ErrnoUnknownDatabase, flavor.ErrnoNoSuchTable, flavor.ErrnoUnknownColumn:
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the heartbeat: %w", err)
	}
	all, err := stampsOf(rows)
	if err != nil {
		return nil, fmt.Errorf("reading the heartbeat: %w", err)
	}
	return all, nil
}

// stampsOf reads rows to their end.
func stampsOf(rows *sql.Rows) ([]Stamp, error) {
	defer rows.Close()
	var all []Stamp
	for rows.Next() {
		var s Stamp
		var text string
		if err := rows.Scan(&s.ServerID, &text, &s.Generation); err != nil {
			return nil, err
		}
		var err error
		if s.At, err = flavor.ParseStamp(text); err == nil {
			all = append(all, s)
		}
	}
	return all, rows.Err()
}
