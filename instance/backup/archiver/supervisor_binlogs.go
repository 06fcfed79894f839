package archiver

import (
	"time"

	"cnmsql.co/operator/instance/server/binlogindex"
	"cnmsql.co/operator/internal/protocol"
)

// Binlogs returns the result of the last check, or nil.
func (p *Purger) Binlogs() *protocol.Binlogs { return p.binlogs.Load() }

// publish records the files that a check has left, and why.
func (p *Purger) publish(files binlogindex.Totals, expiry time.Duration, d Purged) {
	b := &protocol.Binlogs{
		CheckedAt: time.Now(), Files: files.Len(), Bytes: files.Bytes,
		KeptBy: d.KeptBy, NeededBy: d.NeededBy, ExpireSeconds: int64(expiry.Seconds()),
	}
	if u := p.gauge.unenforced.Load(); u != nil {
		b.RequestedBytes, b.UsedBytes = u.Nominal, u.Used
	}
	p.binlogs.Store(b)
}
