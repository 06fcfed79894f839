package proxies

import (
	"context"
	"crypto/tls"
	"net/netip"
	"reflect"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/proxy/rolestream"
)

// The code in hub*.go is a manager's end of the role stream. It sends the role to the proxies, and counts those that a drain
// waits for.
//
// Clients are not authenticated, so all that they use is bounded. Publish and Progress never wait for one.

// retryWindow exceeds the operator's longest pause between two attempts at a switchover.
const retryWindow = 15 * time.Minute

// maxOverruns is how many attempts at one switchover may extend their drain beyond rolestream.DrainTime. The operator
// counts a drain towards its limit for a slow switchover, so it could otherwise interrupt every attempt.
const maxOverruns = 3

// HubOptions configure a Hub.
type HubOptions struct {
	TLS *tls.Config
	// Marked is uservars.Marked on this instance's server.
	Marked func(context.Context) (map[string]bool, error)
	// Drained is called when the last proxy of a drain is done or has disconnected, or one no longer extends the drain.
	Drained func()
	Log     logr.Logger
}

// Hub serves the stream.
type Hub struct {
	o     HubOptions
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
	// waiting has the Progress.Extended of each proxy that is not done.
	waiting map[*client]time.Duration
	// retry is true if an earlier drain timed out and this server stayed the primary. The wait may be why the operator
	// interrupted that switchover, so it must not be repeated in full.
	retry    bool
	timedOut bool
	// overran is whether sessions still moved after rolestream.DrainTime. overruns counts the earlier such attempts.
	overran  bool
	overruns int
}

func (d drain) sameSwitchover(generation int64) bool {
	return d.generation == generation && time.Since(d.began) < retryWindow
}

func (d drain) precedesRetry(generation int64) bool {
	return d.timedOut && d.sameSwitchover(generation)
}

// NewHub returns a Hub in the phase Standby.
func NewHub(o HubOptions) *Hub {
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
	overruns := h.drain.overruns
	if !h.drain.sameSwitchover(generation) {
		overruns = 0
	} else if h.drain.overran {
		overruns++
	}
	h.drain = drain{
		id: h.drain.id + 1, generation: generation, began: time.Now(), waiting: map[*client]time.Duration{},
		retry: h.drain.precedesRetry(generation), overruns: overruns,
	}
	for c := range h.clients {
		h.drain.waiting[c] = 0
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
		p := rolestream.Progress{Waiting: len(h.drain.waiting), Elapsed: time.Since(h.drain.began), Short: h.drain.retry}
		for _, until := range h.drain.waiting {
			p.Extended = max(p.Extended, until)
		}
		return p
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
	h.report(c, rolestream.Request{Done: id})
}

// report notes a client's progress, unless it refers to an earlier drain.
func (h *Hub) report(c *client, r rolestream.Request) {
	h.mu.Lock()
	shortened := false
	switch until, awaited := h.drain.waiting[c]; {
	case !awaited:
	case r.Done == h.drain.id:
		delete(h.drain.waiting, c)
		shortened = until > 0 || len(h.drain.waiting) == 0
	case r.Settled == h.drain.id:
		h.drain.waiting[c], shortened = 0, until > 0
	case r.Moving == h.drain.id && h.drain.overruns < maxOverruns:
		elapsed := time.Since(h.drain.began)
		h.drain.waiting[c], h.drain.overran = elapsed+rolestream.DrainTime, elapsed > rolestream.DrainTime
	}
	h.mu.Unlock()
	if shortened {
		h.o.Drained()
	}
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
