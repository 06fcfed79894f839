package supervisor

import (
	"time"

	"cnmsql.co/operator/instance/internal/backup/archiver"
	"cnmsql.co/operator/instance/protocol"
)

// Binlogs returns the result of the last check, or nil.
func (p *Purger) Binlogs() *protocol.Binlogs { return p.binlogs.Load() }

// publish records the files that a check has left, and why.
func (p *Purger) publish(files []archiver.File, expiry time.Duration, d archiver.Purged) {
	b := &protocol.Binlogs{
		CheckedAt: time.Now(), Files: len(files), KeptBy: d.KeptBy, NeededBy: d.NeededBy, ExpireSeconds: int64(expiry.Seconds()),
	}
	for _, f := range files {
		b.Bytes += f.Size
	}
	if u := p.gauge.unenforced.Load(); u != nil {
		b.RequestedBytes, b.UsedBytes = u.Nominal, u.Used
	}
	p.binlogs.Store(b)
}
