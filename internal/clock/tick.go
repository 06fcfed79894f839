package clock

import (
	"context"
	"time"
)

// origin is where this process's ticks count from. It differs between Pods, so that they do not all work at once.
var origin = time.Now()

// Tick is Sleep for a loop that polls for as long as the process runs. It ends at a multiple of period, so that such loops
// wake the process together: a wake-up costs more than most of their checks. Prefer a multiple of 250 ms.
//
// It may end after half the period. Use Sleep where the whole time must pass, and while a fault is being timed: n ticks
// can take slightly less than n periods, so a timeout of that length would be noticed one tick late.
func Tick(ctx context.Context, period time.Duration) bool { return Sleep(ctx, UntilTick(period)) }

// UntilTick returns how long Tick would sleep: at least half the period, and at most all of it.
func UntilTick(period time.Duration) time.Duration { return untilTick(time.Since(origin), period) }

func untilTick(elapsed, period time.Duration) time.Duration {
	if period <= 0 || elapsed < 0 { // the clock of package synctest starts in the past
		return period
	}
	return max(period-elapsed%period, period/2)
}
