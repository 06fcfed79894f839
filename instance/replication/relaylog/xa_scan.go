package relaylog

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/server/binlogindex"
	"cnmsql.co/operator/internal/mysql/binlog"
)

// rotationMargin is how long after a rotation a statement in the earlier file may still have been running.
const rotationMargin = time.Minute

// logFile is a binary log file that the server no longer writes.
type logFile struct {
	path     string
	preamble binlog.Preamble
	modified time.Time
	// crashed is true if the server never closed the file.
	crashed bool
}

// inspect describes a file. next is the name of the following one.
func inspect(path, next string) (logFile, error) {
	f, err := os.Open(path)
	if err != nil {
		return logFile{}, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return logFile{}, err
	}
	preamble, err := binlog.ReadPreamble(f)
	if errors.Is(err, binlog.ErrTruncated) {
		err = nil // The server crashed as it created the file.
	}
	return logFile{path: path, preamble: preamble, modified: info.ModTime(), crashed: !binlog.Closed(f, info.Size(), next)}, err
}

// crashedFiles returns the files that may have statements that a crash interrupted, oldest first. It returns none unless
// the server has crashed since it last logged a transaction.
func crashedFiles(dir string) ([]logFile, error) {
	index, err := binlogindex.Read(dir)
	if err != nil || index.Len() < 2 {
		return nil, err
	}
	active, err := inspect(filepath.Join(dir, index.Active()), "")
	if err != nil {
		return nil, err
	}
	var files []logFile
	crashed := false
	for n := index.Len() - 2; n >= 0; n-- {
		f, err := inspect(filepath.Join(dir, index.Name(n)), index.Name(n+1))
		if err != nil {
			return nil, err
		}
		switch {
		case len(files) == 0:
			crashed = crashed || f.crashed
			if empty := f.preamble.Size == 0 || f.preamble.Previous.Equal(active.preamble.Previous); empty {
				continue
			}
			if !crashed {
				return nil, nil
			}
			files = []logFile{f}
		case f.preamble.Size > 0 && files[0].modified.Sub(f.modified) < rotationMargin:
			return []logFile{f, files[0]}, nil
		default:
			return files, nil
		}
	}
	return files, nil
}

// step is one half of an XA transaction in the log.
type step struct {
	binlog.MariaDBGTID

	file logFile
	// The events after the GTID event are [from, to) in the file.
	from, to int64
	// commits is true for XA COMMIT.
	commits bool
}

// eachStep visits the complete steps of a file. Like the server's crash recovery, it ends at a torn event.
func eachStep(file logFile, visit func(step)) error {
	f, err := os.Open(file.path)
	if err != nil {
		return err
	}
	defer f.Close()
	var current step
	for events := binlog.NewReader(f); ; {
		switch h, head, err := events.Next(); {
		case errors.Is(err, io.EOF), errors.Is(err, binlog.ErrTruncated), errors.Is(err, binlog.ErrDamaged):
			return nil
		case err != nil:
			return err
		case h.Type == binlog.MariaDBGTIDEvent:
			current = step{file: file, from: events.End()}
			if current.MariaDBGTID, err = binlog.ParseMariaDBGTID(head, events.Checksummed()); err != nil {
				return err
			}
		case current.XA != binlog.NotXA && current.EndsWith(head, events.Checksummed()):
			_, statement, _ := binlog.SplitQuery(head[binlog.HeaderSize:])
			current.to, current.commits = events.End(), current.XA == binlog.XADecision && bytes.HasPrefix(statement, []byte("XA COMMIT "))
			visit(current)
			current = step{}
		}
	}
}
