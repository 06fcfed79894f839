package archiver

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/server/binlogindex"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// spaceToRotate is the free space that a rotation needs, in bytes. mysqld aborts if it cannot create the next file.
const spaceToRotate = 4 << 20

// rotateLog is the same on both flavors, and takes no GTID.
const rotateLog = "FLUSH LOCAL BINARY LOGS"

// rotate closes the active binary log of a crowded volume, if max_binlog_size is too large to do that in time.
func (p *Purger) rotate(ctx context.Context, files binlogindex.Totals, usage Usage) error {
	if !usage.AtLeast(EarlyPurgeAt) || files.ActiveBytes < 2*mycnf.LogFileSize(usage.Size()) || files.Active() == p.rotating {
		return nil
	}
	if actual, err := VolumeUsage(p.BinlogDir()); err != nil || actual.Available < spaceToRotate {
		return err
	}
	if r, err := p.ReadRetention(ctx); err != nil || files.ActiveBytes >= r.MaxSize {
		return err // The server rotates after the commit that it is writing.
	}
	if err := p.Execute(ctx, rotateLog); err != nil {
		if ctx.Err() != nil {
			p.rotating = files.Active()
		}
		return fmt.Errorf("rotating %s: %w", files.Active(), err)
	}
	return nil
}
