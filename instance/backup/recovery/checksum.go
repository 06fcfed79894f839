package recovery

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// UserTables selects the tables that hold user data, with the columns db, name and engine. The selection must
// not change, because backups have stored the checksums of these tables.
const UserTables = "SELECT TABLE_SCHEMA AS db, TABLE_NAME AS name, ENGINE AS engine FROM information_schema.TABLES" +
	" WHERE TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')" +
	" AND TABLE_SCHEMA NOT IN ('mysql', 'sys', 'performance_schema', 'information_schema', 'heartbeat')"

// Checksums are the results of CHECKSUM TABLE by quoted table name. They are stored as JSON.
type Checksums map[string]string

// ReadChecksums reads every InnoDB table of the user, several at a time. A clone has no rows of other engines.
func ReadChecksums(ctx context.Context, s *scratch.Server, progress store.ReportProgress) (Checksums, error) {
	meter := progress.Start(protocol.StepChecking, 0)
	scans, err := planScans(ctx, s)
	if err != nil {
		return nil, err
	}
	scanned, stop := meterScans(ctx, s, scans, meter)
	defer stop()
	sessions, release := s.Readers(ctx)
	defer release()
	queue := make(chan *scan, len(scans))
	for i := range scans {
		queue <- &scans[i]
	}
	close(queue)
	group, reading := errgroup.WithContext(ctx)
	for _, session := range sessions {
		group.Go(func() error {
			for t := range queue {
				if err := session.QueryRowContext(reading, "CHECKSUM TABLE "+t.name).Scan(new(string), &t.checksum); err != nil { // #nosec G202 -- quoted
					return fmt.Errorf("computing the checksum of %s: %w", t.name, err)
				}
				scanned(t.size)
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, s.Explain(ctx, err)
	}
	sums := make(Checksums, len(scans))
	for _, t := range scans {
		sums[t.name] = t.checksum.String
	}
	return sums, nil
}

// compare names the tables that differ from the recorded checksums.
func (c Checksums) compare(recorded Checksums) error {
	const named = 10
	all := maps.Clone(c)
	maps.Copy(all, recorded)
	var different []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		got, restored := c[name]
		switch want, expected := recorded[name]; {
		case !restored:
			different = append(different, name+" (missing)")
		case !expected:
			different = append(different, name+" (unexpected)")
		case got != want:
			different = append(different, name)
		}
	}
	if len(different) == 0 {
		return nil
	}
	return protocol.Failf(protocol.CauseChecksumMismatch,
		"%d of %d tables differ: %s; look for writes with sql_log_bin = OFF and for a replica that differs from the primary",
		len(different), len(all), strings.Join(different[:min(len(different), named)], ", "))
}
