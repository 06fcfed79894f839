package archiver

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/repository"
	"cnmsql.co/operator/instance/protocol"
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
	// Server is nil unless this instance is the current primary and its server is writable, or Final is set.
	Server *Server `json:"server,omitempty"`
	// Final is set when the instance stops: the archiver uploads once more and exits.
	Final bool `json:"final,omitempty"`
	// RPO is how long a committed transaction may wait for its upload.
	RPO time.Duration `json:"rpo"`
	// Revision changes when a backup completes or retention has run. It is never empty.
	Revision string `json:"revision"`
	// Peers are the other instances.
	Peers []string `json:"peers,omitempty"`
}

// poll is the time between two rounds.
func (v View) poll() time.Duration { return min(time.Second, max(v.RPO/4, 250*time.Millisecond)) }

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
	term *term

	failure      *protocol.Failure
	failingSince time.Time
	backoff      time.Duration
	reportedAt   time.Time
}

// New returns an Archiver that has not taken over yet.
func New(o Options) *Archiver {
	return &Archiver{o: o, log: Log{Dir: o.BinlogDir}, backlogLog: Log{Dir: o.BinlogDir}, buffer: make([]byte, 0, chunkSize)}
}

// Run archives until ctx ends or the final upload was attempted. It retries and reports every failure.
func (a *Archiver) Run(ctx context.Context) {
	for ctx.Err() == nil {
		err := a.round(ctx)
		switch {
		case a.view.Final:
			return
		case err != nil:
			a.pause(ctx, err)
		case a.term != nil && len(a.term.toAsk) > 0 && a.view.Server != nil: // A gap is being filled.
			a.report(ctx, a.term.refreshErr)
		default:
			if a.backoff = 0; a.term != nil {
				err = a.term.refreshErr
			}
			a.report(ctx, err)
			a.sleep(ctx, a.view.poll())
		}
	}
}

// round does whatever is due.
func (a *Archiver) round(ctx context.Context) error {
	if err := a.observe(ctx); err != nil {
		return err
	}
	if !a.view.Final {
		if a.term == nil && a.view.Server != nil {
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
	indexDue := t.dirty || a.view.Final || a.view.Server != nil && time.Since(t.indexedAt) >= indexEvery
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
	switch t := a.term; {
	case t == nil:
	case !t.continuesWith(v):
		a.term = nil
	case v.Server != nil:
		t.server = v.Server.namedBy(t.index().Timeline)
	}
}

// pause reports a failure and backs off. It returns false when ctx has ended.
func (a *Archiver) pause(ctx context.Context, err error) bool {
	if ctx.Err() != nil {
		return false
	}
	if errors.Is(err, errTermOver) {
		err = nil
	}
	a.report(ctx, err)
	a.backoff = min(max(2*a.backoff, minBackoff), maxBackoff)
	return a.sleep(ctx, a.backoff)
}

func (a *Archiver) sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-a.o.Wake:
	case <-timer.C:
	}
	return ctx.Err() == nil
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
	}
	a.failure, a.reportedAt = failure, time.Now()
	r := protocol.Archive{Failure: a.failure, FailingSince: a.failingSince}
	if a.term != nil {
		r.State = a.term.state()
	}
	if err := a.o.Manager.Report(ctx, r); err != nil && ctx.Err() == nil {
		a.o.Log.Error(err, "reporting to the instance manager")
	}
}
