package archiver

import (
	"os"
	"path/filepath"
	"slices"
	"sort"
	"time"

	"cnmsql.co/operator/instance/backup/format"
)

const (
	// lookEvery is how often the archiver checks the active file between two rounds.
	lookEvery = 100 * time.Millisecond
	// maxSightings bounds the memory during an outage of the store. Beyond it, neighbors are merged.
	maxSightings = 8192
	// fileClockStep is how far a file's modification time can be behind the clock.
	fileClockStep = 10 * time.Millisecond
)

// sightings bound MariaDB's commit times. Its binary log has only the time at which a statement began, by the
// session's clock. So the archiver records when it saw each end of the log. As on MySQL, a transaction's commit time is
// when it was logged, also if it then waits for an acknowledgement.
type sightings struct {
	list []sighting
	// file is the active one, as of a reading that began at readAt; empty on MySQL and while the server is not writable.
	file   string
	readAt time.Time
}

// sighting is an end of the log. What it adds to the one before was committed between after and by.
type sighting struct {
	end       MariaDB
	after, by time.Time
}

// record adds a reading of the server, which may be nil.
func (s *sightings) record(dir string, server *Server) {
	if s.file = ""; server != nil && server.MariaDB != nil {
		s.file = server.MariaDB.File
		s.look(dir)
		s.readAt = server.ReadAt
	}
}

// look adds the present end of the active file.
func (s *sightings) look(dir string) {
	if s.file == "" {
		return
	}
	if info, err := os.Stat(filepath.Join(dir, s.file)); err == nil {
		s.add(MariaDB{File: s.file, Offset: info.Size()}, info.ModTime(), time.Now())
	}
}

func (s *sightings) add(end MariaDB, written, now time.Time) {
	if n := len(s.list) - 1; n >= 0 {
		last := s.list[n].end
		if last.committed(end.File, end.Offset) {
			s.list = nil // The log was reset or truncated.
		} else if last.File == end.File && last.Offset == end.Offset {
			return
		}
	}
	next := sighting{end: end, after: s.readAt, by: now}
	// The last write is a closer bound, unless the file system has another clock.
	if written = written.Add(fileClockStep); written.After(next.after) && written.Before(now) {
		next.by = written
	}
	s.list = append(s.list, next)
	if len(s.list) <= maxSightings {
		return
	}
	for width := time.Second; len(s.list) > maxSightings/2; width *= 2 {
		s.merge(width)
	}
}

// merge joins neighbors into sightings of at most a width.
func (s *sightings) merge(width time.Duration) {
	merged := s.list[:1]
	for _, next := range s.list[1:] {
		if last := &merged[len(merged)-1]; next.by.Sub(last.after) <= width {
			last.end, last.by = next.end, next.by
		} else {
			merged = append(merged, next)
		}
	}
	s.list = merged
}

// first is the index of the first sighting that has the byte at an offset.
func (s *sightings) first(file string, offset int64) int {
	return sort.Search(len(s.list), func(i int) bool { return s.list[i].end.committed(file, offset) })
}

// forget joins the sightings that end before an archived offset into one without a lower bound. A backup of a lagging
// replica can still make the archiver read those transactions. The last sighting stays, for comparison.
func (s *sightings) forget(file string, offset int64) {
	if n := min(s.first(file, offset), len(s.list)-1); n > 0 {
		s.list = slices.Delete(s.list, 0, n-1)
		s.list[0].after = time.Time{}
	}
}

// bound returns the bounds of a transaction of a size. s is nil for a log that was not watched.
func (s *sightings) bound(e entry, size int64, now time.Time) format.Seen {
	seen := format.Seen{By: now}
	if s != nil {
		if i := s.first(e.file, e.offset+size-1); i < len(s.list) {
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
