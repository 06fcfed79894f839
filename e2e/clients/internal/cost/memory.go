package cost

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"
)

// stall is how long the reader of a result stops. A proxy without backpressure would buffer the result meanwhile.
const stall = 2 * time.Second

// Memory is a process's RSS before a load, and its highest reading under it.
type Memory struct{ Before, Peak RSS }

// Idle measures n idle connections, each of which has run a query.
func (s Subject) Idle(ctx context.Context, n int) (m Memory, err error) {
	if m.Before, err = resident(s.PID); err != nil {
		return m, err
	}
	err = s.withConnections(ctx, n, func(conns []*sql.Conn) error {
		if err := useEach(ctx, conns); err != nil {
			return err
		}
		m.Peak, err = resident(s.PID)
		return errors.Join(err, useEach(ctx, conns)) // all were still open at the reading
	})
	return m, err
}

func useEach(ctx context.Context, conns []*sql.Conn) error {
	for i, conn := range conns {
		if err := conn.QueryRowContext(ctx, "SELECT 1").Scan(new(int)); err != nil {
			return fmt.Errorf("using connection %d: %w", i+1, err)
		}
	}
	return nil
}

// Stream measures one result, with a reading after each MiB.
func (s Subject) Stream(ctx context.Context, count, rowKiB int) (m Memory, err error) {
	err = s.withConnections(ctx, 1, func(conns []*sql.Conn) error {
		if m.Before, err = resident(s.PID); err != nil {
			return err
		}
		m.Peak, err = s.stream(ctx, conns[0], count, rowKiB)
		return err
	})
	return m, err
}

func (s Subject) stream(ctx context.Context, conn *sql.Conn, count, rowKiB int) (peak RSS, err error) {
	rows, err := conn.QueryContext(ctx, fmt.Sprintf("WITH RECURSIVE t (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 900) "+
		"SELECT REPEAT(REPEAT(_binary'x', 1024), %d) FROM t a, t b, t c LIMIT %d", rowKiB, count))
	if err != nil {
		return peak, fmt.Errorf("requesting the result: %w", err)
	}
	defer rows.Close()
	time.Sleep(stall)
	var row sql.RawBytes
	received := 0
	for rows.Next() {
		if err := rows.Scan(&row); err != nil {
			return peak, err
		}
		if received += len(row); received%(1<<20) != 0 {
			continue
		}
		now, err := resident(s.PID)
		if err != nil {
			return peak, err
		}
		if now.Total > peak.Total {
			peak = now
		}
	}
	if want := count * rowKiB << 10; received != want {
		return peak, errors.Join(fmt.Errorf("received %d of %d bytes", received, want), rows.Err())
	}
	return peak, rows.Err()
}
