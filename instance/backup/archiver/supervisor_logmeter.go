package archiver

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"cnmsql.co/operator/instance/server/binlogindex"
)

// namesPerRead bounds the memory of a listing.
const namesPerRead = 256

// logMeter measures the directory with the binary logs. It is safe for concurrent use.
type logMeter struct {
	mu      sync.Mutex
	binlogs binlogindex.Sizes
	// others is the size of the other files, such as relay logs. Only a listing finds them, and none is due before nextListing.
	others      uint64
	nextListing time.Time
}

// measure returns the binary logs with their sizes.
func (m *logMeter) measure(dir string) (binlogindex.Totals, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	totals, err := m.binlogs.Measure(dir)
	if err != nil {
		return totals, fmt.Errorf("listing the binary logs: %w", err)
	}
	return totals, nil
}

// usage returns the bytes of all files in the directory. The listings are spaced by their length.
func (m *logMeter) usage(dir string, now time.Time) uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	totals, err := m.binlogs.Measure(dir)
	if err != nil {
		all, _ := unindexed(dir, binlogindex.Index{})
		return all
	}
	if !now.Before(m.nextListing) {
		var files int
		m.others, files = unindexed(dir, totals.Index)
		m.nextListing = now.Add(time.Duration(files) * pausePerFile)
	}
	return totals.Bytes + m.others
}

// unindexed returns the size of a directory's files that an index lacks, and the number of all its files.
func unindexed(dir string, index binlogindex.Index) (size uint64, files int) {
	f, err := os.Open(dir)
	if err != nil {
		return 0, 0
	}
	defer f.Close()
	for err == nil {
		var names []string
		names, err = f.Readdirnames(namesPerRead)
		for _, name := range names {
			if files++; index.Position(name) < 0 {
				size += spaceOf(filepath.Join(dir, name))
			}
		}
	}
	return size, files
}
