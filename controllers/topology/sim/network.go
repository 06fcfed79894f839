package sim

import "time"

// network is the reachability between endpoints. The endpoints are the instances by number, then the operator, then the
// API server.
type network struct {
	operator, api int
	// cut[a][b] counts the faults that block traffic from a to b.
	cut [MaxInstances + 2][MaxInstances + 2]int8
	// slow is the maximum delay of an endpoint's requests, and tardy that of the responses to it. lossy is the
	// percentage of those responses that are lost. twice is the percentage of its requests to the API server that
	// arrive twice.
	slow, tardy  [MaxInstances + 2]time.Duration
	lossy, twice [MaxInstances + 2]int
	// apiDown is true during an outage of the API server.
	apiDown bool
	// podOnly counts the faults that partition only an instance's Pod network. Its node still reaches the API server,
	// and the kubelet still reaches the Pod.
	podOnly [MaxInstances]int8
}

func (n *network) init() { n.operator, n.api = MaxInstances, MaxInstances+1 }

func (n *network) passes(from, to int) bool {
	return n.cut[from][to] == 0 && (!n.apiDown || from != n.api && to != n.api)
}

// both reports whether traffic passes in both directions, as a connection needs.
func (n *network) both(a, b int) bool { return n.passes(a, b) && n.passes(b, a) }

// kubelet reports whether an instance's node and the API server reach each other.
func (n *network) kubelet(instance int) bool {
	return n.podOnly[instance] > 0 && !n.apiDown || n.both(instance, n.api)
}

// hop returns the latency of one message.
func (w *World) hop() time.Duration { return w.between(200*time.Microsecond, 4*time.Millisecond) }

// back returns the latency of a response to an endpoint.
func (w *World) back(to int) time.Duration {
	late := w.hop()
	if s := w.net.tardy[to]; s > 0 && w.chance(30) {
		late += w.between(0, s)
	}
	return late
}

// repeated is the maximum delay between a request and its duplicate, which an intermediary has resent.
const repeated = 5 * time.Second

// call sends a request, and calls done once: with false if no response arrived in time. serve runs in the server's
// process when the request arrives, even after the caller has timed out or died, and may run twice. It returns false to
// send no response.
func (w *World) call(p *proc, from, to int, server *proc, timeout time.Duration, serve func() bool, done func(bool)) { //nolint:revive // a call has two ends, two processes, a bound and two outcomes
	answered := false
	finish := func(ok bool) {
		if !answered {
			answered = true
			done(ok)
		}
	}
	late := w.hop()
	if s := w.net.slow[from]; s > 0 && w.chance(30) {
		late += w.between(0, s)
	}
	if to == w.net.api && p.unauthorized {
		w.after(p, late, func() { finish(false) })
		return
	}
	w.later(p, timeout, func() { finish(false) })
	if !w.net.passes(from, to) {
		return
	}
	boot := p.boot
	arrive := func(answered bool) {
		if !w.net.passes(from, to) || !serve() || !w.net.passes(to, from) || !answered {
			return
		}
		if l := w.net.lossy[from]; l > 0 && w.chance(l) {
			return
		}
		w.after(nil, w.back(from), func() {
			if p.boot == boot && p.alive {
				w.after(p, 0, func() { finish(true) })
			}
		})
	}
	second := false
	if t := w.net.twice[from]; t > 0 && to == w.net.api && w.chance(t) {
		// The caller gets the response to either copy.
		second = w.chance(50)
		w.after(server, late+w.between(0, repeated), func() { arrive(second) })
	}
	w.after(server, late, func() { arrive(!second) })
}
