package liveness

import (
	"context"
	"time"

	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

const (
	// firstReconnect is how long acknowledgements are missing before the replicas are reconnected. It doubles up to
	// lastReconnect while that does not help.
	firstReconnect = 10 * time.Second
	lastReconnect  = 5 * time.Minute
	// compareEvery is the time between two queries to the peers while acknowledgements are missing.
	compareEvery = 2 * time.Second
)

// Reconnector closes the replicas' connections when the primary no longer reads their acknowledgements. After a read
// error, mysqld goes on sending on a connection but ignores what comes back.
//
// The new connection skips what a replica already has, so only the acknowledgement of a later commit ends the wait. Two
// waiting commit groups keep any later one from being sent. The Reconnector then calls AckRequesterOptions.Release.
type Reconnector struct {
	o AckRequesterOptions
	// read and disconnect are the server's.
	read       func(context.Context) (*protocol.MySQL, error)
	disconnect func(context.Context) error

	// stalled is the semi-sync state when acknowledgements were first missing, at since.
	stalled protocol.SemiSync
	since   time.Time
	// after is how long the present stall may last, and actedAt when the last one was acted on.
	after   time.Duration
	actedAt time.Time
	// reconnected is the number of finished commits at the last reconnect; nil for none.
	reconnected *uint64
	// confirmed reports whether the previous check found that the replicas have everything.
	confirmed bool
}

// NewReconnector returns a Reconnector that is not running yet. It does not use AckRequesterOptions.Kill.
func NewReconnector(o AckRequesterOptions) *Reconnector {
	return &Reconnector{
		o: o, read: o.Server.Read, after: firstReconnect,
		disconnect: func(ctx context.Context) error { return mysql.DisconnectReplicas(ctx, o.Server) },
	}
}

// Run works until ctx is done. It sends no query while acknowledgements arrive.
func (r *Reconnector) Run(ctx context.Context) error {
	for ; ctx.Err() == nil; clock.Sleep(ctx, compareEvery) {
		if !r.overdue(r.o.Report(), time.Now()) {
			r.confirmed = false
			continue
		}
		// At the first check, the acknowledgement may still be on its way.
		again := r.confirmed
		if r.confirmed = r.replicasHaveAll(ctx); r.confirmed && again {
			r.act(ctx)
		}
	}
	return nil
}

// overdue records the primary's state, and reports whether acknowledgements have been missing for too long.
func (r *Reconnector) overdue(own protocol.Report, now time.Time) bool {
	if !settledPrimary(own) {
		r.since = time.Time{}
		return false
	}
	s := own.MySQL.SemiSync
	if s.SourceActive && s.Done != r.stalled.Done && now.Sub(r.actedAt) >= time.Minute {
		r.after = firstReconnect
	}
	if r.since.IsZero() || !stillMissing(r.stalled, s) {
		r.stalled, r.since = s, now
	}
	// After a timeout, only a later commit shows that the acknowledgements still do not arrive.
	return stillMissing(r.stalled, s) && now.Sub(r.since) >= r.after && (s.SourceActive || s.Done != r.stalled.Done)
}

// replicasHaveAll reports whether the missing acknowledgements cannot be explained by slow or absent replicas.
func (r *Reconnector) replicasHaveAll(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, pace.ReadTimeout)
	defer cancel()
	m, err := r.read(ctx)
	if err != nil {
		r.o.Log.V(1).Info("cannot check the missing acknowledgements", "error", err.Error())
		return false
	}
	peers := r.o.Peers(ctx)
	own := r.o.Report()
	own.MySQL = m
	return stillMissing(r.stalled, m.SemiSync) && unread(own, peers)
}

// act reconnects the replicas, or releases the commits that still wait after that.
func (r *Reconnector) act(ctx context.Context) {
	releases := r.o.Release != nil && r.stalled.SourceActive
	stranded := releases && r.reconnected != nil && *r.reconnected == r.stalled.Done
	if stranded {
		r.o.Log.Info("the replicas cannot acknowledge commits that they had before they reconnected; releasing them")
		r.o.Release()
		r.reconnected = nil
	} else {
		r.o.Log.Info("semi-sync acknowledgements are missing although the replicas have all transactions; closing their connections so that they reconnect")
		if err := r.disconnect(ctx); err != nil && ctx.Err() == nil {
			r.o.Log.Error(err, "cannot reconnect the replicas")
		}
		r.reconnected = new(r.stalled.Done)
	}
	if stranded || !releases {
		r.after = min(2*r.after, lastReconnect)
	}
	r.since, r.actedAt, r.confirmed = time.Time{}, time.Now(), false
}

// settledPrimary reports whether the instance is a writable primary that knows of no failover or switchover.
func settledPrimary(r protocol.Report) bool {
	return report.WritablePrimary(r) && !r.Stopping && !inTransition(r)
}

func inTransition(r protocol.Report) bool { return r.Role.Attempt != "" }

// stillMissing reports whether enough replicas were connected at both readings, and either the same commits wait or the
// server commits without waiting because of the timeout.
func stillMissing(before, now protocol.SemiSync) bool {
	missing := func(s protocol.SemiSync) bool {
		return s.SourceEnabled && s.Clients >= max(s.WaitFor, 1) && (s.Waiting > 0 || !s.SourceActive)
	}
	return missing(before) && missing(now) && before.SourceActive == now.SourceActive && (!now.SourceActive || before.Done == now.Done)
}

// unread reports whether enough healthy replicas have everything that a settled primary has sent. MySQL does not list a
// waiting commit as executed, so there it is the idle receiver that shows it. own must be read before peers.
func unread(own protocol.Report, peers []protocol.Report) bool {
	ackers := 0
	for _, peer := range peers {
		m := peer.MySQL
		switch {
		case peer.ClusterUID != own.ClusterUID:
		case inTransition(peer) || peer.Role.Generation > own.Role.Generation:
			return false
		case m == nil || m.Replication == nil || m.Replication.Queueing || peer.Stopping || peer.NoRoom() != "":
		case acknowledges(m, own.MySQL) && m.Held().Contains(own.MySQL.Executed):
			ackers++
		}
	}
	return settledPrimary(own) && ackers >= max(own.MySQL.SemiSync.WaitFor, 1)
}

// acknowledges reports whether a replica is connected to a primary with semi-sync.
func acknowledges(replica, primary *protocol.MySQL) bool {
	r := replica.Replication
	return r != nil && r.Connected && r.SourceUUID == primary.ServerUUID && replica.SemiSync.ReplicaActive
}
