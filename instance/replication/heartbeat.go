package replication

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// This file writes the heartbeat on the primary and measures replication lag on replicas.

// HeartbeatServer reads and writes the heartbeat table; see mysql.Server.
type HeartbeatServer interface {
	Stamp(ctx context.Context, generation int64) error
	FillStamps(ctx context.Context) (int, error)
	Stamps(ctx context.Context) ([]mysql.Stamp, error)
}

// HeartbeatOptions configure a Heartbeat.
type HeartbeatOptions struct {
	Server HeartbeatServer
	// Cluster returns the last seen Cluster with its defaults, or nil.
	Cluster func() *api.Cluster
	// Report returns the current report.
	Report func() protocol.Report
	Clock  clock.Clock
	Log    logr.Logger
}

// Heartbeat writes heartbeats while this instance is the writable primary. Otherwise it measures replication lag as the
// age of the newest applied heartbeat.
type Heartbeat struct {
	o    HeartbeatOptions
	wake clock.Signal
	// running tracks the heartbeat write and the gap filling. Both may block on semi-sync acknowledgements.
	running sync.WaitGroup

	mu      sync.Mutex
	state   protocol.Heartbeat
	enabled bool
	readAt  time.Duration // of the lag in the state
	since   time.Duration // since when a write is due or running; 0 for none
	writing bool
	begun   time.Duration // of the last write or read
	written int64         // the generation of the last write; 0 after a read
	filled  int64         // the generation whose primary has filled the gaps before it
	filling bool
}

// NewHeartbeat returns a Heartbeat that is not running yet.
func NewHeartbeat(o HeartbeatOptions) *Heartbeat { return &Heartbeat{o: o, wake: clock.NewSignal()} }

// Wake makes the Heartbeat check for a role change now.
func (h *Heartbeat) Wake() { h.wake.Set() }

// State returns the lag or the state of the last write, or nil while the heartbeat is disabled.
func (h *Heartbeat) State() *protocol.Heartbeat {
	now := h.o.Clock.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.enabled {
		return nil
	}
	out := h.state
	if out.LagMillis != nil {
		// The lag grows until the next read.
		out.LagMillis = new(*out.LagMillis + (now - h.readAt).Milliseconds())
	}
	if h.since != 0 {
		out.WaitingMillis = (now - h.since).Milliseconds()
	}
	return &out
}

// Run writes or reads heartbeats until ctx is done.
func (h *Heartbeat) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		h.wake.Wait(ctx, h.beat(ctx))
	}
	h.running.Wait()
	return nil
}

// readAtLeast is the longest interval between two reads on a replica.
const readAtLeast = 5 * time.Second

// beat does what is due and returns when to check again. A new primary writes its first heartbeat immediately, because
// its replicas measure lag by the former primary's heartbeats until then.
func (h *Heartbeat) beat(ctx context.Context) time.Duration {
	c := h.o.Cluster()
	if c == nil || !c.HeartbeatEnabled() {
		h.set(func() { h.enabled, h.state = false, protocol.Heartbeat{} })
		return api.DefaultHeartbeatInterval
	}
	r := h.o.Report()
	generation := int64(0)
	if report.WritablePrimary(r) {
		generation = r.Role.Generation
	}
	now := h.o.Clock.Now()
	h.mu.Lock()
	h.enabled = true
	if c.Status.ReadOnly() {
		// The source's heartbeats can leave new gaps, and the Cluster can be promoted in the same generation.
		h.filled = 0
	}
	if r.MySQL == nil {
		h.state = protocol.Heartbeat{}
	}
	every := c.HeartbeatInterval()
	if generation == 0 {
		// Reading at the same long interval as the writes would show the same age every time.
		every = min(every, readAtLeast)
	}
	left := every - (now - h.begun)
	due := left <= 0 || h.begun == 0 || generation != h.written
	if due {
		h.begun, h.written = now, generation
	}
	h.mu.Unlock()
	switch {
	case !due:
		return left
	case generation != 0:
		h.write(ctx, generation)
	case r.MySQL != nil:
		h.read(ctx, &c.Status)
	}
	return every
}

