package sim

import (
	"slices"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// SourceKind is what a replica cluster follows. Its value is its name in schedule files.
type SourceKind string

// The kinds of source.
const (
	NoSource SourceKind = ""
	// ExternalServer is a server with replicas of its own, which no operator manages.
	ExternalServer SourceKind = "an external server"
	// PeerCluster is a second Cluster with its own API server and operator. It accepts writes at the start. Each Cluster
	// is the source of the other.
	PeerCluster SourceKind = "a peer Cluster"
)

// peerPrefix precedes the names of the peer Cluster's processes in schedules and stories.
const peerPrefix = "peer/"

// endpoint is a server that the address of a source leads to.
type endpoint interface {
	// id is its index in uuid.
	id() uint8
	// session identifies the server's process. It is 0 if the server does not respond.
	session() int
	// binlog is what it sends to a replica.
	binlog() []entry
	// flags and executedSet are the two parts of one read, which are not atomic.
	flags() protocol.SourceState
	executedSet() gtid.Set
}

// following is the state of a World that has a source.
type following struct {
	// cut counts the faults that partition each instance from the source.
	cut [MaxInstances]int
	// routed is true while the selector of the -rw Service matches the primary.
	routed bool
	// imported is what the instances have received from the source.
	imported content
	// required is what the Cluster must hold whenever it becomes writable.
	required content
	// final is what it held at its last demotion.
	final content
	// leftAhead marks the instances that held more than the primary at a forced promotion.
	leftAhead [MaxInstances]bool
	// disturbed is true once a fault has struck the Cluster itself.
	disturbed bool
}

// addSource creates the source that the configuration asks for.
func (w *World) addSource() {
	switch w.cfg.Source {
	case ExternalServer:
		w.led.init(w)
		w.external = &externalSource{w: w, server: sourceBase, log: slices.Clone(w.led.initial)}
		w.led = ledger{}
		w.after(nil, w.between(100*time.Millisecond, time.Second), w.external.client)
	case PeerCluster:
		w.peer = &World{shared: w.shared, cfg: w.cfg, rules: w.rules, rng: w.rng, sets: w.sets, base: sourceBase, peer: w}
		if w.tell != nil {
			w.peer.tell = func(at time.Duration, who, what string) { w.tell(at, peerPrefix+who, what) }
		}
		w.peer.establish()
	case NoSource:
	}
}

// sourceName is the entry of spec.externalClusters.
const sourceName = "source"

// withSource names the source in a new Cluster. The first Cluster follows it, and the peer does not.
func (w *World) withSource(c *api.Cluster) {
	if w.cfg.Source == NoSource {
		return
	}
	c.Spec.Replication.ServerIDBase = int32(w.base)
	c.Spec.ExternalClusters = []api.ExternalCluster{{Name: sourceName, ConnectionParameters: &api.ConnectionParameters{Host: "source.example", User: "repl"}}}
	c.Spec.Replica = &api.ReplicaConfiguration{Source: sourceName, Enabled: new(w.base == 0)}
	if c.Spec.WantsReplica() {
		c.Status.Replica, c.Status.SemiSync = &api.ReplicaStatus{State: api.ReplicaFollowing, Source: sourceName}, nil
	}
	w.follow.routed = c.Status.RoutesWrites()
}

// updateService changes the selector of the -rw Service after a delay, as another reconciler does.
func (w *World) updateService() {
	w.after(nil, w.between(time.Millisecond, time.Second), func() { w.follow.routed = w.api.cluster.c.Status.RoutesWrites() })
}

// dialSource returns the server that an instance reaches at the source's address, or nil.
func (w *World) dialSource(n int) endpoint {
	var e endpoint
	if w.external != nil {
		e = w.external
	} else if s := w.peer.routedPrimary(); s != nil {
		e = s
	}
	if e == nil || !w.reachesSource(n, e) {
		return nil
	}
	return e
}

// routedPrimary returns the server behind the -rw Service, or nil.
func (w *World) routedPrimary() *server {
	for n, p := range w.api.pods {
		if w.api.rw.selects(p) && p.ready && !p.terminating && w.follow.routed {
			if s := w.pod(n, p.uid).srv; !s.offline {
				return s
			}
		}
	}
	return nil
}

// reachesSource reports whether an instance and a server of the source reach each other.
func (w *World) reachesSource(n int, e endpoint) bool {
	if s, ok := e.(*server); ok && (s.w.follow.cut[s.n] > 0 || s.w.isolated(s.n)) {
		return false
	}
	return w.follow.cut[n] == 0 && !w.isolated(n) && e.session() != 0
}

// isolated reports whether an instance reaches neither the operator nor another instance.
func (w *World) isolated(n int) bool {
	return !w.net.both(n, w.net.operator) && !slices.ContainsFunc(w.inst, func(i *instance) bool { return i.n != n && w.net.both(n, i.n) })
}

// sourceLog returns the binary log of the source's current primary.
func (w *World) sourceLog() []entry {
	if w.external != nil {
		return w.external.log
	}
	return w.peer.inst[w.peer.primaryNow()].srv.log
}

func (s *server) session() int {
	if !s.p.alive || !s.ready || s.p.paused {
		return 0
	}
	return s.p.boot
}

func (s *server) binlog() []entry { return s.log }

func (s *server) flags() protocol.SourceState {
	return protocol.SourceState{
		ServerUUID: s.w.identity(s.id()), ReadOnly: s.readOnly, Managed: true, HandsOver: s.handoverLock,
		Replicating: s.io || len(s.relay) > 0 || s.channel.receiving || len(s.channel.relay) > 0,
	}
}

func (s *server) executedSet() gtid.Set {
	if s.w.cfg.MariaDB {
		return s.w.setOf(s.log)
	}
	return s.w.setOf(s.log[:len(s.log)-s.waiting])
}

// identity is the server_uuid or server_id of an index in uuid.
func (w *World) identity(id uint8) string {
	if w.cfg.MariaDB {
		return strconv.Itoa(int(id) + 1)
	}
	return uuid[id]
}

// setOf returns the unresolved GTIDs of a binary log.
func (w *World) setOf(log []entry) gtid.Set {
	if w.cfg.MariaDB {
		return w.sets.at(positionOf(log))
	}
	return w.sets.of(numbersOf(log))
}

func contentOf(log []entry) content {
	var c content
	for _, e := range log {
		c.add(e.id)
	}
	return c
}
