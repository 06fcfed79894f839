package mysql

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
)

// sendInOrder sends a statement that must never be carried out late: one that opens for writes, or changes what commits wait for.
// Where no answer comes the server may still carry it out, and the session is kept in mind. may can forbid it to the last moment; nil
// for nothing that does.
func (s *Server) sendInOrder(ctx context.Context, pool *sql.DB, statement string, may func() error) error {
	if err := s.endUnanswered(ctx); err != nil {
		return err
	}
	conn, id, err := s.ownSession(ctx, pool)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	if may != nil {
		if err := may(); err != nil {
			return err
		}
	}
	_, err = conn.ExecContext(ctx, statement)
	if err != nil && number(err) == 0 {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.unanswered = append(s.unanswered, id)
	}
	return err
}

// endUnanswered ends the sessions of such statements. Before that, nobody may rely on how the server is, neither who reads it nor who
// changes it: the role could be elsewhere, or more acknowledgements promised, by the time at which one is carried out.
func (s *Server) endUnanswered(ctx context.Context) error {
	s.mu.Lock()
	ids := slices.Clone(s.unanswered)
	s.mu.Unlock()
	for _, id := range ids {
		if err := s.end(ctx, id); err != nil {
			return fmt.Errorf("killing a statement that timed out: %w", err)
		}
	}
	s.forgetUnanswered(func(id uint64) bool { return slices.Contains(ids, id) })
	return nil
}

func (s *Server) forgetUnanswered(ended func(id uint64) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unanswered = slices.DeleteFunc(s.unanswered, ended)
}
