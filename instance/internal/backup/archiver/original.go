package archiver

import (
	"fmt"
	"time"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/backup/format"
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

// baseMismatch explains why a server has an earlier transaction than the base backups under one GTID; empty if it has
// not. foreign finds a later one.
func (l *Log) baseMismatch(x *format.Index, s Server) (string, error) {
	end := x.BaseEnd
	if end == nil || s.owns(x.Mark) || !s.Executed.Minus(x.Disowned).Contains(end.GTID) {
		return "", nil
	}
	committed, err := l.lastCommit(s, end.GTID)
	if !committed.IsZero() && committed.Before(end.At) || l.purgedBefore(x, s, end.GTID, end.At) {
		return fmt.Sprintf("it has an earlier transaction than the base backups under the GTID %s", end.GTID), err
	}
	return "", err
}

// purgedBefore reports whether a server that is new to the archive had logged a purged set well before a time: its
// oldest file is that old. A file has the time of the statement that caused the rotation, which can be too early. That
// costs a backup, and never data.
func (l *Log) purgedBefore(x *format.Index, s Server, set gtid.Set, t time.Time) bool {
	files, _ := l.files() // The upload reports an unreadable log.
	if len(files) == 0 || s.owns(x.Mark) {
		return false
	}
	previous, created := l.opening(files[0])
	// The file's time is rounded down to the second.
	return !created.IsZero() && previous.Contains(set) && created.Add(time.Second+clockTolerance).Before(t)
}
