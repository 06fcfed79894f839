package replicacluster

import (
	"context"
	"database/sql"
	"fmt"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// heartbeatsEvery is how often PurgedHeartbeats checks whether it has work.
const heartbeatsEvery = 3 * time.Second

const readGTIDSets = "SELECT @@global.gtid_executed AS executed, @@global.gtid_purged AS purged"

// PurgedHeartbeats lets a MySQL Cluster connect to its source after it has applied the source's archive. An archive has no
// heartbeat writes, and a source refuses a replica that lacks a purged GTID. So those heartbeats are added to gtid_purged.
// That does not replicate, and the Cluster's primary would refuse its replicas in turn, so every instance does it itself.
type PurgedHeartbeats struct {
	Server *mysql.Server
	Access Access
	// Needed reports whether the server runs, and its Cluster was seeded from a backup and follows a connection.
	Needed func() bool
	Log    logr.Logger

	// goal are the heartbeats that the source had at the first read. Once the server has those, replication brings the rest.
	goal    *gtid.Set
	done    bool
	failure string
}

// Run returns when ctx ends.
func (h *PurgedHeartbeats) Run(ctx context.Context) error {
	for h.Server.Dialect().Stamps && clock.Sleep(ctx, heartbeatsEvery) {
		a, known := h.Access.Current()
		if !known || !h.Needed() {
			h.goal, h.done = nil, false
			continue
		}
		if h.done {
			continue
		}
		if err := h.add(ctx, a); err != nil && err.Error() != h.failure {
			h.failure = err.Error()
			h.Log.Error(err, "cannot check for heartbeat GTIDs that the source has purged; retrying")
		}
	}
	<-ctx.Done()
	return nil
}

func (h *PurgedHeartbeats) add(ctx context.Context, a protocol.SourceAccess) error {
	ctx, cancel := context.WithTimeout(ctx, 2*sourceTimeout)
	defer cancel()
	db, err := source.Open(a)
	if err != nil {
		return &ProblemError{source.Problem(a, err)}
	}
	defer db.Close()
	executed, purged, err := heartbeatsIn(db.QueryRowContext(ctx, readGTIDSets))
	if err != nil {
		return &ProblemError{source.Problem(a, err)}
	}
	if h.goal == nil {
		h.goal = &executed
	}
	session, err := mysql.Session(ctx, h.Server)
	if err != nil {
		return err
	}
	defer func() { _ = session.Close() }()
	own, _, err := heartbeatsIn(session.QueryRowContext(ctx, readGTIDSets))
	if err != nil {
		return fmt.Errorf("reading this server's GTIDs: %w", err)
	}
	missing := purged.Minus(own)
	if missing.IsEmpty() {
		h.done = own.Contains(*h.goal)
		return nil
	}
	if _, err := session.ExecContext(ctx, flavor.SetGlobal("gtid_purged", flavor.Quote("+"+missing.String()))); err != nil {
		return fmt.Errorf("adding to gtid_purged: %w", err)
	}
	h.Log.Info("added the heartbeat GTIDs that the source has purged", "gtids", missing.String())
	return nil
}

func heartbeatsIn(row *sql.Row) (executed, purged gtid.Set, err error) {
	var executedText, purgedText string
	if err = row.Scan(&executedText, &purgedText); err == nil {
		executed, err = gtid.Parse(executedText)
	}
	if err == nil {
		purged, err = gtid.Parse(purgedText)
	}
	return executed.BySource(flavor.HeartbeatSource), purged.BySource(flavor.HeartbeatSource), err
}
