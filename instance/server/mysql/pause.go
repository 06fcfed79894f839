package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const redoCheckEvery = 20 * time.Millisecond

// Pause keeps transactions, or only DDL statements, from committing. It belongs to one session, so it never acts on a restarted server.
type Pause struct {
	s    *Server
	conn *sql.Conn
	// resume is the statement that starts the applier; empty for a lock.
	resume string
}

// PauseApplier stops the applier of a replica. The receiver keeps running. After an error the applier may be stopped,
// and is reported as such.
func PauseApplier(ctx context.Context, s *Server) (*Pause, error) {
	server, err := s.detect(ctx)
	if err != nil {
		return nil, err
	}
	conn, err := s.db.Conn(ctx)
	if err != nil {
		return nil, fmt.Errorf("stopping the applier: %w", err)
	}
	p := &Pause{s: s, conn: conn, resume: server.StartReplica(flavor.Applier)}
	s.applierPaused.Store(true)
	var m *protocol.MySQL
	if err = run(ctx, conn, server.StopReplica(flavor.Applier)); err == nil {
		m, err = s.readUnmasked(ctx)
	}
	if err == nil && (m.Replication == nil || m.Replication.SQLRunning) {
		err = errors.New("it is applying a long transaction")
	}
	if err == nil {
		err = p.checkResumable(m)
	}
	if err != nil {
		p.close()
		return nil, fmt.Errorf("stopping the applier: %w", err)
	}
	return p, nil
}

// PauseCommits takes a lock that every commit waits for. It waits about a second for that lock.
func PauseCommits(ctx context.Context, s *Server) (*Pause, error) {
	conn, err := s.db.Conn(ctx)
	if err != nil {
		return nil, fmt.Errorf("blocking commits: %w", err)
	}
	p, f := &Pause{s: s, conn: conn}, s.d.Snapshot()
	if !s.d.IsMariaDB() {
		err = p.checkNoLongStatement(ctx)
	}
	if err == nil {
		err = run(ctx, conn, f.Lock...)
	}
	if err != nil {
		p.close()
		return nil, fmt.Errorf("blocking commits: %w", err)
	}
	return p, nil
}

// checkNoLongStatement fails if MySQL's lock would wait for a statement, and so block the other users of its tables.
func (p *Pause) checkNoLongStatement(ctx context.Context) error {
	list, err := processlist.Statements(ctx, p.conn)
	for _, c := range list {
		if c.Running && c.Seconds > 1 && (c.Command == "Query" || c.Command == "Execute") && !slices.Contains(p.s.d.Sessions.ServerUsers, c.User) {
			return errors.New("a long statement is running")
		}
	}
	return err
}

// PauseDDL takes a lock that DDL statements wait for, if the flavor needs one for a snapshot of a running server.
func PauseDDL(ctx context.Context, s *Server) (*Pause, error) {
	conn, err := s.db.Conn(ctx)
	if err != nil {
		return nil, fmt.Errorf("blocking DDL: %w", err)
	}
	p := &Pause{s: s, conn: conn}
	if err := run(ctx, conn, s.d.Snapshot().BlockDDL...); err != nil {
		p.close()
		return nil, fmt.Errorf("blocking DDL: %w", err)
	}
	return p, nil
}

// Flush makes the data directory recoverable without the binary log.
func (p *Pause) Flush(ctx context.Context) error {
	if err := run(ctx, p.conn, p.s.d.Snapshot().Flush...); err != nil {
		return fmt.Errorf("flushing the logs: %w", err)
	}
	if err := p.awaitRedoLog(ctx); err != nil {
		return fmt.Errorf("waiting for the redo log (lower innodb_flush_log_at_timeout if it is above 1): %w", err)
	}
	return nil
}

// awaitRedoLog waits until InnoDB's periodic flush has covered all commits. Changing innodb_flush_log_at_trx_commit
// instead could undo a concurrent change of it.
func (p *Pause) awaitRedoLog(ctx context.Context) error {
	query := p.s.d.Snapshot().RedoPositions
	if query == "" {
		return nil
	}
	var needed, flushed uint64
	err := p.conn.QueryRowContext(ctx, query).Scan(&needed, &flushed)
	for err == nil && flushed < needed {
		if !clock.Sleep(ctx, redoCheckEvery) {
			return ctx.Err()
		}
		err = p.conn.QueryRowContext(ctx, query).Scan(new(uint64), &flushed)
	}
	return err
}

// End lets transactions commit again. After an error the applier is reported as stopped, so the role loop starts it.
func (p *Pause) End(ctx context.Context) error {
	defer p.close()
	if p.resume == "" {
		return nil
	}
	if p.s.d.IsMariaDB() {
		// A caller may have let the applier run up to a position.
		m, err := p.s.readUnmasked(ctx)
		if err != nil || m.Replication == nil || m.Replication.SQLRunning {
			return err
		}
		if err := p.checkResumable(m); err != nil {
			return fmt.Errorf("starting the applier: %w", err)
		}
	}
	return run(ctx, p.conn, p.resume)
}

// checkResumable fails if MariaDB's applier has failed. Its position may then be beyond the failed transaction, and only
// package relaylog finds the right one.
func (p *Pause) checkResumable(m *protocol.MySQL) error {
	if number := m.Replication.SQLErrno; number != 0 && p.s.d.IsMariaDB() {
		return fmt.Errorf("it has failed with error %d; repair replication first", number)
	}
	return nil
}

// close closes the connection, which releases a lock in any state.
func (p *Pause) close() {
	sqlconn.Discard(p.conn)
	if p.resume != "" {
		p.s.applierPaused.Store(false)
	}
}
