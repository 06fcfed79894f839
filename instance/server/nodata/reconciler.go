package nodata

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// interval is how often the cached status is checked, and errorPause the further pause after a failure.
	interval   = time.Second
	errorPause = 10 * time.Second
	// fetchTimeout bounds reading the transactions of one instance.
	fetchTimeout = time.Minute
)

// Peers are the Cluster's instances.
type Peers interface {
	Ask(ctx context.Context, instances []string) []protocol.Report
	// Errant returns transactions of an instance as a binary log file.
	Errant(ctx context.Context, instance string, want gtid.Set) (io.ReadCloser, error)
}

// Reconciler makes a writable MySQL primary commit the GTIDs in status.gtidsWithoutData. Otherwise their holder could be
// promoted after it has purged them, and no other instance could replicate from it.
type Reconciler struct {
	Instance string
	// Cluster returns the cached Cluster, or nil.
	Cluster func() *api.Cluster
	Read    func(context.Context) (*protocol.MySQL, error)
	Peers   Peers
	// Commit is mysql.Server.CommitEmpty.
	Commit func(ctx context.Context, id gtid.Set, at time.Time) error
	Log    logr.Logger
}

// Run returns when ctx ends.
func (r *Reconciler) Run(ctx context.Context) error {
	for clock.Tick(ctx, interval) {
		if err := r.reconcile(ctx); err != nil && ctx.Err() == nil {
			r.Log.Info("cannot commit the GTIDs of a replica's transactions without data; retrying", "error", err.Error())
			clock.Sleep(ctx, errorPause)
		}
	}
	return nil
}

func (r *Reconciler) reconcile(ctx context.Context) error {
	c := r.Cluster()
	if c == nil || c.Status.CurrentPrimary != r.Instance || len(c.Status.GTIDsWithoutData) == 0 {
		return nil
	}
	if _, mariaDB := gtid.ParseServerID(c.Status.CurrentPrimaryServerUUID); mariaDB {
		return nil
	}
	reports := r.Peers.Ask(ctx, c.Status.InstanceNames)
	own, err := r.Read(ctx)
	if err != nil {
		return err
	}
	want := own.Reconcilable(&c.Status, reports)
	var entries []entry
	for _, peer := range reports {
		// A server that lost a transaction reuses its GTID. Committing that would hide the divergence of another holder.
		held := peer.MySQL.Held().Intersect(want)
		if held.IsEmpty() {
			continue
		}
		found, err := r.fetch(ctx, peer.Instance, held)
		if err != nil {
			return fmt.Errorf("reading %s from %s: %w", held, peer.Instance, err)
		}
		for _, e := range found {
			held = held.Minus(e.GTID)
		}
		want, entries = want.Minus(held), append(entries, found...)
	}
	for _, e := range entries {
		if !want.Contains(e.GTID) {
			continue
		}
		if err := r.Commit(ctx, e.GTID, e.Commit); err != nil {
			return err
		}
		want = want.Minus(e.GTID)
		r.Log.Info("committed an empty transaction for a replica's transaction without data", "gtid", e.GTID.String())
	}
	return nil
}

// fetch returns those of an instance's wanted transactions that have no data.
func (r *Reconciler) fetch(ctx context.Context, instance string, want gtid.Set) ([]entry, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	file, err := r.Peers.Errant(ctx, instance, want)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	p, err := binlog.ReadPreamble(file)
	if err != nil {
		return nil, err
	}
	entries, err := readEntries(file, p.Description)
	return slices.DeleteFunc(entries, func(e entry) bool { return e.hasData }), err
}
