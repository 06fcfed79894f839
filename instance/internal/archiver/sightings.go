package archiver

import (
	"os"
	"path/filepath"
	"slices"
	"sort"
	"time"

	"cnmsql.co/operator/instance/internal/archive"
)

const (
	// maxSightings bounds the memory during an outage of the store. Beyond it, neighbors are merged.
	maxSightings = 8192
	// fileClockStep is how far a file's modification time can be behind the clock.
	fileClockStep = 10 * time.Millisecond
)

// sightings bound MariaDB's commit times. Its binary log has only the time at which a statement began, by the
// session's clock. So the archiver records when it saw each end of the log.
type sightings struct {
	list []sighting
	// lookedAt precedes the last reading.
	lookedAt time.Time
}

// sighting is a committed end of the log. What it adds to the one before was committed between after and by.
type sighting struct {
	end       MariaDB
	after, by time.Time
}

// record adds a reading that was taken before now.
func (s *sightings) record(dir string, server *Server, now time.Time) {
	if server == nil || server.MariaDB == nil {
		return
	}
	next := sighting{end: MariaDB{File: server.MariaDB.File, Offset: server.MariaDB.Offset}, after: s.lookedAt, by: now}
	s.lookedAt = server.ReadAt
	if n := len(s.list) - 1; n >= 0 {
		last := s.list[n].end
		if last.committed(next.end.File, next.end.Offset) {
			s.list = nil // The log was reset.
		} else if !next.end.committed(last.File, last.Offset) {
			return
		}
	}
	// The last write is a closer bound, unless a commit has waited for its acknowledgement since before the last reading.
	if info, err := os.Stat(filepath.Join(dir, next.end.File)); err == nil {
		if written := info.ModTime().Add(fileClockStep); written.After(next.after) && written.Before(now) {
			next.by = written
		}
	}
	if s.list = append(s.list, next); len(s.list) > maxSightings {
		s.thin()
	}
}

// thin halves the list by merging neighbors.
func (s *sightings) thin() {
	merged := s.list[:0]
	for pair := range slices.Chunk(s.list, 2) {
		one := pair[len(pair)-1]
		one.after = pair[0].after
		merged = append(merged, one)
	}
	s.list = merged
}

// first is the index of the first sighting that has the transaction at an offset.
func (s *sightings) first(file string, offset int64) int {
	return sort.Search(len(s.list), func(i int) bool { return s.list[i].end.committed(file, offset) })
}

// forget drops the sightings that end before an archived offset. The last one stays, for comparison.
func (s *sightings) forget(file string, offset int64) {
	s.list = slices.Delete(s.list, 0, max(0, min(s.first(file, offset), len(s.list)-1)))
}

// bound returns the bounds of a transaction with a logged time. s is nil for a log that was not watched.
func (s *sightings) bound(e entry, now time.Time) archive.Seen {
	seen := archive.Seen{By: now}
	if s != nil {
		if i := s.first(e.file, e.offset); i < len(s.list) {
			seen.After, seen.By = s.list[i].after, s.list[i].by
		}
	}
	// A statement begins before it commits. A later time was set by its session.
	if e.Commit.After(seen.After) && !e.Commit.After(seen.By) {
		seen.After = e.Commit
	}
	if seen.After.IsZero() {
		seen.After = time.Unix(0, 0)
	}
	seen.After, seen.By = seen.After.UTC(), seen.By.UTC().Add(time.Microsecond-1).Truncate(time.Microsecond)
	return seen
}
