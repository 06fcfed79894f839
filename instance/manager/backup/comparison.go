package backup

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/snapshot"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/instance/dump/survey"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/tablecompare/instances"
)

// The code in comparison*.go is an instance's part in a comparison of the instances of its Cluster; see package instances.
//
// Invariants:
//
//   - Only a replica's applier is stopped, never its receiver, so it keeps acknowledging commits.
//   - The applier starts again when the client disconnects or stalls, and before any step of the role loop. Nothing is
//     stored, so a restarted server is not paused.
//   - In a group, the primary blocks commits instead, with a lock that ends with its session; see group.go.
//   - All work ends when the primary fails or changes.

const (
	// pauseLimit bounds the time for which an applier waits for the primary's snapshot.
	pauseLimit = 15 * time.Second
	// catchUpLimit bounds the time that it then takes to reach that snapshot.
	catchUpLimit = 2 * time.Minute
	// commitWait is how long the primary waits to commit what a replica has applied already.
	commitWait = time.Second
	// idleLimit bounds the wait for any other command.
	idleLimit = 15 * time.Minute
)

// Participant takes part in one comparison at a time.
type Participant struct {
	Server *mysql.Server
	Pauser *snapshot.Pauser
	// Cluster and Report return the latest state.
	Cluster func() *api.Cluster
	Report  func() protocol.Report
	Log     logr.Logger
	// BlockLimit replaces the longest time for which a group's primary blocks commits, unless it is 0.
	BlockLimit time.Duration

	current atomic.Pointer[session]
}

// session is one comparison.
type session struct {
	*Participant
	id             string
	commands       chan instances.Command
	reply          func(instances.Reply)
	primary, group bool
	db             *sql.DB
	survey         *survey.Survey
	readers        dump.Readers
}

// Deliver passes a command to the running comparison.
func (p *Participant) Deliver(c instances.Command) error {
	s := p.current.Load()
	if s == nil || s.id != c.ID {
		return errors.New("the comparison has ended")
	}
	select {
	case s.commands <- c:
		return nil
	default:
		return errors.New("the previous command has not started yet")
	}
}

// Run carries out commands until it has replied with the inventory. The callbacks must not block.
func (p *Participant) Run(ctx context.Context, q instances.Request, progress func(tablecompare.Progress), reply func(instances.Reply)) error {
	s := &session{Participant: p, id: q.ID, commands: make(chan instances.Command, 1), reply: reply}
	if !p.current.CompareAndSwap(nil, s) {
		return errors.New("another comparison is running; wait until it ends")
	}
	defer p.current.Store(nil)
	ctx, end, err := p.Pauser.Watch(ctx)
	if err != nil {
		return err
	}
	defer end(nil)
	report := p.Report()
	if err := eligible(p.Cluster(), &report, q.Primary); err != nil {
		return err
	}
	s.primary, s.group, s.db = report.Instance == q.Primary, report.Group() != nil, mysql.OpenPool(p.Server)
	defer s.db.Close()
	defer s.readers.Close()
	p.Log.Info("Comparing the data with the other instances'")
	s.survey, err = survey.Begin(ctx, s.db, survey.Options{Dialect: p.Server.Dialect(), BytesPerSecond: q.BytesPerSecond})
	if err == nil {
		reply(instances.Reply{Format: instances.Format})
		err = s.serve(ctx, progress)
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

func eligible(c *api.Cluster, r *protocol.Report, primary string) error {
	switch {
	case c.Status.CurrentPrimary != primary:
		return errors.New("the primary has changed")
	case r.Instance == primary:
		return nil
	case r.MySQL == nil || r.MySQL.Writable() || r.Group() == nil && r.MySQL.Replication == nil:
		return errors.New("it is not a running replica")
	case r.Group() == nil && r.MySQL.Replication.DelaySeconds > 0:
		return errors.New("it applies transactions with a delay")
	}
	return nil
}

func (s *session) serve(ctx context.Context, progress func(tablecompare.Progress)) error {
	for {
		c, err := s.next(ctx, idleLimit)
		switch {
		case err != nil:
		case s.group && c.Action != instances.Read:
			err = s.alignMember(ctx, c)
		case c.Action == instances.Pause && !s.primary:
			err = s.Pauser.Borrow(ctx, s.snapshotReplica)
		case c.Action == instances.Snapshot && s.primary:
			err = s.snapshotPrimary(ctx, c.Point)
		case c.Action == instances.Read && len(s.readers.Sessions) > 0:
			found, err := s.survey.Finish(ctx, s.readers.Sessions, func(percent int32) {
				progress(tablecompare.Progress{Step: tablecompare.StepReading, Percent: percent})
			})
			if err == nil {
				s.reply(instances.Reply{Inventory: found})
			}
			return err
		default:
			err = unexpected(c)
		}
		if err != nil {
			return err
		}
		s.reply(instances.Reply{Point: s.point()})
	}
}

// point is that of the snapshot.
func (s *session) point() instances.Point {
	return instances.Point{GTIDs: s.readers.Position.WithoutSource(flavor.HeartbeatSource), File: s.readers.File, Offset: s.readers.Offset}
}

func unexpected(c instances.Command) error {
	return fmt.Errorf("the command %q is out of order", c.Action)
}

func (s *session) next(ctx context.Context, limit time.Duration) (c instances.Command, err error) {
	select {
	case c = <-s.commands:
		return c, nil
	case <-ctx.Done():
		return c, context.Cause(ctx)
	case <-time.After(limit):
		return c, fmt.Errorf("the other instances or the client did not continue within %s", limit)
	}
}

func (s *session) openReaders(ctx context.Context) (err error) {
	s.readers.Close()
	o := dump.SnapshotOptions{Dialect: s.Server.Dialect(), Workers: 1, Paused: s.group || !s.primary, Log: s.Log}
	s.readers, err = dump.OpenReaders(ctx, s.db, o, survey.Tables[schema.Name](s.survey))
	return err
}

func (s *session) snapshotPrimary(ctx context.Context, after instances.Point) error {
	// It never gets a replica's errant transactions. The client then finds that the positions differ.
	if err := s.awaitExecuted(ctx, after.GTIDs, commitWait); err != nil && !errors.Is(err, errBehind) {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, pauseLimit)
	defer cancel()
	err := s.openReaders(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("no snapshot within %s; finish long and prepared XA transactions, or try again when there are fewer writes", pauseLimit)
	}
	return err
}

func (s *session) snapshotReplica(ctx context.Context) error {
	resume, err := s.pauseApplier(ctx)
	if err != nil {
		return err
	}
	defer resume()
	at, err := s.executed(ctx)
	if err != nil {
		return err
	}
	s.reply(instances.Reply{Point: instances.Point{GTIDs: at}})
	switch c, err := s.next(ctx, pauseLimit); {
	case err != nil:
		return err
	case c.Action != instances.CatchUp:
		return unexpected(c)
	case !at.Contains(c.Point.GTIDs):
		if err := s.applyUntil(ctx, c.Point); err != nil {
			return fmt.Errorf("applying up to the primary's snapshot: %w", err)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, pauseLimit)
	defer cancel()
	return s.openReaders(ctx)
}
