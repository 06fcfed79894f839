package archiver

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The pause after a failure doubles between these.
const (
	minBackoff = time.Second
	maxBackoff = 30 * time.Second
)

// View is what the instance manager knows of the Cluster and its server.
type View struct {
	// Generation is currentPrimaryGeneration if this instance is the current primary, else 0.
	Generation int64 `json:"generation"`
	// CheckOnly is set if the Cluster has a store and no archiving. The archiver then only checks the store.
	CheckOnly bool `json:"checkOnly,omitempty"`
	// Server is nil unless this instance is the current primary and its server serves as one, or Final is set.
	Server *Server `json:"server,omitempty"`
	// Final is set when the instance stops: the archiver uploads once more and exits.
	Final bool `json:"final,omitempty"`
	// Heartbeat is set with recoverIfExists. An idle archiver then writes more often, so that a successor waits less.
	Heartbeat bool `json:"heartbeat,omitempty"`
	// RPO is how long a committed transaction may wait for its upload.
	RPO time.Duration `json:"rpo"`
	// Revision changes when a backup completes or retention has run. It is never empty.
	Revision string `json:"revision"`
	// BackedUp is when the newest backup completed, by the Cluster's status.
	BackedUp time.Time `json:"backedUp,omitzero"`
	// Peers are the other instances.
	Peers []string `json:"peers,omitempty"`
}

// heartbeat is Index.Heartbeat.
func (v View) heartbeat() time.Duration {
	if v.Heartbeat {
		return heartbeatEvery
	}
	return 0
}

// poll is the time between two rounds.
func (v View) poll() time.Duration {
	if v.CheckOnly {
		return 2 * time.Second
	}
	return min(time.Second, max(v.RPO/4, 250*time.Millisecond))
}

// Manager is the instance manager, as the archiver uses it.
type Manager interface {
	// View reads the server, and takes the Cluster from the manager's cache.
	View(ctx context.Context) (View, error)
	// Confirm reads the Cluster from the API server, and only then the server.
	Confirm(ctx context.Context) (View, error)
	// Fetch requests transactions from a peer, which answers as Export does.
	Fetch(ctx context.Context, peer string, want gtid.Set) (io.ReadCloser, error)
	// Report replaces the archiver's part of the instance's report.
	Report(ctx context.Context, a protocol.Archive) error
}

// Options configure an Archiver.
type Options struct {
	Manager Manager
	// ClusterUID is the only archive ID that is accepted.
	ClusterUID string
	// BinlogDir holds the server's binary logs, DestinationFile a protocol.Destination.
	BinlogDir, DestinationFile string
	// Open is repository.Open, except in tests.
	Open func(protocol.Destination) (*repository.Repository, error)
	// Wake starts the next round at once. It may be nil.
	Wake <-chan struct{}
	Log  logr.Logger
	// ChunkSize is the most events in a chunk, in bytes; 0 for the default.
	ChunkSize int
}

// Archiver uploads the binary log while its instance is the primary.
type Archiver struct {
	o Options
	// backlogLog has a position of its own, because it is read in the middle of an upload.
	log, backlogLog Log
	buffer          []byte

	view        View
	destination destination
	// term is nil until the archive is taken over.
	term    *term
	checker checker
	// ended is the index of the last term, with the time up to which that term knew it to be complete.
	ended format.Index

	failure      *protocol.Failure
	failingSince time.Time
	backoff      wait.Backoff
	// lastRead is the content of Options.DestinationFile, usable or not.
	lastRead   []byte
	reportedAt time.Time
}

// New returns an Archiver that has not taken over yet.
func New(o Options) *Archiver {
	return &Archiver{
		backoff: clock.Backoff(minBackoff, maxBackoff),
		o:       o, log: Log{Dir: o.BinlogDir, seen: &sightings{}}, backlogLog: Log{Dir: o.BinlogDir},
		buffer: make([]byte, 0, cmp.Or(o.ChunkSize, chunkSize)),
	}
}

// Run archives until ctx ends or the final upload was attempted. It retries and reports every failure.
func (a *Archiver) Run(ctx context.Context) {
	for ctx.Err() == nil && !a.view.Final {
		a.sleep(ctx, a.Step(ctx))
	}
}

// Step does whatever is due, reports the result, and returns the pause before the next step.
func (a *Archiver) Step(ctx context.Context) time.Duration {
	err := a.round(ctx)
	switch {
	case a.view.Final || ctx.Err() != nil:
		return 0
	case err != nil:
		return a.backOff(ctx, err)
	case a.term == nil:
		a.resetBackoff()
		a.report(ctx, nil)
		return a.view.poll()
	}
	a.report(ctx, a.term.refreshErr)
	if len(a.term.toAsk) > 0 && a.view.Server != nil { // A gap is being filled.
		return 0
	}
	a.resetBackoff()
	return a.view.poll()
}

