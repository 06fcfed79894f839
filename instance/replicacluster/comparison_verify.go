package replicacluster

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/errgroup"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/survey"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
	"cnmsql.co/operator/internal/tablecompare"
)

// This file compares a replica cluster's primary with its source, at one GTID set.
//
// It pauses the applier, takes a snapshot of the source, applies up to that snapshot's position, takes a local snapshot
// and lets replication resume. Only then does it read rows. It writes to neither server.

const (
	// holdLimit bounds the pause of the applier.
	holdLimit = 5 * time.Minute
	// checkTimeout bounds each check of the source's account and settings.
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
	Follower *Follower
	Access   func() (protocol.SourceAccess, bool)
	Cluster  func() *api.Cluster
	Log      logr.Logger

	running sync.Mutex
}

// Verify compares the definitions, accounts, rows and settings. Calls of progress do not overlap.
func (v *Verifier) Verify(ctx context.Context, progress func(tablecompare.Progress)) (tablecompare.Result, error) {
	if !v.running.TryLock() {
		return tablecompare.Result{}, errRunning
	}
	defer v.running.Unlock()
	remote, err := v.openSource(ctx)
	if err != nil {
		return tablecompare.Result{}, err
	}
	defer remote.Close()
	local := mysql.OpenPool(v.Server)
	defer local.Close()

	s := sides{source: &side{db: remote}, own: &side{db: local}}
	defer s.close()
	progress(tablecompare.Progress{Step: tablecompare.StepListing})
	err = s.each(ctx, func(ctx context.Context, on *side) (err error) {
		on.survey, err = survey.Begin(ctx, on.db, survey.Options{Dialect: v.Server.Dialect(), Source: on == s.source})
		return err
	})
	if err != nil {
		return tablecompare.Result{}, err
	}
	progress(tablecompare.Progress{Step: tablecompare.StepAligning})
	if err := v.align(ctx, s); err != nil {
		return tablecompare.Result{}, err
	}
	position, settings := withoutHeartbeats(s.source.Position), v.compareSettings(ctx, remote)
	v.Log.Info("Comparing the tables with the source's", "position", position.String())
	progress(tablecompare.Progress{Step: tablecompare.StepReading})
	if err := s.read(ctx, progress); err != nil {
		return tablecompare.Result{}, err
	}
	result := tablecompare.Compare(s.source.found, s.own.found, tablecompare.Sides{Source: "the source", Copy: "the Cluster"})
	result.Position, result.Findings = position, append(result.Findings, settings...)
	return result, nil
}

// compareSettings returns only warnings, because the user may have chosen a difference.
func (v *Verifier) compareSettings(ctx context.Context, remote *sql.DB) (findings []tablecompare.Finding) {
	warn := func(detail string) {
		findings = append(findings, tablecompare.Finding{Verdict: tablecompare.Warning, Kind: tablecompare.KindSettings, Detail: detail})
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	problems, err := source.CompareSettings(ctx, remote, v.Cluster())
	if err != nil {
		warn("not compared: " + err.Error())
	}
	for _, p := range problems {
		warn(p.Message)
	}
	return findings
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
	return nil, &ProblemError{Problem: source.Problem(access, err)}
}

// side is one of the two servers.
type side struct {
	dump.Readers
	db      *sql.DB
	survey  *survey.Survey
	percent int32
	found   tablecompare.Inventory
}

func (s *side) open(ctx context.Context, o dump.SnapshotOptions) (err error) {
	s.Readers, err = dump.OpenReaders(ctx, s.db, o, survey.Tables[schema.Name](s.survey))
	return err
}

type sides struct{ source, own *side }

func (s sides) close() {
	s.source.Close()
	s.own.Close()
}

// each runs a step on both servers at once.
func (s sides) each(ctx context.Context, step func(context.Context, *side) error) error {
	running, ctx := errgroup.WithContext(ctx)
	for place, on := range map[string]*side{"on the source": s.source, "in the Cluster": s.own} {
		running.Go(func() error {
			if err := step(ctx, on); err != nil {
				return fmt.Errorf("%s: %w", place, err)
			}
			return nil
		})
	}
	return running.Wait()
}

// align takes the snapshots. Replication is paused only during this call.
func (v *Verifier) align(ctx context.Context, s sides) error {
	limited, cancel := context.WithTimeout(ctx, holdLimit)
	defer cancel()
	hold, err := v.Follower.Hold(limited, holdLimit)
	if err != nil {
		return err
	}
	for range attempts {
		s.close()
		if err = v.take(limited, hold, s); !errors.Is(err, errPositions) {
			break
		}
	}
	interrupted := hold.Release()
	switch {
	case errors.Is(limited.Err(), context.DeadlineExceeded):
		err = errors.Join(fmt.Errorf("the Cluster did not reach a snapshot of its source within %s; try again when its lag is lower", holdLimit), err)
	case interrupted != nil:
		err = fmt.Errorf("the comparison was interrupted: %w", interrupted)
	}
	return err
}

func (v *Verifier) take(ctx context.Context, hold *Hold, s sides) error {
	o := dump.SnapshotOptions{Dialect: v.Server.Dialect(), Workers: readers, Log: v.Log}
	if err := s.source.open(ctx, o); err != nil {
		return fmt.Errorf("on the source: %w", err)
	}
	want := withoutHeartbeats(s.source.Position)
	if err := hold.RunTo(ctx, want); err != nil {
		return err
	}
	o.Paused = true
	if err := s.own.open(ctx, o); err != nil {
		return fmt.Errorf("in the Cluster: %w", err)
	}
	if got := withoutHeartbeats(s.own.Position); !got.Equal(want) {
		return fmt.Errorf("%w: the Cluster is at %s, and the source at %s", errPositions, got, want)
	}
	return nil
}

// withoutHeartbeats removes the writes that change only a table that is not compared.
func withoutHeartbeats(s gtid.Set) gtid.Set { return s.WithoutSource(flavor.HeartbeatSource) }

// read reports the progress of the slower server.
func (s sides) read(ctx context.Context, progress func(tablecompare.Progress)) error {
	var mu sync.Mutex
	return s.each(ctx, func(ctx context.Context, on *side) (err error) {
		on.found, err = on.survey.Finish(ctx, on.Sessions, func(now int32) {
			mu.Lock()
			defer mu.Unlock()
			on.percent = now
			progress(tablecompare.Progress{Step: tablecompare.StepReading, Percent: min(s.source.percent, s.own.percent)})
		})
		return err
	})
}
