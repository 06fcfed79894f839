package upgrade

import (
	"context"
	"sync/atomic"
	"time"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// TableOpener opens every table after a change of series. Set the exported fields before Run.
type TableOpener struct {
	// Wanted reports whether the server runs, and a change of series is at this instance.
	Wanted func() bool
	Open   func(context.Context) (protocol.TableCheck, error)

	latest atomic.Pointer[protocol.TableCheck]
}

// Report is nil before the first attempt.
func (o *TableOpener) Report() *protocol.TableCheck { return o.latest.Load() }

// Run repeats the check until all tables open, so that a repair is noticed.
func (o *TableOpener) Run(ctx context.Context) error {
	const idleFactor, longestPause = 10, time.Minute
	for pause := Interval; clock.Sleep(ctx, pause); {
		start := time.Now()
		o.step(ctx)
		pause = min(Interval+idleFactor*time.Since(start), longestPause)
	}
	return nil
}

func (o *TableOpener) step(ctx context.Context) {
	switch last := o.latest.Load(); {
	case !o.Wanted():
		o.latest.Store(nil)
	case last == nil || last.Count > 0 || last.Error != "":
		check, err := o.Open(ctx)
		if err != nil {
			check = protocol.TableCheck{Error: err.Error()}
		}
		o.latest.Store(&check)
	}
}
