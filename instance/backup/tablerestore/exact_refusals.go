package tablerestore

import (
	"context"
	"fmt"
	"strings"

	"cnmsql.co/operator/instance/dump/schema"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// precheckExact refuses an exact restore that the live databases already rule out.
func (p *primary) precheckExact(ctx context.Context) error {
	f, err := p.readFormer(ctx, nil)
	if err != nil {
		return err
	}
	for _, name := range p.job.Destinations() {
		if strings.HasSuffix(f.options[name], "/* READ ONLY = 1 */") {
			return protocol.Failf(protocol.CauseTableLocked, "database %s is read-only; run ALTER DATABASE %[1]s READ ONLY = 0", flavor.Identifier(name))
		}
	}
	// A table that is older than the target is in the recovered data, if that is the Cluster's own. A Job waits for no
	// other archive.
	target, ownArchive := p.job.Source.Target, p.job.ArchiveWait > 0
	if target.Kind != protocol.TargetTime || !ownArchive {
		return nil
	}
	rows, err := p.Rows(ctx, fmt.Sprintf("SELECT TABLE_SCHEMA, TABLE_NAME, IF(ENGINE = 'InnoDB', 'is system-versioned', CONCAT('has the engine ', ENGINE))"+
		" FROM information_schema.TABLES WHERE TABLE_SCHEMA IN %s AND UNIX_TIMESTAMP(CREATE_TIME) < %d"+
		" AND (TABLE_TYPE = 'SYSTEM VERSIONED' OR TABLE_TYPE = 'BASE TABLE' AND ENGINE <> 'InnoDB') ORDER BY 1, 2",
		quotedList(p.job.Destinations()), target.Time.Unix()))
	if err != nil {
		return fmt.Errorf("checking the engines of the tables: %w", err)
	}
	var unsupported []string
	for _, r := range rows {
		if name := (schema.Name{Schema: r[0], Name: r[1]}); f.Tables[name] != nil {
			unsupported = append(unsupported, name.String()+" "+r[2])
		}
	}
	return refuseUnsupported(&p.job, unsupported)
}

// refuseUnsupported returns the failure for tables that a restore would have to leave out, or nil without any.
func refuseUnsupported(job *protocol.RestoreJob, tables []string) error {
	if len(tables) == 0 {
		return nil
	}
	remedy := "set spec.skipUnsupported: true (--skip-unsupported)"
	if job.Exact {
		remedy = "remove exact and " + remedy
	}
	return protocol.Failf(protocol.CauseTableUnsupported, "a Restore cannot copy every table exactly: %s; to restore the others, %s; to get all, %s",
		shortlist.Of(tables), remedy, useRecovery)
}
