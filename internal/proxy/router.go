package proxy

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/proxy/closing"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// shortHold is how long a client waits if no primary is expected soon. It then gets the cause before its own timeout.
const shortHold = time.Second

// router admits sessions to the primary, and knows which are on a server.
type router struct {
	holdTimeout time.Duration
	metrics     *metrics
	current     atomic.Pointer[view]

	mu    sync.Mutex
	seats map[*seat]struct{}
	// streams is how many of the seats a drain does not wait for.
	streams int
}

// view is a route until the next.
type view struct {
	rolestream.Route
	// servedUntil is when there last was a primary.
	servedUntil time.Time
	replaced    chan struct{}
}

// seat is a session's place on a server, from before it dials.
type seat struct {
	server rolestream.RouteServer
	// pod is the first known rolestream.Route.Pod of server. router.mu guards it.
	pod string
	// wake and evict must not block.
	wake  func()
	evict context.CancelCauseFunc
	// overdue is whether the session has been asked to leave.
	overdue atomic.Bool
	stream  bool
}

func newRouter(holdTimeout time.Duration, m *metrics) *router {
	r := &router{holdTimeout: holdTimeout, metrics: m, seats: map[*seat]struct{}{}}
	r.current.Store(&view{Route: rolestream.Route{Cause: "no instance has answered yet"}, servedUntil: time.Now(), replaced: make(chan struct{})})
	return r
}

func (r *router) set(to rolestream.Route) {
	r.mu.Lock()
	defer r.mu.Unlock()
	previous := r.current.Load()
	next := &view{Route: to, servedUntil: previous.servedUntil, replaced: make(chan struct{})}
	if previous.Phase == rolestream.RouteServing {
		next.servedUntil = time.Now()
	}
	r.current.Store(next)
	close(previous.replaced)
	if to.Phase != rolestream.RouteServing && to.Phase != rolestream.RouteDraining {
		r.metrics.available.Set(0)
		return
	}
	r.metrics.available.Set(1)
	for s := range r.seats {
		if s.server != to.Server {
			s.evict(closing.Because(closing.Failover, "%s has replaced %s as the primary", to.Server.Host, s.server.Host))
			continue
		}
		if s.pod = cmp.Or(s.pod, to.Pod); to.Pod != "" && s.pod != to.Pod {
			s.evict(closing.Because(closing.Failover, "the primary %s has restarted in a new Pod", to.Server.Host))
			continue
		}
		s.overdue.Store(to.Phase == rolestream.RouteDraining)
		s.wake()
	}
	r.reportDrained()
}

// take waits for a primary, and seats a session there.
func (r *router) take(ctx context.Context, s *seat) error {
	v := r.tryTake(s)
	if v.Phase == rolestream.RouteServing {
		return nil
	}
	began := time.Now()
	r.metrics.held.Inc()
	defer func() {
		r.metrics.held.Dec()
		r.metrics.holds.Observe(time.Since(began).Seconds())
	}()
	for ; v.Phase != rolestream.RouteServing; v = r.tryTake(s) {
		wait := max(min(shortHold, r.holdTimeout)-time.Since(began), r.holdTimeout-time.Since(v.servedUntil))
		select {
		case <-v.replaced:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(wait):
			return closing.Because(closing.NoPrimary, "%s", cmp.Or(v.Cause, "there is no primary yet; see kubectl cnmsql status"))
		}
	}
	return nil
}

func (r *router) tryTake(s *seat) *view {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.current.Load()
	if v.Phase == rolestream.RouteServing {
		s.server, s.pod, r.seats[s] = v.Server, v.Pod, struct{}{}
	}
	return v
}

// exempt keeps drains from waiting for a session that reads the binary log, and so reaches no boundary.
func (r *router) exempt(s *seat) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !s.stream {
		s.stream = true
		r.streams++
	}
	r.reportDrained()
}

func (r *router) release(s *seat) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if delete(r.seats, s); s.stream {
		r.streams--
	}
	r.reportDrained()
}

func (r *router) reportDrained() {
	if drain := r.drain(); drain != nil && len(r.seats) == r.streams {
		drain.Done()
	}
}

// drain returns the drain in progress, or nil.
func (r *router) drain() rolestream.RouteDrain {
	if v := r.current.Load(); v.Phase == rolestream.RouteDraining {
		return v.Drain
	}
	return nil
}
