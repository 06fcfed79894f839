package mysqltest

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"cnmsql.co/operator/internal/clock"
)

// AwkwardVariable gives every Server and every plain server an awkward session if it is 1. Tests then fail if they expect an
// idle server, or themselves read the sessions or transactions from information_schema.
const AwkwardVariable = "CNMSQL_TEST_AWKWARD"

// AwkwardComment makes the text of any statement awkward. It is longer than what a server shows of a statement.
var AwkwardComment = "/* 😀 " + strings.Repeat("é", 40_000) + " */ "

// awkwardStatement is in an InnoDB transaction while it runs, also on a read-only server. It is too short to count as a
// long statement or to delay a lock. Only MySQL 8 and later accept its 4-byte identifiers.
var awkwardStatement = "SELECT /* 😀 */ _binary'\xff\x00\x80', @`é` := '😀', /*!80000 @`😀` := 1 AS `😀`, */ SLEEP(0.3) " + AwkwardComment

// KeepAwkward runs statements with 4-byte characters, binary strings and great length until the test ends. It returns
// when the first has finished. The session writes nothing, and reconnects after a kill or a restart.
func KeepAwkward(t testing.TB, db *sql.DB) {
	t.Helper()
	check(t, runAwkward(t.Context(), db))
	repeatAwkward(t, db)
}

func awkwardIfRequested(t testing.TB, socket, rootPassword string) {
	if os.Getenv(AwkwardVariable) == "1" {
		repeatAwkward(t, Connect(t, socket, "root", rootPassword))
	}
}

func repeatAwkward(t testing.TB, db *sql.DB) {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		for ctx := t.Context(); ctx.Err() == nil; {
			if runAwkward(ctx, db) != nil {
				clock.Sleep(ctx, 50*time.Millisecond)
			}
		}
	})
}

func runAwkward(ctx context.Context, db *sql.DB) error {
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	for _, statement := range []string{"START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY", awkwardStatement, "ROLLBACK"} {
		if _, err := conn.ExecContext(ctx, statement); err != nil {
			return fmt.Errorf("running the awkward session: %w", err)
		}
	}
	return nil
}
