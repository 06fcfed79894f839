package liveness

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

const (
	interval = 500 * time.Millisecond
	// deadlockInterval is the time between the checks of an outstanding request.
	deadlockInterval = 5 * time.Second
	// peersTimeout keeps an instance that is down from delaying a request.
	peersTimeout = 500 * time.Millisecond
)

// AckRequesterOptions configure a AckRequester, a Reconnector or a Waker.
type AckRequesterOptions struct {
	Server *mysql.Server
	// Report returns this instance's current report, and Peers those of the instances that answer.
	Report func() protocol.Report
	Peers  func(context.Context) []protocol.Report
	// Kill kills the server process, which is then restarted.
	Kill func()
	// Release disconnects the clients and then ends the wait of their commits. It is nil where a AckRequester does that.
	Release func()
	Log     logr.Logger
}

// AckRequester watches the commits of one server.
type AckRequester struct {
	o AckRequesterOptions
	// names is empty until the server's version is known.
	names flavor.SemiSync
}

// NewAckRequester returns a AckRequester that is not running yet.
func NewAckRequester(o AckRequesterOptions) *AckRequester { return &AckRequester{o: o} }

// Run works until ctx is done, or returns at once on a flavor that needs no requests. It logs the first of consecutive
// failures.
func (r *AckRequester) Run(ctx context.Context) error {
	var w watch
	failed := false
	for r.o.Server.Dialect().Heartbeat.AckRequest != nil && ctx.Err() == nil {
		err := r.check(ctx, &w)
		if err != nil && !failed && ctx.Err() == nil {
			r.o.Log.Error(err, "cannot check or resolve waiting commits; retrying")
		}
		failed = err != nil
		clock.Sleep(ctx, interval)
	}
	return nil
}

func (r *AckRequester) check(ctx context.Context, w *watch) error {
	if now := r.o.Report(); !report.WritablePrimary(now) || !now.MySQL.SemiSync.SourceEnabled {
		*w = watch{}
		return nil
	}
	s, err := r.read(ctx)
	if err != nil || !w.due(s, time.Now()) {
		return err
	}
	if !w.overdue(time.Now()) && !r.reachesAcker(ctx) {
		return nil
	}
	r.o.Log.Info("commits are waiting although a semi-sync replica is connected; writing a transaction for it to acknowledge")
	return r.request(ctx)
}

// reachesAcker tells a stranded commit from a partition, in which the server still counts its replicas as connected.
func (r *AckRequester) reachesAcker(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, peersTimeout)
	defer cancel()
	peers := r.o.Peers(ctx)
	own := r.o.Report()
	return report.WritablePrimary(own) && slices.ContainsFunc(peers, func(peer protocol.Report) bool { return isAcker(peer, own) })
}

func isAcker(peer, own protocol.Report) bool {
	return peer.ClusterUID == own.ClusterUID && peer.MySQL != nil && acknowledges(peer.MySQL, own.MySQL)
}

// request has no timeout: the commit would keep waiting in the server, and the next request would be a second one.
func (r *AckRequester) request(ctx context.Context) error {
	result := make(chan error, 1)
	go func() { result <- mysql.RequestAck(ctx, r.o.Server) }()
	ticker := time.NewTicker(deadlockInterval)
	defer ticker.Stop()
	var before *protocol.MySQL
	for {
		select {
		case err := <-result:
			return err
		case <-ticker.C:
		}
		now := r.readIfDeadlocked(ctx)
		// At the first check, the acknowledgement may still be on its way.
		if now != nil && before != nil && now.SemiSync.Done == before.SemiSync.Done && now.Executed.Equal(before.Executed) {
			r.o.Log.Info("killing mysqld: a replica has all waiting commits but cannot acknowledge them, and they block further commits")
			r.o.Kill()
			now = nil
		}
		before = now
	}
}

// readIfDeadlocked returns the server's state if that looks deadlocked, and otherwise nil.
func (r *AckRequester) readIfDeadlocked(ctx context.Context) *protocol.MySQL {
	ctx, cancel := context.WithTimeout(ctx, deadlockInterval)
	defer cancel()
	peers := r.o.Peers(ctx)
	m, err := r.o.Server.Read(ctx)
	if err != nil {
		r.o.Log.V(1).Info("cannot check the waiting commits", "error", err.Error())
		return nil
	}
	own := r.o.Report()
	own.MySQL = m
	if !deadlocked(own, peers) {
		return nil
	}
	return m
}

// deadlocked reports whether commits wait on a writable primary that has nothing left to send to a semi-sync replica.
func deadlocked(own protocol.Report, peers []protocol.Report) bool {
	if !report.WritablePrimary(own) || own.MySQL.SemiSync.Waiting == 0 || own.MySQL.SemiSync.Clients == 0 {
		return false
	}
	return slices.ContainsFunc(peers, func(peer protocol.Report) bool {
		return isAcker(peer, own) && peer.MySQL.Executed.Equal(own.MySQL.Executed)
	})
}

func (r *AckRequester) read(ctx context.Context) (s sample, err error) {
	ctx, cancel := context.WithTimeout(ctx, pace.ReadTimeout)
	defer cancel()
	if err := r.learnNames(ctx); err != nil {
		return s, err
	}
	d, n := r.o.Server.Dialect(), r.names
	connects := d.Heartbeat.AckRequest.Connects
	counters := map[string]*uint64{
		n.StatusWaiting: &s.waiting, n.StatusClients: &s.replicas, n.StatusYes: &s.done, connects: &s.connects,
	}
	var invalid error
	add := func(_ []string, row []sql.RawBytes) {
		if counter := counters[string(row[0])]; counter != nil {
			value, err := strconv.ParseUint(string(row[1]), 10, 64)
			invalid = errors.Join(invalid, err)
			*counter += value
		}
	}
	err = errors.Join(r.o.Server.Ask(ctx, d.Facts.SemiSyncStatus, add), r.o.Server.Ask(ctx, d.Variables.Status(connects), add))
	if err = errors.Join(err, invalid); err != nil {
		return s, fmt.Errorf("reading the semi-sync counters: %w", err)
	}
	return s, nil
}

func (r *AckRequester) learnNames(ctx context.Context) error {
	if r.names.StatusWaiting != "" {
		return nil
	}
	version, err := r.o.Server.Version(ctx)
	if err != nil {
		return err
	}
	server, err := flavor.Detect(version)
	r.names = server.SemiSync
	return err
}
