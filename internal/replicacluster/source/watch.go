package source

import (
	"context"
	"database/sql"
	"fmt"

	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// ReplacesLock returns the user-level lock that the primary of a Cluster holds after a forced promotion. name is its
// spec.replica.source.
func ReplacesLock(name string) string { return protocol.SuccessorLock(name) + ".forced" }

// Watch reads the source of a Cluster that accepts writes. The zero value is ready for use. It is not safe for concurrent
// use.
type Watch struct {
	server string
	tail   *logTail
	// searched is true if tail began at the start of a file, where no commit can have been in progress.
	searched bool
}

// Sighting is the result of Watch.Read.
type Sighting struct {
	protocol.SourceState
	// Replaces is true if the source is a Cluster that was promoted by force while it followed the reader. Shared is what
	// it has of the reader's transactions.
	Replaces bool
	Shared   gtid.Set
	// Change describes the first change that the reader lacks, or is empty. It is not set for a Cluster.
	Change string
}

// Read reads the source once. history is called after the source's GTIDs are read, so that it includes what the source has
// replicated from the Cluster.
func (w *Watch) Read(ctx context.Context, db *sql.DB, r Reader, history func(context.Context) (History, error)) (seen Sighting, err error) {
	s, err := connect(ctx, db)
	if err != nil {
		return seen, err
	}
	defer s.close()
	end, _ := s.tailAtEnd(ctx) // only saves a search
	if seen.SourceState, _, err = s.read(ctx, r.Dialect, r.Self); err != nil {
		return seen, err
	}
	logged := seen.Executed.String()
	if s.dialect.IsMariaDB() {
		if err := s.conn.QueryRowContext(ctx, "SELECT @@global.gtid_binlog_state").Scan(&logged); err != nil {
			return seen, fmt.Errorf("reading the binary log state: %w", err)
		}
	}
	h, err := history(ctx)
	if err != nil {
		return seen, err
	}
	own, others, err := s.byAuthor(logged, h)
	switch {
	case err != nil:
	case seen.Managed:
		seen.Shared = own
		err = s.conn.QueryRowContext(ctx, "SELECT IS_USED_LOCK("+flavor.Quote(ReplacesLock(r.Self))+") IS NOT NULL").Scan(&seen.Replaces)
	case h.Executed.Contains(others):
		*w = Watch{server: seen.ServerUUID, tail: end}
	default:
		if w.server != seen.ServerUUID {
			*w = Watch{server: seen.ServerUUID}
		}
		if seen.Change, err = w.explain(ctx, s, h, others.Minus(h.Executed)); denied(err) {
			seen.Change, err = "a transaction that this Cluster's account may not read", nil
		}
	}
	return seen, err
}

// explain returns the first change by a client among the transactions that the Cluster lacks.
func (w *Watch) explain(ctx context.Context, s *session, h History, lacking gtid.Set) (change string, err error) {
	if w.tail == nil {
		if w.tail, err = s.tailAfter(ctx, h); err != nil {
			return "", err
		}
		w.searched = true
	}
	switch change, err = w.tail.nextChange(ctx, s, h); {
	case err != nil || change != "" || w.tail.passed.Contains(lacking):
		return change, err
	case !w.searched:
		w.tail = nil
		return w.explain(ctx, s, h, lacking)
	case w.tail.housekeeping:
		// A provider that writes all the time also purges its logs all the time.
		return "", nil
	}
	return "a transaction whose binary log is purged", nil
}
