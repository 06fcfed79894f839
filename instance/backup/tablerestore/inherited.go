package tablerestore

import (
	"context"
	"database/sql"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/internal/protocol"
)

// CleanUpInherited does the work of a clean-up Job for each restore that was running at the target of a recovery. The
// server must have no other clients. The warning is that of the restores that it has completed.
func CleanUpInherited(ctx context.Context, db *sql.DB) (warning string, err error) {
	w, err := dump.OpenWriter(ctx, db)
	if err != nil {
		return "", err
	}
	defer w.Close()
	p := &primary{restorer: &restorer{progress: func(protocol.Progress) {}}, Writer: w}
	tables, err := p.tablesIn(ctx, protocol.RestoreLedger)
	if err != nil || !slices.Contains(tables, "ledger") {
		return "", err
	}
	// The ledger does not name the destinations.
	if p.job.Databases, err = p.Databases(ctx); err != nil {
		return "", err
	}
	rows, err := p.Rows(ctx, "SELECT id, name, result IS NULL FROM "+ledger)
	if err != nil {
		return "", fmt.Errorf("reading %s: %w", ledger, err)
	}
	for _, r := range rows {
		if p.job.ID = r[0]; r[2] == "0" && !slices.Contains(tables, p.published().Name) {
			continue
		}
		note, err := p.cleanUp(ctx)
		if err != nil {
			return warning, fmt.Errorf("cleaning up after Restore %s: %w", r[1], err)
		}
		if note != "" {
			warning = sentences(warning, "Restore "+r[1]+" had published its tables at the target, and was completed.", note)
		}
	}
	return warning, nil
}

// cleanUp returns the warning of a restore that it has completed.
func (p *primary) cleanUp(ctx context.Context) (warning string, err error) {
	if err := p.resetCollation(ctx); err != nil {
		return "", err
	}
	e, err := p.readLedger(ctx)
	switch {
	case err != nil:
		return "", err
	case !e.published:
		return "", p.discard(ctx, e)
	case e.result == nil:
		result, err := p.finish(ctx, e.plan)
		if err != nil {
			return "", err
		}
		warning = result.Warning
	}
	return warning, p.removeStaging(ctx)
}
