package archiver

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sort"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/server/binlogindex"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Server is one reading of a server. Its sets are without the heartbeat.
type Server struct {
	UUID     string   `json:"uuid"`
	Executed gtid.Set `json:"executed"`
	Purged   gtid.Set `json:"purged"`
	// ReadAt is taken before the reading.
	ReadAt time.Time `json:"readAt"`
	// Flavor and Version are those of a manifest; empty if unknown.
	Flavor  string `json:"flavor,omitempty"`
	Version string `json:"version,omitempty"`
	// Origins is nil if they are unknown.
	Origins *protocol.Origins `json:"origins,omitempty"`
	// MariaDB is nil on MySQL. With it, the sets are named by their branch; see format.Line.
	MariaDB *MariaDB `json:"mariadb,omitempty"`
	// Group is nil without Group Replication. Received is what the group has delivered to the server.
	Group    *format.Group `json:"group,omitempty"`
	Received gtid.Set      `json:"received,omitzero"`
	// Member reports whether the server is ONLINE in the group, with a majority.
	Member bool `json:"member,omitempty"`
	// Standby is nil unless the Cluster follows a source.
	Standby *Standby `json:"standby,omitempty"`
	// Defaults are zero if they are unknown.
	Defaults format.TableDefaults `json:"defaults,omitzero"`
}

// Log reads the binary log files of the local server, the active one included. It is not safe for concurrent use.
type Log struct {
	// Dir holds the files and binlog.index.
	Dir string
	// seen is set while an archiver watches a MariaDB primary.
	seen *sightings
	// resume is where the last walk stopped. It only saves reading.
	resume position
}

// position is a place between two transactions.
type position struct {
	file        string
	description []byte
	offset      int64
	// before is everything that the server committed up to here.
	before gtid.Set
}

// entry is a wanted transaction. Its events can be copied from the scanner.
type entry struct {
	binlog.Transaction
	position
	scanner *binlog.Scanner
	// logged is the GTID in its event, before it was named.
	logged gtid.Set
	// closed counts the closed files from this one on.
	closed int
}

// walk is one pass through the files.
type walk struct {
	log    *Log
	server Server
	// line is what the server has executed.
	line  format.Line
	want  gtid.Set
	visit func(entry) error
	// waiting is the commit time of the first transaction that is logged and not executed; zero if there is none.
	waiting time.Time
	// damage is why the first unreadable file was left out from some point on.
	damage error
}

// errStop ends a walk without an error.
var errStop = errors.New("end of the walk")

// files returns the server's index.
func (l *Log) files() (binlogindex.Index, error) {
	files, err := binlogindex.Await(l.Dir)
	if err != nil {
		return files, protocol.Failf(protocol.CauseBinlogUnreadable, "listing the binary logs: %v", err)
	}
	return files, nil
}

// previous is what the server logged before a file. It lacks what came by a clone, which only gtid_purged has.
func (l *Log) previous(name string, line format.Line) (gtid.Set, error) {
	f, err := os.Open(filepath.Join(l.Dir, name))
	if err != nil {
		return gtid.Set{}, err
	}
	defer f.Close()
	p, err := binlog.ReadPreamble(f)
	return line.Select(p.Previous.WithoutSource(flavor.HeartbeatSource)), err
}

// walk visits the wanted transactions in log order, up to the first transaction that the server has not executed.
// The server must have been read before the call.
func (l *Log) walk(s Server, want gtid.Set, visit func(entry) error) (*walk, error) {
	w := &walk{log: l, server: s, line: format.LineOf(s.Executed), want: want.Minus(s.Purged), visit: visit}
	files, err := l.files()
	for n := 0; err == nil && n < files.Len(); n++ {
		n = w.firstRelevant(files, n)
		err = w.file(files.Name(n), files.Len()-1-n)
		if d, is := errors.AsType[*damagedFile](err); is {
			if err = nil; w.damage == nil {
				w.damage = protocol.Failf(protocol.CauseBinlogUnreadable, "reading %s: %v", files.Name(n), d.error)
			}
		}
	}
	// MariaDB counts a transaction as executed before it has flushed it to the file.
	if err == nil && s.MariaDB != nil && w.damage == nil && !w.want.IsEmpty() {
		w.waiting = s.ReadAt
	}
	if errors.Is(err, errStop) {
		err = nil
	}
	return w, err
}

// firstRelevant finds the first file from a position on with a wanted or unexecuted transaction, else the active one.
func (w *walk) firstRelevant(files binlogindex.Index, from int) int {
	relevant := func(i int) bool {
		through, err := w.log.previous(files.Name(from+i+1), w.line)
		return err != nil || !through.Intersect(w.want).IsEmpty() || !w.server.Executed.Contains(through)
	}
	closed := files.Len() - 1 - from
	if closed == 0 || !relevant(closed-1) { // The usual case needs no search.
		return from + closed
	}
	return from + sort.Search(closed, relevant)
}

