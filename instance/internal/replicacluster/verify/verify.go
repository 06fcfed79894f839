// Package verify compares the tables of a replica cluster's primary with those of its source, at one GTID set.
//
// It pauses the applier, takes a snapshot of the source, applies up to that snapshot's position, takes a local snapshot
// and lets replication resume. Only then does it read rows. It writes to neither server.
package verify

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/dump"
	"cnmsql.co/operator/instance/internal/replicacluster/follower"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/internal/replicacluster/comparison"
	"cnmsql.co/operator/internal/replicacluster/source"
)

const (
	// holdLimit bounds the pause of the applier.
	holdLimit = 5 * time.Minute
	// checkTimeout bounds the check of the source's account.
	checkTimeout = 30 * time.Second
	// readers is the number of sessions that read rows on each server. Both servers have other work.
	readers = 2
	// attempts is how often the snapshots are taken. The Cluster can be ahead of the source's snapshot for a moment,
	// because the source sends a transaction before it commits it.
	attempts = 3
)

// Errors of Verify.
var (
	errRunning   = errors.New("another comparison is running; wait until it ends")
	errNoAccess  = errors.New("the instance has no connection settings for a source; only a Cluster that follows a server can be compared")
	errPositions = errors.New("the Cluster and its source cannot be stopped at the same GTID set")
)

// Verifier runs one comparison at a time.
type Verifier struct {
	Server   *mysql.Server
	Follower *follower.Follower
	Access   func() (protocol.SourceAccess, bool)
	Log      logr.Logger

	running sync.Mutex
}

// Verify compares all tables. Calls of progress do not overlap.
func (v *Verifier) Verify(ctx context.Context, progress func(comparison.Progress)) (comparison.Result, error) {
	if !v.running.TryLock() {
		return comparison.Result{}, errRunning
	}
	defer v.running.Unlock()
	remote, err := v.openSource(ctx)
	if err != nil {
		return comparison.Result{}, err
	}
	defer remote.Close()
	local := mysql.OpenPool(v.Server)
	defer local.Close()

	progress(comparison.Progress{Step: comparison.StepAligning})
	s, err := v.align(ctx, remote, local)
	if err != nil {
		return comparison.Result{}, err
	}
	defer s.close()
	position := withoutHeartbeats(s.source.Position)
	v.Log.Info("Comparing the tables with the source's", "position", position.String())
	progress(comparison.Progress{Step: comparison.StepReading})
	tables, err := s.compare(ctx, progress)
	if err != nil {
		return comparison.Result{}, err
	}
	return comparison.Result{Position: position, Tables: tables}, nil
}

func (v *Verifier) openSource(ctx context.Context) (*sql.DB, error) {
	access, known := v.Access()
	if !known {
		return nil, errNoAccess
	}
	db, err := source.Open(access)
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		if err = source.CheckReadable(ctx, db); err == nil {
			return db, nil
		}
		_ = db.Close()
	}
	return nil, &follower.ProblemError{Problem: source.Problem(access, err)}
}

// snapshots are of both servers at the same position.
type snapshots struct{ source, own *dump.Snapshot }

func (s snapshots) close() {
	for _, snapshot := range []*dump.Snapshot{s.source, s.own} {
		if snapshot != nil {
			snapshot.Close()
		}
	}
}

// align takes the snapshots. Replication is paused only during this call.
func (v *Verifier) align(ctx context.Context, remote, local *sql.DB) (s snapshots, err error) {
	limited, cancel := context.WithTimeout(ctx, holdLimit)
	defer cancel()
	hold, err := v.Follower.Hold(limited, holdLimit)
	if err != nil {
		return s, err
	}
	for range attempts {
		s.close()
		if s, err = v.take(limited, hold, remote, local); !errors.Is(err, errPositions) {
			break
		}
	}
	interrupted := hold.Release()
	switch {
	case errors.Is(limited.Err(), context.DeadlineExceeded):
		err = errors.Join(fmt.Errorf("the Cluster did not reach a snapshot of its source within %s; try again when its lag is lower", holdLimit), err)
	case interrupted != nil:
		err = fmt.Errorf("the comparison was interrupted: %w", interrupted)
	case err == nil:
		return s, nil
	}
	s.close()
	return snapshots{}, err
}

// take returns the snapshots that it opened, also with an error.
func (v *Verifier) take(ctx context.Context, hold *follower.Hold, remote, local *sql.DB) (s snapshots, err error) {
	o := dump.SnapshotOptions{Dialect: v.Server.Dialect(), Workers: readers, Log: v.Log}
	if s.source, err = dump.OpenSnapshot(ctx, remote, o); err != nil {
		return s, fmt.Errorf("on the source: %w", err)
	}
	want := withoutHeartbeats(s.source.Position)
	if err := hold.RunTo(ctx, want); err != nil {
		return s, err
	}
	o.Paused = true
	if s.own, err = dump.OpenSnapshot(ctx, local, o); err != nil {
		return s, fmt.Errorf("in the Cluster: %w", err)
	}
	if got := withoutHeartbeats(s.own.Position); !got.Equal(want) {
		return s, fmt.Errorf("%w: the Cluster is at %s, and the source at %s", errPositions, got, want)
	}
	return s, nil
}

// withoutHeartbeats removes the writes that change only a table that is not compared.
func withoutHeartbeats(s gtid.Set) gtid.Set { return s.WithoutSource(flavor.HeartbeatSource) }

// compare reads both snapshots at once, and reports the progress of the slower one.
func (s snapshots) compare(ctx context.Context, progress func(comparison.Progress)) ([]comparison.Table, error) {
	var (
		mu      sync.Mutex
		percent [2]int32
		sums    [2][]dump.TableChecksum
	)
	places := [2]string{"on the source", "in the Cluster"}
	reading, ctx := errgroup.WithContext(ctx)
	for i, snapshot := range []*dump.Snapshot{s.source, s.own} {
		reading.Go(func() (err error) {
			sums[i], err = snapshot.Checksums(ctx, func(now int32) {
				mu.Lock()
				defer mu.Unlock()
				percent[i] = now
				progress(comparison.Progress{Step: comparison.StepReading, Percent: min(percent[0], percent[1])})
			})
			if err != nil {
				return fmt.Errorf("%s: %w", places[i], err)
			}
			return nil
		})
	}
	if err := reading.Wait(); err != nil {
		return nil, err
	}
	return compareTables(sums[0], sums[1]), nil
}
