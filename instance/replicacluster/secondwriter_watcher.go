package replicacluster

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

const (
	stepEvery = time.Second
	// readEvery is the pause between two reads of the source, and readTimeout bounds one.
	readEvery   = 5 * time.Second
	readTimeout = 5 * time.Second
	// The pause doubles up to longestPause while the source rejects the login, because it may block the host or the account.
	longestPause = 10 * time.Minute
)

// SecondWriterWatcher maintains Report.Writer. Only Current is safe for concurrent use.
type SecondWriterWatcher struct {
	Server  *mysql.Server
	Cluster func() *api.Cluster
	Report  func() protocol.Report
	Access  func() (protocol.SourceAccess, bool)
	Record  *WriterRecord
	Claim   *Claim
	Clock   clock.Clock
	// Changed is called when Current has changed.
	Changed func()
	Log     logr.Logger

	found atomic.Pointer[finding]
	reads reads
	// announcing is the session that holds source.ReplacesLock.
	announcing *sql.Conn
}

// reads is the state of the watch after one promotion, with one access.
type reads struct {
	promotion  string
	access     protocol.SourceAccessVersion
	watch      source.Watch
	last       *protocol.SourceState
	due, pause time.Duration
}

// finding is a conflict with the source. It holds only for its promotion.
type finding struct {
	promotion  string
	conflict   protocol.SourceProblem
	superseded bool
}

// promotionOf identifies the period in which a Cluster accepts writes beside a source. It is empty outside one.
func promotionOf(c *api.Cluster) string {
	switch {
	case c == nil || c.Spec.ReplicaSource() == nil || c.Status.ReadOnly():
		return ""
	case c.Status.Replica == nil || c.Status.Replica.Since == nil:
		return c.Spec.Replica.Source
	}
	return fmt.Sprint(c.Spec.Replica.Source, "/", c.Status.Replica.Since.UnixMicro())
}

// Current returns Report.Writer.
func (w *SecondWriterWatcher) Current() *protocol.Writer {
	out := w.Record.Current()
	if f := w.found.Load(); f != nil && f.promotion == promotionOf(w.Cluster()) {
		out.Conflict, out.Superseded = f.conflict, f.superseded
	}
	if out == (protocol.Writer{}) {
		return nil
	}
	return &out
}

// Run returns when ctx is done.
func (w *SecondWriterWatcher) Run(ctx context.Context) error {
	defer w.Claim.Release()
	defer w.retract()
	for failing := false; clock.Sleep(ctx, stepEvery); {
		before := w.Current()
		err := w.Step(ctx)
		if err != nil && !failing {
			w.Log.Info("cannot record or announce that the Cluster accepts writes; retrying", "reason", err.Error())
		}
		if failing = err != nil; !ptr.Equal(before, w.Current()) {
			w.Changed()
		}
	}
	return nil
}

