package liveness

import "time"

const (
	// afterConnect is how long commits wait before a request, if a replica has just connected.
	afterConnect = time.Second
	// otherwise applies without a new connection, when the replica is probably slow or unreachable. An early request
	// could reach it through a half-open connection, and so become the second unacknowledged commit group.
	otherwise = 30 * time.Second
	// connectSlack is how long before a wait a connection may have caused it. A commit is sent before it starts to wait.
	connectSlack = 5 * time.Second
)

// sample is one reading of the server's counters.
type sample struct {
	// waiting counts the sessions that wait for an acknowledgement, and replicas the connected semi-sync replicas.
	waiting, replicas uint64
	// done counts the acknowledged commits, and connects the connections of replicas, since the server started.
	done, connects uint64
}

func (s sample) acknowledgeable() bool { return s.waiting > 0 && s.replicas > 0 }

// watch decides from successive samples. The zero value has seen none.
type watch struct {
	last                   sample
	stalledAt, connectedAt time.Time
}

// due records a sample and reports whether to request an acknowledgement now.
func (w *watch) due(s sample, now time.Time) bool {
	connected := s.connects != w.last.connects
	if connected {
		w.connectedAt = now
	}
	if connected || !s.acknowledgeable() || !w.last.acknowledgeable() || s.done != w.last.done {
		w.stalledAt = now
	}
	w.last = s
	if w.connectedAt.After(w.stalledAt.Add(-connectSlack)) {
		return now.Sub(w.stalledAt) >= afterConnect
	}
	return w.overdue(now)
}

// overdue reports whether commits have waited so long that a request is written without further evidence.
func (w *watch) overdue(now time.Time) bool { return now.Sub(w.stalledAt) >= otherwise }
