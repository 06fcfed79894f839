package diskfull

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/clock"
)

const (
	// checkEvery becomes closeCheckEvery once fewer than closeWithin reserves would fit on a volume.
	checkEvery      = time.Second
	closeCheckEvery = 50 * time.Millisecond
	closeWithin     = 16
	// failWithin is how long a running statement gets to fail on an exhausted volume, so that it does not use the reserve.
	failWithin = 3 * time.Second
	// replicaDelay is how much longer a replica is reported as full. A DROP frees space on all instances at once, and a
	// replica that reported it first would replace the primary.
	replicaDelay = 10 * time.Second
)

// Server is the state of mysqld.
type Server int

// The states. Stopped includes starting, and provisioning.
const (
	Stopped Server = iota
	ReadOnly
	Writable
	// Unknown means that it runs but does not answer.
	Unknown
)

// Volume is a file system that the server writes to.
type Volume struct {
	Root string
	// Requested returns the size in the spec, or 0 if that is unknown.
	Requested func() uint64

	reported, exhausted   atomic.Bool
	full                  bool
	exhaustedFor, freeFor clock.Since
	space                 space
}

// Guard manages the reserves of an instance's volumes, and blocks writes while one is full.
type Guard struct {
	Volumes []*Volume
	Server  func() Server
	Lock    *Lock
	Log     logr.Logger

	// readOnly is the last known state of the running server.
	readOnly bool
}

// Full reports whether the volume with this root has no space left for clients.
func (g *Guard) Full(root string) bool {
	return slices.ContainsFunc(g.Volumes, func(v *Volume) bool { return v.Root == root && v.reported.Load() })
}

// Exhausted reports whether a volume has no space left at all.
func (g *Guard) Exhausted() bool {
	return slices.ContainsFunc(g.Volumes, func(v *Volume) bool { return v.exhausted.Load() })
}

// BeforeStart frees what the released reserves have kept. A start creates a binary log, and hangs without space for it.
// The server may start without that space, so errors are left to Run.
func (g *Guard) BeforeStart() {
	for _, v := range g.Volumes {
		lend(v.Root)
	}
}

// AfterStart takes back what the start has left. Call it before replication resumes, which would use that up.
func (g *Guard) AfterStart() {
	for _, v := range g.Volumes {
		reclaim(v.Root)
	}
}

// Run guards the volumes until ctx ends.
func (g *Guard) Run(ctx context.Context) error {
	// Not waited for: a volume that hangs must not keep the manager from exiting.
	go func() {
		defer g.Lock.end()
		for failing := false; ctx.Err() == nil; clock.Tick(ctx, g.pause()) {
			err := g.round(ctx)
			if err != nil && !failing {
				g.Log.Error(err, "managing the reserve of disk space")
			}
			failing = err != nil
		}
	}()
	return nil
}

func (g *Guard) pause() time.Duration {
	if slices.ContainsFunc(g.Volumes, func(v *Volume) bool { return v.space.free() < closeWithin*v.space.reserve }) {
		return closeCheckEvery
	}
	return checkEvery
}

func (g *Guard) round(ctx context.Context) (err error) {
	server, full := g.Server(), false
	if server != Unknown {
		g.readOnly = server != Writable
	}
	for _, v := range g.Volumes {
		err = errors.Join(err, g.check(v, server, clock.Boot{}.Now()))
		full = full || v.full
	}
	if full && !g.readOnly {
		g.Lock.begin(ctx, g.Log)
	} else {
		g.Lock.end()
	}
	return err
}

func (g *Guard) check(v *Volume, server Server, now time.Duration) error {
	s, err := measure(v.Root, v.Requested())
	if err != nil {
		return err
	}
	full := s.full(v.full)
	if v.full != full {
		g.Log.Info("the state of a volume changed", "volume", v.Root, "full", full, "availableBytes", s.available)
	}
	v.space, v.full = s, full
	delayed := v.freeFor.Track(!full, now) < replicaDelay && server == ReadOnly && v.reported.Load()
	v.reported.Store(full || delayed)
	v.exhausted.Store(s.available < exhaustedBelow)
	stuck := v.exhaustedFor.Track(v.exhausted.Load() && g.Lock.requested.Load(), now) >= failWithin
	// A replica uses its reserve at once, to reach the statement that frees space. A start creates temporary files.
	needed := full && (server == ReadOnly || g.Lock.held.Load() || stuck) || server == Stopped && s.available < s.reserve
	switch {
	case needed && !s.released():
		return release(v.Root, s, purgeSpace)
	case !full && server != Stopped && s.restorable():
		return allocate(v.Root, max(s.reserve, s.held+s.owed))
	}
	return nil
}
