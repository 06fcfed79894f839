package control

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// fencedTooLong is how long a former lease holder may stay self-fenced before its container is restarted.
const fencedTooLong = 30 * time.Second

// Present supplies the cached report to the probes and metrics, without querying the server.
type Present interface {
	Report() protocol.Report
}

// Probes answers the kubelet.
type Probes struct {
	Present Present
	// Fenced returns how long the server has been self-fenced, or a negative value if it is not. It is nil without a
	// lease.
	Fenced func() time.Duration
	// Readiness returns why the instance is not ready, or "" if it is. Each replication mode has its own. If it is
	// nil, Ready is called with Primary and MaxLag.
	Readiness func(protocol.Report) string
	// Primary is the instance that a replica should follow; empty when there is none.
	Primary func() string
	// MaxLag returns the highest lag at which a replica is ready. 0 means no limit.
	MaxLag func() time.Duration

	started, wasReady atomic.Bool
	// readyAt is when the instance was last judged ready.
	readyAt atomic.Pointer[time.Time]
}

// Handler serves /livez, /startupz and /readyz.
func (p *Probes) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { writeProbeResult(w, p.Alive()) })
	mux.HandleFunc("GET /startupz", func(w http.ResponseWriter, _ *http.Request) { writeProbeResult(w, p.Started()) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		writeProbeResult(w, p.ready())
	})
	return mux
}

func (p *Probes) ready() string {
	r := p.Present.Report()
	if r.Server.Busy && r.Lease.Held && p.wasReady.Load() {
		return "" // no other instance could take the clients of a busy primary
	}
	why := p.judge(r)
	if why == "" {
		p.readyAt.Store(new(time.Now()))
	} else if p.holdsReadiness(r) {
		return ""
	}
	p.wasReady.Store(why == "")
	return why
}

// holdsReadiness reports whether an instance stays Ready during a change of primary; see pace.RoutesHold.
func (p *Probes) holdsReadiness(r protocol.Report) bool {
	at := p.readyAt.Load()
	return r.Role.Attempt != "" && at != nil && time.Since(*at) < pace.RoutesHold
}

func (p *Probes) judge(r protocol.Report) string {
	if p.Readiness != nil {
		return p.Readiness(r)
	}
	return Ready(r, p.Primary(), p.MaxLag(), time.Now())
}

// Alive returns why the container must be restarted, or "".
func (p *Probes) Alive() string {
	if p.Fenced == nil {
		return ""
	}
	if d := p.Fenced(); d > fencedTooLong {
		return fmt.Sprintf("the primary lease could not be renewed; the server has been self-fenced for %s", d.Round(time.Second))
	}
	return ""
}

// Started returns why the startup probe fails. It returns "" once the server has accepted connections, while fencing
// keeps it stopped, during provisioning, and while a crashed primary delays its start. The kubelet gives a start a fixed
// time. A container restart would start a clone from scratch, and after a long delay it could interrupt crash recovery.
// Package provision bounds a clone instead, because it can see the progress.
func (p *Probes) Started() string {
	if p.started.Load() {
		return ""
	}
	r := p.Present.Report()
	if r.MySQL != nil || r.Provision.Busy() || r.Server.State == protocol.ServerFenced || r.Server.StartDelay != "" {
		p.started.Store(true)
		return ""
	}
	return state(r)
}

// state describes a server that is not running.
func state(r protocol.Report) string {
	text := "mysqld is " + string(r.Server.State)
	if r.Server.State == protocol.ServerFenced {
		return "mysqld is stopped because the instance is fenced"
	}
	if r.Server.State == protocol.ServerRunning {
		text = "mysqld does not respond"
	}
	if p := r.Provision; p != nil {
		text += ": " + p.Step
		if p.LastError != "" {
			text += ": " + p.LastError
		}
	} else if detail := cmp.Or(r.Server.StartDelay, r.Server.LastError); detail != "" {
		text += ": " + detail
	}
	return text
}

func writeProbeResult(w http.ResponseWriter, why string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if why == "" {
		_, _ = io.WriteString(w, "ok\n")
		return
	}
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = io.WriteString(w, why+"\n")
}
