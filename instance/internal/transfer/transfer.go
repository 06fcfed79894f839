package transfer

import (
	"context"
	"errors"
	"sync"
	"syscall"
	"time"

	"cnmsql.co/operator/instance/protocol"
)

// reportInterval is the least time between two reports of a step.
const reportInterval = 500 * time.Millisecond

// Report receives progress. It must not block.
type Report func(protocol.Progress)

// Meter turns byte counts into progress reports. It is safe for concurrent use, and never reports concurrently.
type Meter struct {
	report  Report
	started time.Time

	mu       sync.Mutex
	now      protocol.Progress
	reported time.Time
}

// Start reports the beginning of a step. A total of 0 means unknown.
func (r Report) Start(step string, total int64) *Meter {
	m := &Meter{report: r, started: time.Now(), now: protocol.Progress{Step: step, TotalBytes: total}}
	r(m.now)
	return m
}

// Add counts further bytes.
func (m *Meter) Add(n int64) { m.Update(func(p *protocol.Progress) { p.Bytes += n }) }

// Update changes the counts. Percent and SecondsLeft follow from them.
func (m *Meter) Update(change func(*protocol.Progress)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.now)
	p := m.now
	finished := p.TotalBytes > 0 && p.Bytes >= p.TotalBytes
	if !finished && time.Since(m.reported) < reportInterval {
		return
	}
	if p.Bytes > 0 && p.TotalBytes > 0 {
		done := min(float64(p.Bytes)/float64(p.TotalBytes), 1)
		p.Percent = int32(100 * done)
		p.SecondsLeft = int64(time.Since(m.started).Seconds() * (1 - done) / done)
	}
	m.reported = time.Now()
	m.report(p)
}

// outage is how long Retry waits for a store to come back.
const outage = 2 * time.Minute

// Retry repeats a request while the store is unreachable, so that a short outage does not cost a whole transfer.
func Retry(ctx context.Context, request func() error) error {
	var waited time.Duration
	for pause := 250 * time.Millisecond; ; pause = min(2*pause, 15*time.Second) {
		err := request()
		if protocol.CauseOf(err) != protocol.CauseStoreUnreachable || waited >= outage || Sleep(ctx, pause) != nil {
			return err
		}
		waited += pause
	}
}

// Sleep waits, or returns why the context ended.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// VolumeFull gives an error of a full local volume its cause, and names the field that sets the volume's size.
func VolumeFull(err error, field string) error {
	if protocol.CauseOf(err) == protocol.CauseOther && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) {
		return protocol.Failf(protocol.CauseVolumeFull, "%v; raise %s", err, field)
	}
	return err
}
