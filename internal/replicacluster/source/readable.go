package source

import (
	"context"
	"database/sql"
	"fmt"
)

// CheckReadable returns an error unless the account sees every table and can take a snapshot under writes. The server
// hides a table from an account without privileges on it. [Problem] classifies the error.
func CheckReadable(ctx context.Context, db *sql.DB) error {
	s, err := connect(ctx, db)
	if err != nil {
		return err
	}
	defer s.close()
	held, err := s.privileges(ctx)
	if err != nil {
		return fmt.Errorf("reading the account's privileges: %w", err)
	}
	needed := []string{"SELECT", "LOCK TABLES"}
	if s.dialect.IsMariaDB() { // it reports the position of a snapshot, so nothing is locked
		needed = needed[:1]
	}
	if problems := held.lacking(needed); problems != nil {
		return &Error{problems}
	}
	return nil
}
