package liveness

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"syscall"
	"time"

	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// probeEvery is the pause between two probes, and how long the server must have written nothing before its sessions
	// are listed.
	probeEvery = 2 * time.Second
	// greetingTimeout is how long a new connection may take to be greeted.
	greetingTimeout = 2 * time.Second
)

// answer is the result of the last probe.
type answer struct {
	// silent is true if the server answered nothing. full is true if it refused a connection with an error, as at
	// max_connections.
	silent, full bool
	committing   []uint64
	// peerWrote is true if this member's disk stalls while another's works.
	peerWrote bool
}

// probe queries the server until ctx is done. It sends nothing to one that answers the manager and writes.
func (w *HangWatcher) probe(ctx context.Context) {
	for clock.Sleep(ctx, probeEvery) {
		a := w.ask(ctx)
		a.peerWrote = w.peerWrote(ctx)
		w.mu.Lock()
		w.answer = a
		w.mu.Unlock()
	}
}

func (w *HangWatcher) ask(ctx context.Context) (a answer) {
	r := w.o.Report()
	if r.Server.State != protocol.ServerRunning || r.Stopping {
		return a
	}
	if r.MySQL == nil {
		a = greet(ctx, w.o.Socket)
	}
	w.mu.Lock()
	quiet := w.o.Clock.Now()-w.wroteAt >= probeEvery
	w.mu.Unlock()
	if a.silent || !quiet || !shouldCommit(&r) {
		return a
	}
	var err error
	if a.committing, err = w.o.Committing(ctx); err != nil {
		w.o.Log.V(1).Info("cannot list the committing sessions", "error", err.Error())
	}
	return a
}

func (w *HangWatcher) peerWrote(ctx context.Context) bool {
	cluster := w.o.Cluster()
	w.mu.Lock()
	h, known := w.hang, w.o.Clock.Now()-w.hungAt
	w.mu.Unlock()
	if !hang.NeedsPeer(h, cluster) {
		return false
	}
	others := slices.DeleteFunc(slices.Clone(cluster.Status.InstanceNames), func(name string) bool { return name == w.o.Instance })
	return hang.PeerWrote(w.o.Peers(ctx, others), known)
}

// shouldCommit reports whether nothing outside the server is known to delay its commits.
func shouldCommit(r *protocol.Report) bool {
	switch m := r.MySQL; {
	case r.NoRoom() != "":
		return false
	case r.Group() != nil && !r.Group().Joined():
		return !m.Unapplied().IsEmpty() // a restart of the group waits for this backlog
	case r.Membership != nil:
		// A client's transaction gets its GTID after the group has agreed on it. A secondary may wait for the others.
		return r.Group().Serves() && m.Group.Primary() == r.Instance && (m.Closed() || !m.Committing.IsEmpty())
	case m == nil:
		return true
	case m.Closed():
		return !m.Unapplied().IsEmpty()
	default:
		return m.SemiSync.Waiting == 0 && m.SemiSync.CanAcknowledge()
	}
}

// errorPacket is the first byte of an error in the MySQL protocol. It follows a header of four bytes.
const errorPacket = 0xff

// greet waits for the server's first packet. It does not log in, because a client's lock can block a login.
func greet(ctx context.Context, socket string) answer {
	conn, err := (&net.Dialer{Timeout: greetingTimeout}).DialContext(ctx, "unix", socket)
	if err != nil {
		return answer{silent: errors.Is(err, syscall.EAGAIN)} // its backlog is full
	}
	defer func() { _ = conn.Close() }()
	var packet [5]byte
	if err = conn.SetReadDeadline(time.Now().Add(greetingTimeout)); err == nil {
		_, err = io.ReadFull(conn, packet[:])
	}
	return answer{silent: errors.Is(err, os.ErrDeadlineExceeded), full: packet[4] == errorPacket}
}
