package store

import (
	"errors"
	"sync"
	"syscall"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// The code in transfer*.go has what long copies share: progress reports, retries and the cause of a full volume.

// reportInterval is the least time between two reports of a step.
const reportInterval = 500 * time.Millisecond

// ReportProgress receives progress. It must not block.
type ReportProgress func(protocol.Progress)

// Meter turns byte counts into progress reports. It is safe for concurrent use, and never reports concurrently.
type Meter struct {
	report  ReportProgress
	started time.Time

	mu       sync.Mutex
	now      protocol.Progress
	reported time.Time
	// skipped is the part of now.Bytes that an earlier attempt transferred.
	skipped int64
}

// Start reports the beginning of a step. A total of 0 means unknown.
func (r ReportProgress) Start(step string, total int64) *Meter {
	m := &Meter{report: r, started: time.Now(), now: protocol.Progress{Step: step, TotalBytes: total}}
	r(m.now)
	return m
}

// Add counts further bytes.
func (m *Meter) Add(n int64) { m.Update(func(p *protocol.Progress) { p.Bytes += n }) }

// Skip counts bytes that an earlier attempt transferred. They do not count for the rate.
func (m *Meter) Skip(n int64) {
	m.Update(func(p *protocol.Progress) { p.Bytes, m.skipped = p.Bytes+n, m.skipped+n })
}

// Update changes the counts. Percent and SecondsLeft follow from them, and progress ends a reported outage.
func (m *Meter) Update(change func(*protocol.Progress)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.now)
	finished := m.now.TotalBytes > 0 && m.now.Bytes >= m.now.TotalBytes
	if finished || m.now.Outage != "" || time.Since(m.reported) >= reportInterval {
		m.now.Outage = ""
		m.send()
	}
}

// send reports the present counts. m.mu is held.
func (m *Meter) send() {
	p := m.now
	if p.Bytes > 0 && p.TotalBytes > 0 {
		done := min(float64(p.Bytes)/float64(p.TotalBytes), 1)
		p.Percent = int32(100 * done)
		if p.Bytes > m.skipped {
			p.SecondsLeft = int64(time.Since(m.started).Seconds() * float64(max(p.TotalBytes-p.Bytes, 0)) / float64(p.Bytes-m.skipped))
		}
	} else if p.Percent > 0 { // A dump knows its share, but not its size.
		p.SecondsLeft = int64(time.Since(m.started).Seconds() * float64(max(100-p.Percent, 0)) / float64(p.Percent))
	}
	m.reported = time.Now()
	m.report(p)
}

// VolumeFull gives an error of a full local volume its cause, and names the field that sets the volume's size.
func VolumeFull(err error, field string) error {
	if protocol.CauseOf(err) == protocol.CauseOther && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) {
		return protocol.Failf(protocol.CauseVolumeFull, "%v; raise %s", err, field)
	}
	return err
}
