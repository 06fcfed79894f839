package archiver

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// MariaDB is what a reading of that flavor needs besides its sets.
type MariaDB struct {
	// Position is the executed position, Timeline the Cluster's.
	Position gtid.Set            `json:"position"`
	Timeline format.LineTimeline `json:"timeline"`
	// File and Offset are the end of the last committed transaction. Position also counts those that still wait for a
	// semi-sync acknowledgement, which crash recovery may truncate from the file.
	File   string `json:"file"`
	Offset int64  `json:"offset"`
}

// Asker runs a query, like mysql.Server.Ask.
type Asker func(ctx context.Context, query string, row func(columns []string, values []sql.RawBytes)) error

// Complete names the position in a reading of a MariaDB server, and adds how far its log is committed. It returns a
// reading of MySQL as it is.
func (l *Log) Complete(ctx context.Context, s Server, d *flavor.Dialect, t format.LineTimeline, ask Asker) (Server, error) {
	query := d.Recovery().Committed
	if query == "" {
		return s, nil
	}
	if len(t) == 0 {
		return s, errors.New("the Cluster has no timeline yet")
	}
	m := &MariaDB{Position: s.Executed, Timeline: t}
	err := ask(ctx, query, func(_ []string, values []sql.RawBytes) {
		if value := string(values[1]); strings.HasSuffix(strings.ToLower(string(values[0])), "file") {
			m.File = filepath.Base(value)
		} else {
			m.Offset, _ = strconv.ParseInt(value, 10, 64) // With 0, nothing in the file counts as committed.
		}
	})
	if err != nil {
		return s, fmt.Errorf("reading the committed end of the binary log: %w", err)
	}
	s.MariaDB, s.Executed, s.Purged = m, t.History(m.Position), gtid.Set{}
	// A file that cannot be read is reported by the upload that needs it.
	if files, _ := l.files(); files.Len() > 0 {
		s.Purged, _ = l.previous(files.Oldest(), format.LineOf(s.Executed))
	}
	return s, nil
}

// committed reports whether the transaction that begins at an offset is committed. On MySQL, gtid_executed shows that.
func (m *MariaDB) committed(file string, offset int64) bool {
	if m == nil {
		return true
	}
	if file == m.File {
		return offset < m.Offset
	}
	return precedes(file, m.File)
}

// Among reads the GTID text of a report or the status so that it can be compared with this reading's sets. Unreadable
// text is the empty set.
func (s Server) Among(text string) gtid.Set {
	if s.MariaDB != nil {
		return format.LineOf(s.Executed).Parse(text)
	}
	set, _ := gtid.Parse(text)
	return set
}

// timeline is the Cluster's; empty on MySQL.
func (s Server) timeline() format.LineTimeline {
	if s.MariaDB == nil {
		return nil
	}
	return s.MariaDB.Timeline
}

// namedBy returns a primary's reading in the names of a timeline.
func (s Server) namedBy(t format.LineTimeline) Server {
	if s.MariaDB != nil {
		s.Executed = t.Primary(s.MariaDB.Position)
		s.Purged = format.LineOf(s.Executed).Select(s.Purged)
	}
	return s
}
