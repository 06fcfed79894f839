package archiver

import (
	"context"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// The primary of a replica cluster differs from others in two ways. It can be behind its archive after a failover, and
// then gets the same transactions from the source again. And it logs a transaction later than its commit time.

// Standby is what a reading of a replica cluster's primary adds.
type Standby struct {
	// Until is a time up to which the server has every commit of its source. It is zero if that is unknown.
	Until time.Time `json:"until,omitzero"`
}

// completeAt limits a time up to which the binary log is complete to the one up to which the history is. MariaDB needs
// no limit, because its commit times are those at which the archiver saw the transactions.
func (s Server) completeAt(logged time.Time) time.Time {
	if s.Standby != nil && s.MariaDB == nil && s.Standby.Until.Before(logged) {
		return s.Standby.Until
	}
	return logged
}

// standbyContinues reports whether a term lasts beyond a reading. A new takeover decides what is disowned after a
// promotion, and once a primary that was behind its archive has caught up or has left the archived history.
func (t *term) standbyContinues(s Server) bool {
	switch {
	case t.catalog.Standby != (s.Standby != nil):
		return false
	case t.ahead.IsEmpty():
		return true
	}
	return !s.Executed.Contains(t.ahead) && t.catalog.Disown(s.Executed, s.UUID).Equal(t.index().Disowned)
}

// sourceMismatch compares the last transaction that a MariaDB server shares with the archive, if that came from a source.
// The source reuses the numbers of a dead branch, and only the server ID in the events tells the two apart.
func (l *Log) sourceMismatch(ctx context.Context, r *repository.Repository, c format.Catalog, s Server) (string, error) {
	span, shared := c.LastShared(s.Executed)
	if !format.FromSource(shared) {
		return "", nil
	}
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	archived, _, err := r.Last(ctx, span, shared)
	switch protocol.CauseOf(err) {
	case "":
	case protocol.CauseObjectMissing, protocol.CauseObjectDamaged, protocol.CauseWrongEncryptionKey:
		return "", nil // The check reports that, and nothing is replayed from there.
	default:
		return "", err
	}
	var own gtid.Set
	_, err = (&Log{Dir: l.Dir}).walk(s, archived.GTID, func(e entry) error {
		own = e.logged
		return errStop
	})
	if own.IsEmpty() || archived.Logged.IsEmpty() || own.Equal(archived.Logged) {
		return "", err
	}
	return fmt.Sprintf("it has the source's transaction %s where the archive has %s", own, archived.Logged), err
}
