package warmup

import (
	"context"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// checkInterval is how soon a scan is killed once it must stop.
	checkInterval = 100 * time.Millisecond
	// maxApplyDelay is how long a received transaction may stay unapplied during a scan, which may be what blocks it.
	maxApplyDelay = 2 * time.Second
)

// Warmer warms up a server once.
type Warmer struct {
	Instance string
	// Cluster and Report return the last known state, without I/O. The Cluster may be nil.
	Cluster func() *api.Cluster
	Report  func() protocol.Report
	// Ask requests Path from another instance, and Load is Server.Load.
	Ask  func(ctx context.Context, instance string) ([]Index, error)
	Load func(ctx context.Context, hot []Index) (done int, err error)

	// held is what the server had received at heldAt. It is renewed once it has been applied.
	held   gtid.Set
	heldAt time.Time
}

// state is what a warm-up may do now.
type state int

const (
	paused state = iota
	allowed
	// needless: the instance is the primary, whose clients warm it up.
	needless
)

// Run returns once the primary's hot indexes are loaded, this instance is the primary, or ctx has ended.
func (w *Warmer) Run(ctx context.Context) error {
	var left []Index
	asked := false
	step := func(ctx context.Context) (err error) {
		if !asked {
			if left, err = w.Ask(ctx, w.Cluster().Status.CurrentPrimary); err != nil {
				return fmt.Errorf("requesting the primary's hot indexes: %w", err)
			}
			asked = true
		}
		done, err := w.Load(ctx, left)
		left = left[done:]
		return err
	}
	for {
		switch w.state() {
		case needless:
			return nil
		case allowed:
			if interrupted, err := w.whileAllowed(ctx, step); !interrupted {
				return err
			}
		case paused:
		}
		if !clock.Tick(ctx, checkInterval) {
			return ctx.Err()
		}
	}
}

// whileAllowed runs step, and cancels it when the state changes.
func (w *Warmer) whileAllowed(ctx context.Context, step func(context.Context) error) (interrupted bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	result := make(chan error, 1)
	go func() { result <- step(ctx) }()
	for w.state() == allowed {
		select {
		case err := <-result:
			return false, err
		case <-time.After(checkInterval):
		}
	}
	cancel()
	return <-result != nil, nil
}

func (w *Warmer) state() state {
	c, r := w.Cluster(), w.Report()
	switch {
	case c == nil:
		return paused
	case c.Status.CurrentPrimary == w.Instance, c.Status.CurrentPrimary == "":
		return needless
	case c.Status.PrimaryTransition != nil, c.Status.PrimaryFailingSince != nil:
		return paused
	case r.Stopping, r.Provision != nil, !r.MySQL.Settled(), w.fallsBehind(r.MySQL):
		return paused
	}
	return allowed
}

// fallsBehind reports whether a transaction has been waiting to be applied for more than maxApplyDelay.
func (w *Warmer) fallsBehind(m *protocol.MySQL) bool {
	if m.Executed.Contains(w.held) {
		w.held, w.heldAt = m.Held(), time.Now()
	}
	return time.Since(w.heldAt) > maxApplyDelay
}
