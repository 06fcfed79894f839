package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"cnmsql.co/operator/e2e/bench/internal/report"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/e2e/internal/sysbench"
)

// Lag is measured with a counter in the table marker, in the same way for every flavor and side. Replicas commit in
// the primary's order, so one that shows a number has applied everything before it.

const (
	sampleEvery = 100 * time.Millisecond
	// rampUp is the start of a run, in which sysbench connects. It is not part of the slope.
	rampUp      = time.Second
	drainWithin = 10 * time.Minute
	readMarker  = "SELECT n FROM marker WHERE id = 1"
)

// connections are pools to the Service and to each replica.
type connections struct {
	primary  *sql.DB
	replicas []*sql.DB
}

func (s *subject) connect(ctx context.Context) (c connections, err error) {
	replicas, err := s.replicas(ctx)
	if err != nil {
		return c, err
	}
	if c.primary, err = s.open(s.service); err != nil {
		return c, err
	}
	for _, name := range replicas {
		db, err := s.open(name)
		if err != nil {
			c.close()
			return c, err
		}
		c.replicas = append(c.replicas, db)
	}
	return c, nil
}

func (c connections) close() {
	_ = c.primary.Close()
	for _, db := range c.replicas {
		_ = db.Close()
	}
}

// applied is the marker of the slowest replica.
func (c connections) applied(ctx context.Context) (int, error) {
	lowest := math.MaxInt
	for _, db := range c.replicas {
		n, err := query[int](ctx, db, readMarker)
		if err != nil {
			return 0, err
		}
		lowest = min(lowest, n)
	}
	return lowest, nil
}

// mark commits the next number.
func (s *subject) mark(ctx context.Context, primary *sql.DB) error {
	s.marker++
	if _, err := primary.ExecContext(ctx, "UPDATE marker SET n = "+strconv.Itoa(s.marker)+" WHERE id = 1"); err != nil {
		return fmt.Errorf("writing the marker: %w", err)
	}
	return nil
}

// drain waits until the replicas have applied everything that is committed by now.
func (s *subject) drain(ctx context.Context) error { return s.drainFor(ctx, drainWithin) }

// drainFor is drain with a time limit.
func (s *subject) drainFor(ctx context.Context, limit time.Duration) error {
	c, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer c.close()
	marked := false
	return framework.Await(ctx, "the replicas of "+string(s.side)+" to catch up", limit, func(ctx context.Context) (bool, string, error) {
		if !marked {
			if err := s.mark(ctx, c.primary); err != nil {
				return false, "", err
			}
			marked = true
		}
		n, err := c.applied(ctx)
		return n >= s.marker, fmt.Sprintf("marker %d of %d", n, s.marker), err
	})
}

// lag runs oltp_write_only at a fixed rate, and samples the lag of the slower replica meanwhile.
func (s *subject) lag(ctx context.Context, rate, seconds int) (report.Run, error) {
	return s.underLoad(ctx, func() (report.Run, error) {
		var result sysbench.Result
		done := make(chan error)
		go func() {
			var err error
			result, err = s.client.Run(ctx, sysbench.Load{Workload: sysbench.WriteOnly, Threads: loadThreads, Rate: rate}, seconds)
			done <- err
		}()
		samples, err := s.sampleLag(ctx, time.Duration(seconds)*time.Second)
		if err := errors.Join(err, <-done); err != nil {
			return report.Run{}, err
		}
		r := report.Run{Rate: result.Rate, Offered: float64(rate), P95: result.P95, Slope: report.Slope(samples)}
		for _, sample := range samples {
			r.WorstLag = max(r.WorstLag, sample.Lag)
		}
		return r, nil
	})
}

// sampleLag takes the age of the oldest marker that a replica lacks as the lag. The replicas must be drained.
func (s *subject) sampleLag(ctx context.Context, length time.Duration) (samples []report.Sample, err error) {
	c, err := s.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer c.close()
	committed := map[int]time.Time{}
	for begin := time.Now(); time.Since(begin) < length; {
		if err := s.mark(ctx, c.primary); err != nil {
			return nil, err
		}
		committed[s.marker] = time.Now()
		if err := wait(ctx, sampleEvery); err != nil {
			return nil, err
		}
		now := time.Now()
		applied, err := c.applied(ctx)
		if err != nil {
			return nil, err
		}
		sample := report.Sample{At: now.Sub(begin)}
		if oldest, lacking := committed[applied+1]; lacking {
			sample.Lag = now.Sub(oldest)
		}
		if sample.At >= rampUp {
			samples = append(samples, sample)
		}
	}
	if len(samples) < 5 {
		return nil, fmt.Errorf("only %d samples of the lag in %s: raise -seconds", len(samples), length)
	}
	return samples, nil
}

// holdBack blocks a replica's applier for a time, by locking the marker there and writing it on the primary. The
// replica keeps receiving and acknowledging. It stays blocked until request has returned.
func (s *subject) holdBack(ctx context.Context, replica string, length time.Duration, request func() error) error {
	primary, err := s.open(s.service)
	if err != nil {
		return err
	}
	defer primary.Close()
	db, err := s.open(replica)
	if err != nil {
		return err
	}
	defer db.Close() // releases the lock
	db.SetMaxOpenConns(1)
	if _, err := db.ExecContext(ctx, "LOCK TABLES marker READ"); err != nil {
		return fmt.Errorf("blocking the applier of %s: %w", replica, err)
	}
	if err := s.mark(ctx, primary); err != nil {
		return err
	}
	if err := wait(ctx, length); err != nil {
		return err
	}
	applied, err := query[int](ctx, db, readMarker)
	if err != nil {
		return err
	}
	if applied >= s.marker {
		return fmt.Errorf("%s is not behind: the lock that blocked its applier was lost", replica)
	}
	return request()
}

func wait(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
