package snapshot

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/protocol"
)

// Why a pause ends.
var (
	errReleased   = errors.New("the operator has ended the pause")
	errNotCut     = errors.New("the snapshot was not cut")
	errSuperseded = errors.New("another snapshot was requested")
	errNeeded     = errors.New("the instance had to change its role or its replication")
	errChanged    = errors.New("the Cluster's spec or primary, or the instance's state, has changed")
)

// PauserOptions configure a Pauser.
type PauserOptions struct {
	Server *mysql.Server
	Volume Volume
	// SharedVolume is set if the binary logs are on Volume.
	SharedVolume bool
	// Cluster and Report return the latest state. They must not block.
	Cluster func() *api.Cluster
	Report  func() protocol.Report
	// AwaitStep waits for the running step of the role loop.
	AwaitStep func(context.Context) error
	// Changed is called after a pause.
	Changed func()
	Log     logr.Logger
	// Limit replaces the longest time of a pause, unless it is 0.
	Limit time.Duration
}

// Pauser runs one pause at a time.
type Pauser struct {
	o PauserOptions
	// requests serializes Handle.
	requests sync.Mutex

	mu   sync.Mutex
	last *run
}

// NewPauser returns a Pauser.
func NewPauser(o PauserOptions) *Pauser { return &Pauser{o: o} }

// run is one pause. begun is closed once the volume is marked, and done once transactions commit again.
type run struct {
	name        string
	end         context.CancelCauseFunc
	begun, done chan struct{}
	// outcome is set when done is closed.
	outcome protocol.PauseState
}

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// Handle begins or ends a pause, and returns when that is done. The pause outlives ctx.
func (p *Pauser) Handle(ctx context.Context, q protocol.PauseRequest) protocol.PauseState {
	p.requests.Lock()
	defer p.requests.Unlock()
	r := p.current()
	known := r != nil && r.name == q.Snapshot
	switch {
	case q.End && !known:
		return protocol.PauseState{Interrupted: "the instance manager has restarted"}
	case q.End:
		r.stop(errReleased)
	case !known || closed(r.done):
		r.stop(errSuperseded)
		r = p.start(context.WithoutCancel(ctx), q.Snapshot)
	}
	select {
	case <-r.begun:
	case <-r.done:
	}
	if closed(r.done) {
		return r.outcome
	}
	return protocol.PauseState{}
}

// Interrupt ends a pause, and returns once transactions can commit again.
func (p *Pauser) Interrupt() { p.current().stop(errNeeded) }

// Active reports whether a pause is in progress.
func (p *Pauser) Active() bool {
	r := p.current()
	return r != nil && !closed(r.done)
}

func (p *Pauser) current() *run {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last
}

func (r *run) stop(why error) {
	if r != nil {
		r.end(why)
		<-r.done
	}
}

func (p *Pauser) start(ctx context.Context, name string) *run {
	r := &run{name: name, begun: make(chan struct{}), done: make(chan struct{})}
	ctx, r.end = context.WithCancelCause(ctx)
	p.mu.Lock()
	p.last = r
	p.mu.Unlock()
	go func() {
		defer close(r.done)
		defer r.end(nil)
		h := &hold{PauserOptions: p.o, name: name, end: r.end}
		at, err := h.run(ctx, r.begun)
		if r.outcome.ConsistentAt = at; err != nil {
			r.outcome = protocol.PauseState{Interrupted: err.Error(), TimedOut: closed(r.begun) && errors.Is(err, errNotCut)}
			p.o.Log.Info("the pause for a volume snapshot was interrupted", "snapshot", name, "reason", err.Error())
		}
		p.o.Changed()
	}()
	return r
}

func tooLong(limit time.Duration) error {
	return fmt.Errorf("%w within %s", errNotCut, limit)
}
