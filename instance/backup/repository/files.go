package repository

import (
	"context"
	"fmt"
	"iter"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/pack"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// StoredSize is how much a restore downloads.
func StoredSize(base format.Manifest) int64 {
	if base.Base != nil {
		return base.Size + base.Base.Size
	}
	return base.Size
}

// Files reads a plan's base backup from a cursor on.
func Files(r *Repository, base format.Manifest, from pack.Cursor, meter *store.Meter) pack.Backup {
	source := func(d Download) pack.Source {
		return func(ctx context.Context, first int) iter.Seq2[[]byte, error] {
			var skipped int64
			for _, p := range d.Parts[:min(first, len(d.Parts))] {
				skipped += p.Size
			}
			meter.Skip(skipped)
			d.From, d.Meter = first, meter
			return r.Parts(ctx, d)
		}
	}
	b := pack.Backup{From: from, Parts: source(Download{BackupID: base.ID, Parts: base.Parts, Secondary: base.Base != nil})}
	if full := base.Base; full != nil {
		b.Base = source(Download{BackupID: full.ID, Parts: full.Parts})
	}
	return b
}

// CheckSize completes the result of reading all parts of a base backup.
func CheckSize(base format.Manifest, size int64, err error) error {
	// A server would initialize nothing in an empty directory, but a manifest without parts deserves a clear cause.
	if err == nil && (size != base.DataSize || size == 0) {
		err = protocol.Failf(protocol.CauseObjectDamaged, "its files have %d bytes, and its manifest says %d; use another backup", size, base.DataSize)
	}
	switch {
	case err == nil:
		return nil
	case base.Base != nil:
		return fmt.Errorf("reading differential backup %s and its full backup %s: %w", base.ID, base.Base.ID, err)
	}
	return fmt.Errorf("reading backup %s: %w", base.ID, err)
}
