package mariabackup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// busyPause is the time between requests to a donor that is sending another copy.
const busyPause = 500 * time.Millisecond

// ErrStalled means that no byte arrived for Joiner.Standstill.
var ErrStalled = errors.New("the clone stalled")

// Joiner fills the empty data directory of a new instance.
type Joiner struct {
	Tools Tools
	Dir   string
	// Fetch requests the copy. It is called again while it returns ErrBusy.
	Fetch func(context.Context) (*Download, error)
	// Progress must not block.
	Progress func(protocol.Provision)
	// Standstill is how long the stream may pause, and PrepareLimit how long its recovery may stall. Default: an hour each.
	Standstill, PrepareLimit time.Duration
}

// Run downloads, extracts and prepares a copy. After an error the content of Dir is unusable.
func (j Joiner) Run(ctx context.Context) error {
	if err := j.download(ctx); err != nil {
		return err
	}
	j.Progress(protocol.Provision{Step: protocol.StepRestarting, Percent: 100})
	var pid atomic.Int64
	ctx, cancel := clock.WithIdleLimit(ctx, cmp.Or(j.PrepareLimit, time.Hour), func() int { return int(pid.Load()) })
	defer cancel()
	_, err := j.Tools.prepare(ctx, j.Dir, func(started int) { pid.Store(int64(started)) })
	return err
}

func (j Joiner) download(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var received meter
	var size atomic.Int64
	received.add(0)
	standstill := cmp.Or(j.Standstill, time.Hour)
	defer every(watchEvery, func() {
		idle, done := received.idle(), percent(received.bytes.Load(), size.Load())
		j.Progress(protocol.Provision{Step: protocol.StepCloning, Percent: done, Stalled: idle >= stallAfter})
		if idle >= standstill {
			cancel(fmt.Errorf("%w at %d percent for %s", ErrStalled, done, standstill))
		}
	})()
	d, err := j.Fetch(ctx)
	for errors.Is(err, ErrBusy) {
		received.add(0) // waiting for a turn is no stall
		if !clock.Sleep(ctx, busyPause) {
			return context.Cause(ctx)
		}
		d, err = j.Fetch(ctx)
	}
	if err == nil {
		defer func() { _ = d.Close() }()
		size.Store(d.Size)
		err = j.Tools.Extract(ctx, io.TeeReader(d, &received), j.Dir)
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return nil
}

// percent stays below 100, because size is an estimate.
func percent(received, size int64) int32 {
	if size == 0 {
		return 0
	}
	return int32(min(99, 100*received/size)) // #nosec G115 -- 0 to 99
}
