package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// Clone replaces all data of this server with the source's, and waits until that finishes or ctx ends. On success the
// server is shutting down to be restarted. Only after the restart does CloneStatus show whether the clone is complete.
// After an error the data may be gone.
func (s *Server) Clone(ctx context.Context, source flavor.Source) error {
	if len(source.Password) > flavor.MaxReplicationPassword {
		return fmt.Errorf("cloning: the password of %s has more than %d bytes", source.User, flavor.MaxReplicationPassword)
	}
	address := net.JoinHostPort(source.Host, strconv.Itoa(int(source.Port)))
	for _, v := range s.d.Clone.Variables(source) {
		if err := s.short(ctx, "setting "+v.Name, flavor.SetGlobal(v.Name, flavor.Quote(v.Value))); err != nil {
			return err
		}
	}
	statement := s.d.Clone.Start(source)
	err := s.Execute(ctx, statement)
	if sqlconn.HasErrno(err, s.d.Errors.CloneConfig...) {
		if matchErr := s.matchCharsets(ctx, source); matchErr != nil {
			return fmt.Errorf("cloning from %s: %w; %w", address, err, matchErr)
		}
		err = s.Execute(ctx, statement)
	}
	switch {
	case err == nil, sqlconn.HasErrno(err, s.d.Errors.CloneRestart...), ctx.Err() == nil && disconnected(err):
		s.keepIdle(0, 0) // see PrepareStop
		return nil
	}
	return fmt.Errorf("cloning from %s: %w", address, withPlatformRemedy(s.d, err))
}

// disconnected reports whether the connection was lost during the statement.
func disconnected(err error) bool {
	return errors.Is(err, driver.ErrInvalidConn) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// CloneStatus is the outcome of the last clone into this server.
type CloneStatus struct {
	// Completed is true if all data was copied and is in use.
	Completed bool
	// State is as the server reports it. Errno and Message describe a failure.
	State   string
	Errno   int
	Message string
}

// CloneStatus returns the outcome of the last clone into this server, or false if there was none.
func (s *Server) CloneStatus(ctx context.Context) (CloneStatus, bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var c CloneStatus
	err := s.db.QueryRowContext(ctx, s.d.Clone.Status).Scan(&c.State, &c.Errno, &c.Message)
	if errors.Is(err, sql.ErrNoRows) {
		return CloneStatus{}, false, nil
	}
	if err != nil {
		return CloneStatus{}, false, fmt.Errorf("reading the state of the clone: %w", err)
	}
	c.Completed = strings.EqualFold(c.State, "Completed") && c.Errno == 0
	return c, true, nil
}

// CloneProgress is how much of a clone is copied.
type CloneProgress struct {
	Percent int32 // of the estimated size, 0 to 100
	Bytes   int64
}

// CloneProgress returns the progress of a clone, or false if none was started.
func (s *Server) CloneProgress(ctx context.Context) (CloneProgress, bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var stages, estimate, data int64
	err := s.db.QueryRowContext(ctx, s.d.Clone.Progress).Scan(&stages, &estimate, &data)
	if err != nil {
		return CloneProgress{}, false, fmt.Errorf("reading the progress of the clone: %w", err)
	}
	if stages == 0 || estimate == 0 {
		return CloneProgress{}, false, nil
	}
	return CloneProgress{Percent: int32(100 * data / estimate), Bytes: data}, true, nil
}

// CloneDropped reports whether a failed clone had started to drop this server's data, which is then unusable.
func (s *Server) CloneDropped(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var begun int
	err := s.db.QueryRowContext(ctx, s.d.Clone.Dropped).Scan(&begun)
	if err != nil {
		return false, fmt.Errorf("reading the progress of the clone: %w", err)
	}
	return begun > 0, nil
}
