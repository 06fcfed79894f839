package gtidhistory

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"cnmsql.co/operator/instance/server/binlogindex"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/protocol"
)

// logFile identifies a binary log. A reset reuses names, but not their creation times.
type logFile struct {
	Name    string `json:"name"`
	Created uint32 `json:"created"`
}

func readLog(dir, name string) (logFile, binlog.Preamble, error) {
	f, err := os.Open(filepath.Join(dir, name)) // #nosec G304 -- the server's own log
	if err != nil {
		return logFile{}, binlog.Preamble{}, err
	}
	defer f.Close()
	preamble, err := binlog.ReadPreamble(f)
	if err != nil {
		return logFile{}, preamble, fmt.Errorf("reading %s: %w", name, err)
	}
	header, err := binlog.ParseHeader(preamble.Description)
	return logFile{Name: name, Created: header.Timestamp}, preamble, err
}

func (l logFile) exists(dir string) (bool, error) {
	found, _, err := readLog(dir, l.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return found == l, err
}

// logNames lists the binary logs, oldest first. There is at least one.
func logNames(dir string) (binlogindex.Index, error) {
	names, err := binlogindex.Read(dir)
	if err == nil && names.Len() == 0 {
		err = errors.New("the binary log index is empty")
	}
	return names, err
}

func newestLog(dir string) (logFile, error) {
	names, err := logNames(dir)
	if err != nil {
		return logFile{}, err
	}
	newest, _, err := readLog(dir, names.Active())
	return newest, err
}

// wasReset reports whether the anchor was removed by a reset: the whole log is newer, and nothing precedes it. After a
// purge, the anchor's transactions precede it. After MariaDB's crash truncation, older files remain.
func wasReset(dir string, anchor logFile, m *protocol.MySQL) (bool, error) {
	names, err := logNames(dir)
	if err != nil {
		return false, err
	}
	oldest, preamble, err := readLog(dir, names.Oldest())
	if err != nil {
		return false, err
	}
	// MySQL leaves the transactions of a clone out of the preamble.
	preceded := !preamble.Previous.IsEmpty() || !binlog.IsMariaDB(preamble.Description) && !m.Purged.IsEmpty()
	return !preceded && oldest.Created >= anchor.Created, nil
}
