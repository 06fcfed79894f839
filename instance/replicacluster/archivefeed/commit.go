package archivefeed

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/server/binlogindex"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// lastCommit returns the latest original commit time in the newest binary log file that has a transaction; zero if none has.
func lastCommit(dir string) (last time.Time, err error) {
	index, err := binlogindex.Read(dir)
	if err != nil {
		return last, fmt.Errorf("listing the binary logs: %w", err)
	}
	for n := index.Len() - 1; n >= 0; n-- {
		last, err = lastCommitIn(filepath.Join(dir, index.Name(n)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return last, fmt.Errorf("reading %s: %w", index.Name(n), err)
		}
		if !last.IsZero() {
			break
		}
	}
	return last, nil
}

func lastCommitIn(path string) (last time.Time, err error) {
	f, err := os.Open(path)
	if err != nil {
		return last, err
	}
	defer f.Close()
	p, err := binlog.ReadPreamble(f)
	if err != nil {
		return last, err
	}
	scanner, err := binlog.NewScanner(f, p.Description)
	for err == nil {
		var t binlog.Transaction
		if t, err = scanner.Next(); err == nil && t.Commit.After(last) && !t.GTID.WithoutSource(flavor.HeartbeatSource).IsEmpty() {
			last = t.Commit
		}
	}
	if errors.Is(err, io.EOF) || errors.Is(err, binlog.ErrTruncated) {
		err = nil
	}
	return last, err
}
