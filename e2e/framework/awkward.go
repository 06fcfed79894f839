package framework

import (
	"context"
	"database/sql"
	"os"
	"strings"
	"time"
)

// awkwardStatement has 4-byte characters, a binary string and great length. Servers cannot show it in some of their
// tables. It is too short to count as a long statement.
var awkwardStatement = "SELECT /* 😀 */ _binary'\xff\x00\x80', /*!80000 1 AS `😀`, */ SLEEP(0.3) /* " + strings.Repeat("é", 40_000) + " */"

// startAwkward adds a session that repeats that statement on a host, if CNMSQL_TEST_AWKWARD is 1.
func (w *Writer) startAwkward(ctx context.Context, d *Database, host string) error {
	if os.Getenv("CNMSQL_TEST_AWKWARD") != "1" {
		return nil
	}
	db, err := d.Open(host)
	if err != nil {
		return err
	}
	w.done.Go(func() {
		defer db.Close()
		for tick := time.Tick(pause); ctx.Err() == nil; <-tick {
			_ = runAwkward(ctx, db) // faults are expected
		}
	})
	return Await(ctx, "an awkward statement to succeed", time.Minute, func(ctx context.Context) (bool, string, error) {
		return true, "", runAwkward(ctx, db)
	})
}

func runAwkward(ctx context.Context, db *sql.DB) error {
	_, err := db.ExecContext(ctx, awkwardStatement)
	return err
}
