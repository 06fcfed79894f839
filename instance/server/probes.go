package server

import (
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/instance/protocol"
)

// fencedTooLong is when a fenced former holder's container is restarted.
const fencedTooLong = 30 * time.Second

// Present is what the probes and metrics look at: reports without asking the server anew.
type Present interface {
	Report() protocol.Report
}

// Probes answers the kubelet.
type Probes struct {
	Present Present
	// Fenced is for how long the server has been fenced, negative when it is not. It is nil without a lease.
	Fenced func() time.Duration
	// Readiness returns why the instance is not ready, or "" if it is. Each replication mode has its own. If it is
	// nil, Ready is called with Primary and MaxLag.
	Readiness func(protocol.Report) string
	// Primary is the instance that a replica should follow; empty when there is none.
	Primary func() string
	// MaxLag is how far behind a replica may be and be ready; 0 for however far.
	MaxLag func() time.Duration

	started atomic.Bool
}

// Handler serves /livez, /startupz and /readyz.
func (p *Probes) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { say(w, p.Alive()) })
	mux.HandleFunc("GET /startupz", func(w http.ResponseWriter, _ *http.Request) { say(w, p.Started()) })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		say(w, p.ready())
	})
	return mux
}

func (p *Probes) ready() string {
	r := p.Present.Report()
	if p.Readiness != nil {
		return p.Readiness(r)
	}
	return Ready(r, p.Primary(), p.MaxLag(), time.Now())
}

// Alive says why the container is to be restarted; empty when it is not.
func (p *Probes) Alive() string {
	if p.Fenced == nil {
		return ""
	}
	if d := p.Fenced(); d > fencedTooLong {
		return fmt.Sprintf("the primary lease could not be renewed; the server has been self-fenced for %s", d.Round(time.Second))
	}
	return ""
}

// Started says why the server does not count as started; empty once it has accepted connections, while it is kept
// stopped by a fence, and while its data are being made. The kubelet counts a start in seconds, and a container that it restarts in the middle of
// a clone begins the clone from nothing: how long that may take is bounded by provision, which sees whether it
// goes on.
func (p *Probes) Started() string {
	if p.started.Load() {
		return ""
	}
	r := p.Present.Report()
	if r.MySQL != nil || r.Provision.Busy() || r.Server.State == protocol.ServerFenced {
		p.started.Store(true)
		return ""
	}
	return state(r)
}

// state says what the server does instead of running.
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
	} else if r.Server.LastError != "" {
		text += ": " + r.Server.LastError
	}
	return text
}

func say(w http.ResponseWriter, why string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if why == "" {
		_, _ = io.WriteString(w, "ok\n")
		return
	}
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = io.WriteString(w, why+"\n")
}
