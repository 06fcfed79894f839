package mysql

import (
	"context"
	"errors"
	"fmt"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// SetReadOnly makes the server refuse all writes, and verifies that. It waits for running commits; for a bounded
// step-down see Demote.
func (s *Server) SetReadOnly(ctx context.Context) error {
	ctx, cancel := step(ctx)
	defer cancel()
	c, err := s.startReadOnlySwitch(ctx)
	if err != nil {
		return err
	}
	defer c.end()
	if err := c.await(ctx); err != nil {
		return err
	}
	return s.confirmReadOnly(ctx)
}

// OpenWrites makes the server writable, verifies that, and admits clients. Options.MayOpen can veto it up to the last
// moment.
func (s *Server) OpenWrites(ctx context.Context) error {
	s.opening.Lock()
	defer s.opening.Unlock()
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	if err := s.makeWritable(ctx); err != nil {
		return err
	}
	// Admit clients last, so that no session finds the server read-only.
	return s.AdmitClients(ctx)
}

// OpenOffline makes the server writable as OpenWrites does, but refuses clients until AdmitClients.
func (s *Server) OpenOffline(ctx context.Context) error {
	s.opening.Lock()
	defer s.opening.Unlock()
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	if err := s.refuseClients(ctx); err != nil {
		return err
	}
	return s.makeWritable(ctx)
}

func (s *Server) makeWritable(ctx context.Context) error {
	if err := s.ordered.send(ctx, s.db, s.d.Writes.Open, s.o.MayOpen); err != nil {
		return fmt.Errorf("making the server writable: %w", err)
	}
	ro, sro, err := s.readOnly(ctx)
	if err != nil {
		return fmt.Errorf("making the server writable: %w", err)
	}
	if ro || sro {
		return errors.New("making the server writable: it became read-only again")
	}
	return nil
}

// AdmitClients lets clients connect again.
func (s *Server) AdmitClients(ctx context.Context) error {
	return s.short(ctx, "admitting clients", s.d.Writes.AdmitClients)
}

// confirmReadOnly returns an error unless the server reports that it refuses all writes.
func (s *Server) confirmReadOnly(ctx context.Context) error {
	ro, sro, err := s.readOnly(ctx)
	if err != nil {
		return fmt.Errorf("confirming that the server is read-only: %w", err)
	}
	if !ro || !sro {
		return errors.New("confirming that the server is read-only: it is writable")
	}
	return nil
}

func (s *Server) readOnly(ctx context.Context) (readOnly, superReadOnly bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var ro, sro string
	if err = s.reader.QueryRowContext(ctx, s.d.Writes.ReadOnly).Scan(&ro, &sro); err != nil {
		return false, false, err
	}
	if readOnly, err = flavor.IsReadOnly(ro); err != nil {
		return false, false, fmt.Errorf("read_only: %w", err)
	}
	if superReadOnly, err = flavor.IsOn(sro); err != nil {
		return false, false, fmt.Errorf("super_read_only: %w", err)
	}
	return readOnly, superReadOnly, nil
}