// Step does what is due. A source that cannot be read is no error: it may have been switched off.
func (w *SecondWriterWatcher) Step(ctx context.Context) error {
	c := w.Cluster()
	if c == nil {
		return nil
	}
	var report protocol.Report
	if c.Spec.Replica != nil {
		report = w.Report()
	}
	promotion := promotionOf(c)
	if promotion == "" || !report.MySQL.Writable() {
		w.retract()
		w.found.Store(nil)
		if w.reads = (reads{}); report.Following != nil {
			w.reads.last = report.Following.Source
		}
		return w.Record.Update(c, w.reads.last)
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	err := w.announce(ctx, c)
	a, known := w.Access()
	if w.reads.promotion != promotion || w.reads.access != a.Version {
		w.reads = reads{promotion: promotion, access: a.Version}
		w.found.Store(nil)
	}
	if known && w.Clock.Now() >= w.reads.due {
		w.read(ctx, c, a)
	}
	return errors.Join(err, w.Record.Update(w.Cluster(), w.reads.last))
}

func (w *SecondWriterWatcher) read(ctx context.Context, c *api.Cluster, a protocol.SourceAccess) {
	r, pause := &w.reads, readEvery
	defer func() { r.due, r.pause = w.Clock.Now()+pause, pause }()
	seen, err := w.look(ctx, c, a)
	if err != nil {
		if reason := source.Problem(a, err).Reason; reason == api.ReasonSourceAccessDenied || reason == api.ReasonSourceTLS {
			pause = min(max(2*r.pause, readEvery), longestPause)
		}
		// A Cluster that has become a standby is unreachable too. A commit stays true.
		if f := w.found.Load(); f != nil && f.conflict.Reason != api.ReasonSourceCommitted {
			w.found.Store(nil)
		}
		r.last = nil
		return
	}
	r.last = &seen.SourceState
	w.found.Store(judge(c, seen))
	if seen.HandsOver {
		_ = w.Claim.Keep(ctx, a, string(c.UID), "") // retried with the next read
	} else {
		w.Claim.Release()
	}
}

func (w *SecondWriterWatcher) look(ctx context.Context, c *api.Cluster, a protocol.SourceAccess) (source.Sighting, error) {
	db, err := source.Open(a)
	if err != nil {
		return source.Sighting{}, err
	}
	defer db.Close()
	reader := source.Reader{Dialect: w.Server.Dialect(), Self: c.Spec.ReplicaSelf(c.Name)}
	return w.reads.watch.Read(ctx, db, reader, func(ctx context.Context) (source.History, error) {
		h := source.History{Executed: promotedSet(c)}
		for n := range max(c.Status.LatestGeneratedNode, c.Spec.Instances) {
			h.ServerIDs = append(h.ServerIDs, c.Spec.ServerID(n+1))
		}
		if reader.Dialect.IsMariaDB() {
			// Both sides count on from the promotion, so a later position would cover the source's commits.
			return h, nil
		}
		m, err := w.Server.Read(ctx)
		if err == nil {
			h.Executed = m.Executed
		}
		return h, err
	})
}

func promotedSet(c *api.Cluster) (set gtid.Set) {
	if r := c.Status.Replica; r != nil {
		set, _ = gtid.ParseAny(r.PromotedGTIDSet) // the role loop reports an invalid one
	}
	return set
}

// judge returns the conflict of a writable Cluster with its source, or nil.
func judge(c *api.Cluster, seen source.Sighting) *finding {
	r, name, f := c.Status.Replica, c.Spec.Replica.Source, &finding{promotion: promotionOf(c)}
	switch {
	case seen.Managed && !seen.ReadOnly:
		f.conflict = protocol.SourceProblem{Reason: api.ReasonSourceWritable, Message: "the Cluster " + name + " accepts writes too, so their data diverges; " +
			"set spec.replica.enabled to true in one of them, or remove spec.replica if they are meant to be independent"}
		// Of two forced promotions, the later one has transactions that the other Cluster wrote after its own.
		f.superseded = seen.Replaces && (r == nil || !r.Forced || !promotedSet(c).Contains(seen.Shared))
	case seen.Change != "" && r != nil && r.Source == name:
		f.conflict = protocol.SourceProblem{Reason: api.ReasonSourceCommitted, Message: fmt.Sprintf("the former source %s has committed transactions "+
			"that this Cluster lacks, beginning with %s; stop its clients, copy the changes after status.replica.promotedGTIDSet, "+
			"and then remove spec.replica to end this warning", name, seen.Change)}
	default:
		return nil
	}
	return f
}

// announce holds the lock from which a returning source learns that this Cluster has replaced it.
func (w *SecondWriterWatcher) announce(ctx context.Context, c *api.Cluster) (err error) {
	r := c.Status.Replica
	if r == nil || !r.Forced || r.Source != c.Spec.Replica.Source {
		w.retract()
		return nil
	}
	if w.announcing == nil {
		if w.announcing, err = mysql.Session(ctx, w.Server); err != nil {
			return err
		}
	}
	lock := flavor.Quote(source.ReplacesLock(r.Source))
	if _, err = w.announcing.ExecContext(ctx, "DO IF(IS_FREE_LOCK("+lock+"), GET_LOCK("+lock+", 0), 0)"); err != nil {
		w.retract()
	}
	return err
}

func (w *SecondWriterWatcher) retract() {
	if w.announcing != nil {
		sqlconn.Discard(w.announcing)
		w.announcing = nil
	}
}
