package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"cnmsql.co/operator/e2e/framework"
)

// The sizes of heavy work. A replica needs about as long for most jobs as a server for its restart, so either may win.
const (
	heavyRows        = 200_000
	heavyUpdates     = 4
	heavyUpdateRows  = 50_000
	heavyKeylessRows = 8_000
)

// job is a kind of heavy work. No kind changes the result of another.
type job struct {
	name string
	sql  func() framework.HeavyWork
}

var jobs = []job{
	{"ALTER TABLE", framework.LongAlter},
	{"large updates", func() framework.HeavyWork { return framework.LargeUpdates(heavyRows, heavyUpdates, heavyUpdateRows) }},
	{"DELETE without a key", func() framework.HeavyWork { return framework.KeylessDelete(heavyKeylessRows) }},
}

// heavyWork is the state of the client of -heavy.
type heavyWork struct {
	rounds, succeeded, failed int
	// acknowledged are the jobs of this round that succeeded.
	acknowledged []framework.HeavyWork
	// stop aborts the job that runs beside the faults, and waits for it. It is nil while there is none.
	stop func()
}

// prepareHeavyWork fills the large table. It runs before the clients start, which would compete for CPU.
func (r *runner) prepareHeavyWork(ctx context.Context) error {
	if !r.heavy {
		return nil
	}
	db, err := r.e.Database(ctx, r.key)
	if err != nil {
		return err
	}
	r.say("inserting %d rows", heavyRows)
	_, err = db.Run(ctx, framework.FillLargeTable(heavyRows)...)
	return err
}

// startHeavyWork completes one job, so that the faults meet replicas with a backlog. It then starts the next job, which
// the faults may interrupt.
func (r *runner) startHeavyWork(ctx context.Context) error {
	w := &r.work
	first, second := jobs[w.rounds%len(jobs)], jobs[(w.rounds+1)%len(jobs)]
	w.rounds, w.acknowledged = w.rounds+1, nil
	begin := time.Now()
	if err := r.runJob(ctx, first); err != nil {
		return fmt.Errorf("heavy work failed without a fault: %w", err)
	}
	r.say("%s took %s; starting %s", first.name, seconds(time.Since(begin)), second.name)
	running, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.clients.gate.pass(writer{}, func() {
			if err := r.runJob(running, second); err != nil {
				r.history.say(time.Now(), "heavy work", second.name+" was interrupted: "+brief(err))
			}
		})
	}()
	w.stop = func() { cancel(); <-done }
	return nil
}

func (r *runner) runJob(ctx context.Context, j job) error {
	sql := j.sql()
	if _, err := r.db.Run(ctx, append(sql.Prepare, sql.Statements...)...); err != nil {
		r.work.failed++
		return err
	}
	r.work.succeeded++
	r.work.acknowledged = append(r.work.acknowledged, sql)
	return nil
}

// pause aborts the running job. It may be called again.
func (w *heavyWork) pause() {
	if w.stop != nil {
		w.stop()
		w.stop = nil
	}
}

// checkHeavyWork requires the result of each acknowledged job on every server, and equal contents of the large table.
func (r *runner) checkHeavyWork(ctx context.Context, servers []server) (err error) {
	if !r.heavy {
		return nil
	}
	for _, sql := range r.work.acknowledged {
		for _, s := range servers {
			if !r.async { // without semi-sync, a failover may lose it
				err = errors.Join(err, s.db.AwaitProof(ctx, s.host, sql, storedWithin))
			}
		}
	}
	return errors.Join(err, awaitEqual(ctx, servers, framework.LargeTable, checksumQuery(framework.LargeTable, framework.HeavyColumns)))
}

// killRepeatedly kills a server three times. The later kills hit its recovery, its return to the role, or its service.
type killRepeatedly struct {
	kill
	seed uint64
}

// crashWithin is the longest time between two of these kills.
const crashWithin = 20 * time.Second

func (k killRepeatedly) begin(ctx context.Context) (string, error) {
	began, chance := time.Now(), rand.New(rand.NewPCG(k.seed, 0)) // #nosec G404 -- not a secret
	if _, err := k.kill.begin(ctx); err != nil {
		return "", err
	}
	times := []string{seconds(0)}
	for range 2 {
		pause(ctx, time.Duration(chance.Int64N(int64(crashWithin))))
		// The server may not run, because of the last kill or another fault.
		if _, err := k.kill.begin(ctx); err == nil {
			times = append(times, seconds(time.Since(began)))
		}
	}
	return "killed at " + strings.Join(times, ", "), nil
}
