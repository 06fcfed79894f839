package archiver

import (
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// A transaction that a failover lost can be applied again, or replaced by an empty one. The former primary still has
// the original. This file detects its promotion where no chunk has the replacement, or its own log is purged.

// baseEnd returns the catalog's Index.BaseEnd, from the log of a server that continues it. It may be nil.
func (l *Log) baseEnd(c format.Catalog, s Server) (end *format.Commit, err error) {
	if s.MariaDB != nil || s.Group != nil { // The timeline and the group's recoveries record their reused GTIDs.
		return nil, nil
	}
	held := c.Unarchived()
	if known := c.Index.BaseEnd; known != nil && held.Contains(known.GTID) {
		end = known // The log may no longer have it.
	}
	err = l.lastFile(s, held, func(e entry) { end = &format.Commit{GTID: e.GTID, At: e.Commit} })
	return end, err
}

// baseMismatch explains why a server may have another transaction than the base backups under their last GTID; empty if
// it has not. foreign finds a later one in its log.
func (l *Log) baseMismatch(x *format.Index, s Server) (string, error) {
	end := x.BaseEnd
	if end == nil || s.owns(x.Mark) || !s.Executed.Minus(x.Disowned).Contains(end.GTID) {
		return "", nil
	}
	committed, err := l.lastCommit(s, end.GTID)
	if !committed.IsZero() && committed.Before(end.At) || l.purgedOther(x, s, end.GTID, end.At) {
		return fmt.Sprintf("it does not have the base backups' transaction under the GTID %s", end.GTID), err
	}
	return "", err
}

// purgedOther reports whether a server that is new to the archive may have purged other transactions than the archived
// ones, the last of which was committed at a time. That is so if a GTID is known to be reused, or if the server's oldest
// file is from well before that time. A false alarm costs a backup, and never data.
func (l *Log) purgedOther(x *format.Index, s Server, set gtid.Set, committed time.Time) bool {
	files, _ := l.files() // The upload reports an unreadable log.
	if files.Len() == 0 || s.owns(x.Mark) || !s.Purged.Contains(set) {
		return false
	}
	if !x.Reused.Intersect(set).IsEmpty() {
		return true
	}
	// A file has the second in which the statement began that caused the rotation.
	previous, created := l.opening(files.Oldest())
	return !created.IsZero() && previous.Contains(set) && created.Add(time.Second+clockTolerance).Before(committed)
}

// replaced reports whether a peer's chunk has a transaction that was committed after a base backup with its GTID.
func (t *term) replaced(c format.Chunk) bool {
	if t.server.MariaDB != nil || t.server.Group != nil {
		return false
	}
	gtids := c.GTIDs.Union(c.Partial)
	return slices.ContainsFunc(t.catalog.Usable(), func(m format.Manifest) bool {
		limit := m.ConsistentAt.Add(clockTolerance)
		return m.GTIDs.Contains(gtids) && c.LastCommit.After(limit) || !m.GTIDs.Intersect(gtids).IsEmpty() && c.FirstCommit.After(limit)
	})
}
