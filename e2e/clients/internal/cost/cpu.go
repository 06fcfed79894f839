package cost

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	concurrency = 8
	// warmUp is how many queries each connection runs before the measurement.
	warmUp = 100
)

// Prepare creates the row that CPUPerQuery reads. It may be repeated.
func (s Subject) Prepare(ctx context.Context) error {
	return s.withConnections(ctx, 1, func(conns []*sql.Conn) error {
		_, err := conns[0].ExecContext(ctx, "CREATE TABLE IF NOT EXISTS points (id INT PRIMARY KEY, c CHAR(120) NOT NULL)")
		if err == nil {
			_, err = conns[0].ExecContext(ctx, "REPLACE INTO points VALUES (1, REPEAT('x', 120))")
		}
		return err
	})
}

// CPUPerQuery returns the process's user and system time for a point query. Logins are not counted.
func (s Subject) CPUPerQuery(ctx context.Context, queries int) (d time.Duration, err error) {
	each := max(1, queries/concurrency)
	err = s.withConnections(ctx, concurrency, func(conns []*sql.Conn) error {
		if err := query(ctx, conns, warmUp); err != nil {
			return err
		}
		before, err := cpuTime(s.PID)
		if err := errors.Join(err, query(ctx, conns, each)); err != nil {
			return err
		}
		after, err := cpuTime(s.PID)
		d = (after - before) / time.Duration(each*concurrency)
		return err
	})
	if err == nil && d == 0 {
		err = fmt.Errorf("process %d used no measurable CPU time: run more than %d queries", s.PID, queries)
	}
	return d, err
}

func query(ctx context.Context, conns []*sql.Conn, each int) error {
	// With a context that can end, database/sql starts a goroutine for every query.
	light := context.WithoutCancel(ctx)
	errs := make([]error, len(conns))
	var all sync.WaitGroup
	for i, conn := range conns {
		all.Go(func() {
			for n := 0; n < each && errs[i] == nil && ctx.Err() == nil; n++ {
				errs[i] = conn.QueryRowContext(light, "SELECT c FROM points WHERE id = 1").Scan(new(string))
			}
		})
	}
	all.Wait()
	return errors.Join(errors.Join(errs...), ctx.Err())
}