// round does whatever is due.
func (a *Archiver) round(ctx context.Context) error {
	if err := a.observe(ctx); err != nil {
		return err
	}
	if !a.view.Final {
		a.check(ctx)
		if a.term == nil && a.view.Server != nil && !a.view.CheckOnly {
			if err := a.takeOver(ctx); err != nil {
				return err
			}
		}
		if a.term != nil {
			a.refresh(ctx)
		}
	}
	if a.term == nil {
		return nil
	}
	defer a.measure()
	return a.write(ctx)
}

// write stores what is due in the current term. A gap comes first: later chunks cannot be recovered without it.
func (a *Archiver) write(ctx context.Context) error {
	t := a.term
	if a.view.Server != nil && !a.view.Final {
		if err := a.fill(ctx); err != nil {
			return err
		}
	}
	indexDue := t.dirty || a.view.Final || a.view.Server != nil && t.indexDue(a.view.heartbeat())
	if !a.uploadDue() && !indexDue {
		return nil
	}
	until, err := a.upload(ctx)
	if err != nil || !indexDue {
		return err
	}
	return a.putIndex(ctx, until)
}

// observe reads the manager's view and the destination.
func (a *Archiver) observe(ctx context.Context) error {
	v, err := a.o.Manager.View(ctx)
	if err == nil {
		a.see(v)
		a.measure()
	}
	return errors.Join(err, a.reload())
}

func (a *Archiver) see(v View) {
	a.view = v
	a.log.seen.record(a.log.Dir, v.Server)
	switch t := a.term; {
	case t == nil:
	case v.CheckOnly, t.outranked, !t.continuesWith(v), v.Server != nil && a.log.lost(*v.Server, t.index().Mark):
		a.endTerm()
	case v.Server != nil:
		t.server = v.Server.namedBy(t.index().Timeline)
	}
}

// endTerm drops the term, and what was checked of its catalog.
func (a *Archiver) endTerm() {
	if t := a.term; t != nil {
		a.ended = *t.index()
		a.ended.Until = t.quietUntil
	}
	a.term = nil
	a.checker.restart(a.destination.repository)
}

// backOff reports a failure and returns how long to wait.
func (a *Archiver) backOff(ctx context.Context, err error) time.Duration {
	if errors.Is(err, errTermOver) {
		err = nil
	}
	a.report(ctx, err)
	return a.backoff.Step()
}

func (a *Archiver) resetBackoff() { a.backoff = clock.Backoff(minBackoff, maxBackoff) }

// pause reports a failure and backs off. It returns false when ctx has ended.
func (a *Archiver) pause(ctx context.Context, err error) bool {
	if ctx.Err() == nil {
		a.sleep(ctx, a.backOff(ctx, err))
	}
	return ctx.Err() == nil
}

// sleep waits, and keeps watching a MariaDB primary's log meanwhile.
func (a *Archiver) sleep(ctx context.Context, d time.Duration) {
	for d > 0 {
		slice := d
		if a.log.seen.file != "" {
			slice = min(d, lookEvery)
		} else if a.failure != nil {
			slice = min(d, minBackoff)
		}
		select {
		case <-ctx.Done():
			return
		case <-a.o.Wake:
			return
		case <-time.After(slice):
		}
		d -= slice
		a.log.seen.look(a.log.Dir)
		if a.failure != nil && a.destinationChanged() {
			a.resetBackoff()
			return
		}
	}
}

// report sends the present state with the current failure, which may be nil.
func (a *Archiver) report(ctx context.Context, err error) {
	failure := protocol.FailureOf(err)
	switch {
	case failure == nil && a.failure != nil:
		a.o.Log.Info("archiving has resumed")
		a.failingSince = time.Time{}
	case failure != nil && (a.failure == nil || a.failure.Cause != failure.Cause):
		a.o.Log.Error(err, "archiving failed and will be retried", "cause", failure.Cause)
		if a.failure == nil {
			a.failingSince = time.Now()
		}
		a.checker.wanted = true // A store that refuses a write may refuse a recovery too.
	}
	a.failure, a.reportedAt = failure, time.Now()
	a.check(ctx)
	state, check := a.assess()
	r := protocol.Archive{Failure: a.failure, FailingSince: a.failingSince, State: state, Check: &check}
	if err := a.o.Manager.Report(ctx, r); err != nil && ctx.Err() == nil {
		a.o.Log.Error(err, "reporting to the instance manager")
	}
}
