package mysql

import (
	"fmt"
	"strconv"
	"sync"
	"time"

	"cnmsql.co/operator/internal/mysql/flavor"
)

// factBeats measures how long ago the source last sent an event or a heartbeat.
//
// The server's clock gives the exact age, unless it is set back. The age would then be negative, and an unreachable
// source would look alive for as long as the clock was set back. In that case factBeats counts on the monotonic clock, from
// when it first saw the event.
type factBeats struct {
	mu   sync.Mutex
	mark string
	seen time.Time
}

// Age returns milliseconds, or -1 if the source has never sent anything. micros is the age that the server reports.
// mark changes with every event or heartbeat.
func (b *factBeats) Age(micros, mark string, now time.Time) (int64, error) {
	n, err := strconv.ParseInt(micros, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("the age of the last heartbeat: %w", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if mark != b.mark || b.seen.IsZero() {
		b.mark, b.seen = mark, now
	}
	if strconv.FormatInt(n, 10) == flavor.Never {
		return -1, nil
	}
	if n < 0 {
		return now.Sub(b.seen).Milliseconds(), nil
	}
	return n / 1000, nil
}
