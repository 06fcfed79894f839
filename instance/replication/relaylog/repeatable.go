package relaylog

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// repeatable reports whether a MariaDB applier that stopped at a position has rolled back all that it began afterwards.
// DDL and writes to non-transactional tables take effect before they fail to be logged, and must not run twice. The
// applier begins those only within the next commit group.
func repeatable(dir string, executed gtid.Set) bool {
	names, err := listed(filepath.Join(dir, indexFile))
	if err != nil {
		return false
	}
	var first *binlog.MariaDBGTID
	decided, result := false, true
	for _, name := range names {
		err := eachGTID(filepath.Join(dir, name), func(g binlog.MariaDBGTID) bool {
			switch {
			case executed.Contains(g.Position):
			case first != nil && g.CommitID != first.CommitID:
				decided = true
			default:
				first, result = &g, g.Transactional
				decided = !result || g.CommitID == 0
			}
			return !decided
		})
		if err != nil || decided {
			return err == nil && result
		}
	}
	return true
}

// eachGTID visits the GTID events of a relay log file until visit returns false.
func eachGTID(path string, visit func(binlog.MariaDBGTID) bool) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	for e := binlog.NewReader(f); ; {
		switch h, head, err := e.Next(); {
		case errors.Is(err, io.EOF), errors.Is(err, binlog.ErrTruncated):
			return nil
		case err != nil:
			return err
		case h.Type == binlog.MariaDBGTIDEvent:
			if g, err := binlog.ParseMariaDBGTID(head, e.Checksummed()); err != nil || !visit(g) {
				return err
			}
		}
	}
}