func (h *Heartbeat) set(change func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	change()
}

// write starts a heartbeat write, unless the previous one is still running.
func (h *Heartbeat) write(ctx context.Context, generation int64) {
	h.mu.Lock()
	busy := h.writing
	if h.since == 0 {
		h.since = h.o.Clock.Now()
	}
	h.writing = true
	h.state.LagMillis = nil
	h.mu.Unlock()
	if busy {
		return
	}
	h.running.Go(func() {
		err := h.o.Server.Stamp(ctx, generation)
		if err == nil {
			h.fill(ctx, generation)
		} else if ctx.Err() != nil || errors.Is(err, mysql.ErrReadOnly) || !report.WritablePrimary(h.o.Report()) {
			// The manager is exiting, or the instance is stepping down.
			err = nil
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		h.writing = false
		h.state.Unacknowledged = errors.Is(err, mysql.ErrUnacknowledged)
		if h.state.Unacknowledged {
			return // the write keeps waiting in the manager, not in mysqld
		}
		h.since = 0
		text := ""
		if err != nil {
			text = err.Error()
			if h.state.StampError == "" {
				h.o.Log.Error(err, "cannot write the heartbeat")
			}
		}
		h.state.StampError = text
	})
}

// fill starts to fill the gaps that earlier primaries left in the heartbeat GTIDs, once per generation.
func (h *Heartbeat) fill(ctx context.Context, generation int64) {
	h.mu.Lock()
	due := h.filled != generation && !h.filling
	h.filling = h.filling || due
	h.mu.Unlock()
	if !due {
		return
	}
	h.running.Go(func() {
		n, err := h.o.Server.FillStamps(ctx)
		h.set(func() { h.filling = false })
		switch {
		case err == nil:
			h.set(func() { h.filled = generation })
			if n > 0 {
				h.o.Log.V(1).Info("filled the gaps in the heartbeat GTIDs", "numbers", n)
			}
		case ctx.Err() == nil:
			h.o.Log.V(1).Info("cannot fill the gaps in the heartbeat GTIDs; will retry", "reason", err.Error())
		}
	})
}

// read measures the age of the newest applied heartbeat of the latest primary. Until a new primary's first heartbeat
// arrives, that is the former primary's.
func (h *Heartbeat) read(ctx context.Context, status *api.ClusterStatus) {
	at := h.o.Clock.Now()
	all, err := h.o.Server.Stamps(ctx)
	if err != nil && ctx.Err() == nil {
		h.o.Log.V(1).Info("cannot read the heartbeat", "error", err.Error())
	}
	all = ownStamps(all, status)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.readAt, h.state = at, protocol.Heartbeat{}
	if !h.writing {
		h.since = 0
	}
	if len(all) > 0 {
		latest := slices.MaxFunc(all, func(a, b mysql.Stamp) int {
			return cmp.Or(cmp.Compare(a.Generation, b.Generation), a.At.Compare(b.At))
		})
		h.state.LagMillis = new(max(time.Since(latest.At).Milliseconds(), 0))
	}
}

// ownStamps returns the heartbeats that this Cluster's primaries have written. Generations restart after the status is
// lost, so higher ones are ignored. A promoted Cluster also has its source's rows, which are older than the promotion.
// If only those exist, the newest one is returned: this server lacks everything since.
func ownStamps(all []mysql.Stamp, status *api.ClusterStatus) []mysql.Stamp {
	var promoted time.Time
	if r := status.Replica; r != nil && r.Since != nil {
		promoted = r.Since.Time
	}
	own := slices.DeleteFunc(slices.Clone(all), func(s mysql.Stamp) bool {
		return s.Generation > status.CurrentPrimaryGeneration || s.At.Before(promoted)
	})
	if len(own) > 0 || len(all) == 0 || promoted.IsZero() {
		return own
	}
	return []mysql.Stamp{slices.MaxFunc(all, func(a, b mysql.Stamp) int { return a.At.Compare(b.At) })}
}
