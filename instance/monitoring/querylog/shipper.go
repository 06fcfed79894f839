package querylog

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// maxReplay is the largest file that a manager reads if it starts without a position.
	maxReplay = 1 << 20
	// reportEvery is the least time between two reports of dropped queries.
	reportEvery = 5 * time.Second
)

// shipper copies the entries of the slow query log to the output.
type shipper struct {
	out     output
	scanner scanner
	// ownUsers are the accounts whose entries are left out.
	ownUsers []string
	// maxBacklog is the most that one pass reads. Reading more would delay the rotation.
	maxBacklog int64

	positionFile string
	at, stored   position
	storeErr     error
	// resumed is true after the first pass, and size is the file's size at the previous one.
	resumed  bool
	size     int64
	reported time.Time
}

// ship handles the new entries of a file. If it is closed, the server no longer writes it and nothing is left for later.
func (s *shipper) ship(path string, closed bool) error {
	first := !s.resumed
	if s.resumed = true; first {
		s.at = loadPosition(s.positionFile)
		s.stored = s.at
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		s.forgetFile()
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	var info syscall.Stat_t
	if err := syscall.Fstat(int(f.Fd()), &info); err != nil {
		return err
	}
	limit := s.maxBacklog
	if info.Ino != s.at.Inode || info.Size < s.at.Offset {
		if first && s.at.Inode == 0 {
			limit = maxReplay
		}
		s.at.Inode, s.at.Offset, s.size = info.Ino, 0, 0
	}
	if backlog := info.Size - s.at.Offset; backlog > limit {
		s.at.Dropped.Bytes += backlog
		s.at.Offset = info.Size
	}
	idle := info.Size == s.size
	s.size = info.Size
	defer s.store()
	s.scanner.reset(io.NewSectionReader(f, s.at.Offset, info.Size-s.at.Offset))
	return s.shipEntries(closed, idle)
}

// forgetFile prepares for a new file, which may get the same inode.
func (s *shipper) forgetFile() {
	s.at.Inode, s.at.Offset = 0, 0
	s.store()
}

// shipEntries takes the last entry only from a closed or idle file, because the server writes a long one in pieces.
func (s *shipper) shipEntries(closed, idle bool) error {
	for e := &s.scanner.entry; ; {
		switch err := s.scanner.next(); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case e.last && !closed && (!idle || !e.terminated):
			return nil
		}
		if !s.shipEntry(e, closed) {
			return nil
		}
	}
}

// shipEntry returns false if the entry stays in the file until the output is ready.
func (s *shipper) shipEntry(e *entry, closed bool) bool {
	if database, known := e.header.database(); known {
		s.at.setDatabase(database)
	}
	switch {
	case len(e.header) == 0:
		s.at.Dropped.Bytes += e.textSize
	case slices.Contains(s.ownUsers, string(e.header.user())):
		s.at.Dropped.Queries += int64(e.quoted)
	case !s.out.admits(e.header.seconds()):
		s.at.Dropped.Queries++
	case s.out.ready():
		if s.out.write(protocol.SlowQueryLine{Message: "slow query", Query: e.query(s.at.database())}) != nil {
			s.at.Dropped.Queries++
		}
		defer s.store()
	case closed:
		s.at.Dropped.Queries++
	default:
		return false
	}
	s.at.Offset += e.size
	return true
}

// reportDropped writes what was dropped, unless the last report is more recent than interval.
func (s *shipper) reportDropped(interval time.Duration) {
	if s.at.Dropped == (protocol.DroppedQueries{}) || time.Since(s.reported) < interval || !s.out.ready() {
		return
	}
	if s.out.write(protocol.SlowQueryLine{Message: "slow queries dropped", Dropped: s.at.Dropped}) == nil {
		s.at.Dropped, s.reported = protocol.DroppedQueries{}, time.Now()
		s.store()
	}
}

// store saves the position. Shipping continues if that fails.
func (s *shipper) store() {
	if s.at == s.stored {
		return
	}
	if s.storeErr = s.at.store(s.positionFile); s.storeErr == nil {
		s.stored = s.at
	}
}
