package mysql

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// progressVariable is the user variable in which a standby Cluster shows its executed set to its source. The source cannot
// query the standby, whose -rw Service has no endpoints. A variable needs no privilege and is not replicated.
func progressVariable(standby string) string {
	sum := sha256.Sum256([]byte(standby))
	return fmt.Sprintf("cnmsql_executed_%x", sum[:16])
}

// ShowProgress sets the executed set of s, the primary of the Cluster standby, in a session on its source.
func (s *Server) ShowProgress(ctx context.Context, source *sql.Conn, standby string) error {
	m, err := s.Read(ctx)
	if err != nil {
		return err
	}
	return run(ctx, source, s.d.Sessions.SetVariable(progressVariable(standby), m.Executed.Position().String()))
}

// StandbyProgress returns what a standby has shown on this server in the last seconds, or nil. Only an account that reads
// the binary log counts.
func (s *Server) StandbyProgress(ctx context.Context, standby string) (*gtid.Set, error) {
	var text sql.NullString
	err := s.db.QueryRowContext(ctx, s.d.Sessions.ReplicaVariable(progressVariable(standby))).Scan(&text)
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the progress of %s: %w", standby, err)
	}
	set, err := s.d.ParseGTIDs(text.String)
	if err != nil {
		return nil, fmt.Errorf("reading the progress of %s: %w", standby, err)
	}
	return &set, nil
}
