package mysql

import (
	"context"
	"crypto/sha256"
	"database/sql"
	"errors"
	"fmt"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/gtid"
)

// progressVariable is the user variable in which a standby Cluster shows its executed set to its source. The source cannot
// query the standby, whose -rw Service has no endpoints. A variable needs no privilege and is not replicated.
func progressVariable(standby string) string {
	sum := sha256.Sum256([]byte(standby))
	return fmt.Sprintf("cnmsql_executed_%x", sum[:16])
}

// ShowProgress sets the executed set of s, the primary of the Cluster standby, in a session on its source.
func ShowProgress(ctx context.Context, s *Server, source *sql.Conn, standby string) error {
	m, err := s.Read(ctx)
	if err != nil {
		return err
	}
	return run(ctx, source, "SET @"+progressVariable(standby)+" = "+flavor.Quote(m.Executed.Position().String()))
}

// StandbyProgress returns what a standby has shown on this server in the last seconds, or nil. Only an account that reads
// the binary log counts.
func StandbyProgress(ctx context.Context, s *Server, standby string) (*gtid.Set, error) {
	var text sql.NullString
	// #nosec G202 -- the name is a hash
	err := s.db.QueryRowContext(ctx, `SELECT v.VARIABLE_VALUE FROM performance_schema.user_variables_by_thread v
 JOIN performance_schema.threads t USING (THREAD_ID) JOIN information_schema.PROCESSLIST p ON p.ID = t.PROCESSLIST_ID
 WHERE v.VARIABLE_NAME = `+flavor.Quote(progressVariable(standby))+` AND p.TIME < 10
 AND p.USER IN (SELECT USER FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%')
 ORDER BY p.TIME LIMIT 1`).Scan(&text)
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
