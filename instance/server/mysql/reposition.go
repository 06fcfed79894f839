package mysql

import (
	"context"
	"fmt"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// prepareStart precedes the start of both threads on a server that deletes its relay log if both were stopped.
func (s *Server) prepareStart(ctx context.Context) error {
	ctx, cancel := step(ctx)
	defer cancel()
	m, err := s.Read(ctx)
	if err != nil {
		return err
	}
	switch r := m.Replication; {
	case r == nil || r.IORunning:
		return nil
	case m.Unapplied().IsEmpty():
		// A former primary may still have its successor as the source, with the position from before its promotion.
		return s.reposition(ctx)
	case !r.SQLRunning:
		return fmt.Errorf("%w: %s", ErrReceivedMore, m.Unapplied())
	}
	return nil
}

// reposition stops the applier, and makes the receiver start after everything that the server has executed. The receiver
// must be stopped, and the relay log applied.
func (s *Server) reposition(ctx context.Context) error {
	if err := s.replica(ctx, "stopping the applier", func(d flavor.Server) string { return d.StopReplica(flavor.BothThreads) }); err != nil {
		return err
	}
	p := s.d.Facts.Positions
	if p == nil {
		return nil
	}
	// A replica stops acknowledging only once it has all of its own transactions back.
	if s.o.NonAcker == nil || !s.o.NonAcker() {
		if err := s.ordered.send(ctx, s.db, p.AcceptOwn, nil); err != nil {
			return fmt.Errorf("enabling the semi-sync replica: %w", err)
		}
	}
	return AdvanceApplied(ctx, s)
}

// AdvanceApplied makes the next receiver start after everything that a MariaDB server has executed, including its own
// writes. All channels share that position, and must be stopped. It does nothing on MySQL.
func AdvanceApplied(ctx context.Context, s *Server) error {
	p := s.d.Facts.Positions
	if p == nil {
		return nil
	}
	var loggedText, appliedText string
	if err := s.db.QueryRowContext(ctx, p.Read).Scan(&loggedText, &appliedText); err != nil {
		return fmt.Errorf("reading the GTID position: %w", err)
	}
	logged, err := s.d.ParseGTIDs(loggedText)
	if err != nil {
		return fmt.Errorf("gtid_binlog_pos: %w", err)
	}
	applied, err := s.d.ParseGTIDs(appliedText)
	if err != nil {
		return fmt.Errorf("gtid_slave_pos: %w", err)
	}
	if applied.Contains(logged) {
		return nil
	}
	if err := s.Execute(ctx, p.SetApplied(applied.Union(logged).String())); err != nil {
		return fmt.Errorf("setting gtid_slave_pos: %w", err)
	}
	return nil
}

// PositionBefore returns the position at the start of a MariaDB binary log file.
func PositionBefore(ctx context.Context, s *Server, file string) (gtid.Set, error) {
	ctx, cancel := step(ctx)
	defer cancel()
	var text string
	if err := s.db.QueryRowContext(ctx, s.d.Facts.Positions.Before(file)).Scan(&text); err != nil {
		return gtid.Set{}, fmt.Errorf("reading the GTID position before %s: %w", file, err)
	}
	return s.d.ParseGTIDs(text)
}

// ForgetApplied is for a primary whose binary log was reset. MariaDB keeps gtid_slave_pos then, so the server and its
// backups would claim transactions that it has yet to commit. It does nothing on MySQL.
func ForgetApplied(ctx context.Context, s *Server) error {
	p := s.d.Facts.Positions
	if p == nil {
		return nil
	}
	return s.short(ctx, "resetting gtid_slave_pos", p.ForgetApplied)
}
