package supervisor

import (
	"time"

	"cnmsql.co/operator/instance/internal/backup/archiver"
	"cnmsql.co/operator/instance/internal/binlogindex"
	"cnmsql.co/operator/instance/protocol"
)

// Binlogs returns the result of the last check, or nil.
func (p *Purger) Binlogs() *protocol.Binlogs { return p.binlogs.Load() }

// publish records the files that a check has left, and why.
func (p *Purger) publish(files binlogindex.Totals, expiry time.Duration, d archiver.Purged) {
	b := &protocol.Binlogs{
		CheckedAt: time.Now(), Files: files.Len(), Bytes: files.Bytes,
		KeptBy: d.KeptBy, NeededBy: d.NeededBy, ExpireSeconds: int64(expiry.Seconds()),
	}
	if u := p.gauge.unenforced.Load(); u != nil {
		b.RequestedBytes, b.UsedBytes = u.Nominal, u.Used
	}
	p.binlogs.Store(b)
}
