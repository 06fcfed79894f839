// Package hub is a manager's end of the role stream. It sends the role to the proxies, and counts those that a drain
// waits for.
//
// Clients are not authenticated, so all that they use is bounded. Publish and Progress never wait for one.
package hub

import (
	"context"
	"crypto/tls"
	"maps"
	"net/netip"
	"reflect"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/proxy/rolestream"
)

// retryWindow exceeds the operator's longest pause between two attempts at a switchover.
const retryWindow = 15 * time.Minute

// Options configure a Hub.
type Options struct {
	TLS *tls.Config
	// Marked is uservars.Marked on this instance's server.
	Marked func(context.Context) (map[string]bool, error)
	// Drained is called when the last proxy of a drain is done or has disconnected.
	Drained func()
	Log     logr.Logger
}

// Hub serves the stream.
type Hub struct {
	o     Options
	asked chan struct{}

	mu      sync.Mutex
	state   rolestream.State
	clients map[*client]struct{}
	// sockets and socketsFrom include handshakes.
	sockets     int
	socketsFrom map[netip.Addr]int
	drain       drain
}

// drain is the current or last drain.
type drain struct {
	id         uint64
	generation int64
	began      time.Time
	waiting    map[*client]struct{}
	// retry is true if an earlier drain timed out and this server stayed the primary. The wait may be why the operator
	// interrupted that switchover, so it must not be repeated in full.
	retry    bool
	timedOut bool
}

func (d drain) precedesRetry(generation int64) bool {
	return d.timedOut && d.generation == generation && time.Since(d.began) < retryWindow
}

// New returns a Hub in the phase Standby.
func New(o Options) *Hub {
	return &Hub{
		o: o, asked: make(chan struct{}, 1), state: rolestream.State{Phase: rolestream.Standby},
		clients: map[*client]struct{}{}, socketsFrom: map[netip.Addr]int{},
	}
}

// Publish sends a state if it has changed, and sets its Drain. A drain waits for the proxies that are connected when the
// phase becomes Draining.
func (h *Hub) Publish(s rolestream.State) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case s.Phase == rolestream.Draining:
		if !h.draining() {
			h.beginDrain(s.Epoch.Generation)
		}
		s.Drain = h.drain.id
	case h.draining():
		p := h.progress()
		h.o.Log.Info("the drain of the proxies has ended", "took", p.Elapsed.Round(time.Millisecond).String(), "unfinished", p.Waiting)
		h.drain.timedOut, h.drain.waiting = p.Waiting > 0 && p.Left() == 0, nil
	}
	if reflect.DeepEqual(s, h.state) {
		return
	}
	h.state = s
	for c := range h.clients {
		signal(c.changed)
	}
}

func (h *Hub) draining() bool { return h.state.Phase == rolestream.Draining }

func (h *Hub) beginDrain(generation int64) {
	h.drain = drain{
		id: h.drain.id + 1, generation: generation, began: time.Now(), waiting: maps.Clone(h.clients),
		retry: h.drain.precedesRetry(generation),
	}
}

// Progress returns the state of the drain. In Standby there is nothing to wait for.
func (h *Hub) Progress() rolestream.Progress {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.progress()
}

func (h *Hub) progress() rolestream.Progress {
	switch h.state.Phase {
	case rolestream.Serving:
		return rolestream.Progress{Waiting: len(h.clients), Short: h.drain.precedesRetry(h.state.Epoch.Generation)}
	case rolestream.Draining:
		return rolestream.Progress{Waiting: len(h.drain.waiting), Elapsed: time.Since(h.drain.began), Short: h.drain.retry}
	default:
		return rolestream.Progress{}
	}
}

func (h *Hub) current() *rolestream.State {
	h.mu.Lock()
	defer h.mu.Unlock()
	return new(h.state)
}

func (h *Hub) join(c *client) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clients[c] = struct{}{}
}

func (h *Hub) leave(c *client) {
	h.mu.Lock()
	delete(h.clients, c)
	id := h.drain.id
	h.mu.Unlock()
	h.done(c, id)
}

// done stops waiting for a client, unless it refers to an earlier drain.
func (h *Hub) done(c *client, id uint64) {
	h.mu.Lock()
	before := len(h.drain.waiting)
	if id == h.drain.id {
		delete(h.drain.waiting, c)
	}
	last := before > 0 && len(h.drain.waiting) == 0
	h.mu.Unlock()
	if last {
		h.o.Drained()
	}
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