// damagedFile is an error that a retry would meet again.
type damagedFile struct{ error }

// damaged distinguishes malformed and deleted files from transient errors.
func damaged(err error) error {
	if errors.Is(err, fs.ErrNotExist) || protocol.CauseOf(err) == protocol.CauseBinlogUnreadable {
		return &damagedFile{err}
	}
	return protocol.Failf(protocol.CauseBinlogUnreadable, "reading the binary log: %v", err)
}

func (w *walk) file(name string, closed int) error {
	f, err := os.Open(filepath.Join(w.log.Dir, name))
	if err != nil {
		return damaged(err)
	}
	defer f.Close()
	p, err := binlog.ReadPreamble(f)
	if err != nil {
		return damaged(err)
	}
	at := position{name, p.Description, p.Size, w.line.Select(p.Previous.WithoutSource(flavor.HeartbeatSource)).Union(w.server.Purged)}
	w.want = w.want.Minus(at.before)
	if r := w.log.resume; r.file == name && bytes.Equal(r.description, p.Description) &&
		r.before.Intersect(w.want).IsEmpty() && w.server.Executed.Contains(r.before) {
		at = r
	}
	scanner, err := binlog.NewScanner(io.NewSectionReader(f, at.offset, math.MaxInt64-at.offset), p.Description)
	if err != nil {
		return damaged(err)
	}
	e := entry{position: at, scanner: scanner, closed: closed}
	err = w.scan(&e)
	w.log.resume, w.want = e.position, w.want.Minus(e.before)
	return err
}

// scan advances e through the rest of its file.
func (w *walk) scan(e *entry) error {
	base := e.offset
	for {
		t, err := e.scanner.Next()
		switch {
		case errors.Is(err, io.EOF), errors.Is(err, binlog.ErrTruncated):
			return nil // The server is writing the rest, or crashed before it could.
		case err != nil:
			return damaged(err)
		}
		e.Transaction, e.offset = t, base+e.scanner.Offset()
		e.GTID, e.logged = w.line.Last(t.GTID), t.GTID
		own := e.GTID.WithoutSource(flavor.HeartbeatSource)
		if !w.server.Executed.Contains(own) || !w.server.MariaDB.committed(e.file, e.offset) {
			w.waiting = t.Commit
			return errStop
		}
		e.before = w.line.Before(e.before, t.GTID)
		if w.want.Contains(e.GTID) {
			if err := w.visit(*e); err != nil {
				return err
			}
		}
		end, err := e.end()
		if err != nil {
			return damaged(err)
		}
		e.before, e.offset = e.before.Union(own), base+end
	}
}

// end is where the transaction ends in the scanner's input.
func (e *entry) end() (int64, error) {
	if e.Length == 0 {
		return e.scanner.Skip()
	}
	return e.scanner.Offset() + e.Length, nil
}

// until is the time up to which the server committed nothing besides what it had executed.
func (w *walk) until() time.Time {
	if !w.waiting.IsZero() && !w.waiting.After(w.server.ReadAt) {
		return w.server.completeAt(w.waiting.Add(-time.Microsecond))
	}
	return w.server.completeAt(w.server.ReadAt)
}

// backlog describes what is logged and not archived.
type backlog struct {
	// since is the commit time of the oldest such transaction.
	since time.Time
	// closed counts the closed files from that transaction's on, and size is the rest of its file in bytes.
	closed int
	size   int64
}

func (l *Log) backlog(s Server, want gtid.Set) (b backlog, err error) {
	if want.Minus(s.Purged).IsEmpty() {
		return b, nil
	}
	_, err = l.walk(s, want, func(e entry) error {
		b.since, b.closed = e.Commit, e.closed
		if info, err := os.Stat(filepath.Join(l.Dir, e.file)); err == nil {
			b.size = info.Size() - e.offset
		}
		return errStop
	})
	return b, err
}

// closedFiles yields the files that can be purged, oldest first. A file whose successor is unreadable is joined with it.
// If the files may be encrypted, it is instead assumed to have all transactions.
func (l *Log) closedFiles(names binlogindex.Index, s Server, mayBeEncrypted bool, yield func(closedFile) bool) {
	purged, line := s.Purged, format.LineOf(s.Executed)
	f := closedFile{through: purged}
	for i := range max(names.Len()-1, 0) {
		if info, err := os.Stat(filepath.Join(l.Dir, names.Name(i))); err == nil {
			f.size, f.closedAt = f.size+uint64(info.Size()), info.ModTime()
		}
		through, err := l.previous(names.Name(i+1), line)
		switch {
		case err == nil:
			f.next, f.gtids, f.through = names.Name(i+1), through.Minus(f.through), through.Union(purged)
		case mayBeEncrypted:
			f.next, f.gtids = names.Name(i+1), s.Executed
		default:
			continue
		}
		if !yield(f) {
			return
		}
		f.size = 0
	}
}

func source(s Server, file string) string { return fmt.Sprintf("%s/%s", s.UUID, file) }
