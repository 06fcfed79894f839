package archiver

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// A server that was reset, or whose volume was restored, gives old GTIDs to new transactions. So set inclusion does not
// prove that it continues the archive. This file proves it from the content of the binary log.

const (
	// markSize is how many bytes before its offset a mark covers.
	markSize = 4 << 10
	// clockTolerance is how far the clock that dated a backup may be behind the primary's.
	clockTolerance = 2 * time.Second
)

// digest is the hash of a mark. An offset of 0 stands for the end of the file's preamble, which it also returns.
func (l *Log) digest(file string, offset int64) (string, binlog.Preamble, error) {
	f, err := os.Open(filepath.Join(l.Dir, file))
	if err != nil {
		return "", binlog.Preamble{}, err
	}
	defer f.Close()
	p, err := binlog.ReadPreamble(f)
	if err != nil {
		return "", p, err
	}
	offset = max(offset, p.Size)
	// The description has a flag that changes when the file is closed.
	from := max(offset-markSize, int64(len(binlog.Magic)+len(p.Description)))
	tail := make([]byte, offset-from)
	n, err := f.ReadAt(tail, from)
	if err != nil && !errors.Is(err, io.EOF) {
		return "", p, err
	}
	sum := sha256.Sum256(slices.Concat(p.Description, tail[:n]))
	return hex.EncodeToString(sum[:]), p, nil
}

// markStart marks the beginning of the active file. It is nil if that is unreadable, which the upload reports.
func (l *Log) markStart(s Server) *format.Mark {
	files, _ := l.files()
	if files.Len() == 0 {
		return nil
	}
	active := files.Active()
	sum, p, err := l.digest(active, 0)
	if err != nil {
		return nil
	}
	return &format.Mark{Source: source(s, active), Offset: p.Size, SHA256: sum, Logged: p.Previous.WithoutSource(flavor.HeartbeatSource)}
}

// owns reports whether a mark is in this server's log.
func (s Server) owns(m *format.Mark) bool { return m != nil && path.Dir(m.Source) == s.UUID }

// lost reports whether the server's log certainly no longer has a mark of its own. Purging does not lose it.
func (l *Log) lost(s Server, m *format.Mark) bool {
	if !s.owns(m) {
		return false
	}
	file := path.Base(m.Source)
	sum, _, err := l.digest(file, m.Offset)
	if !errors.Is(err, fs.ErrNotExist) {
		return err == nil && sum != m.SHA256
	}
	files, _ := l.files() // The next round decides if the index is being rewritten.
	if files.Len() == 0 || files.Position(file) >= 0 {
		return false
	}
	previous, err := l.previous(files.Oldest(), format.Line{})
	purged := format.LineNumbers(previous).Union(format.LineNumbers(s.Purged))
	return err == nil && (!precedes(file, files.Oldest()) || !purged.Contains(format.LineNumbers(m.Logged)))
}

// precedes orders the names of binary log files, whose number can outgrow its width.
func precedes(a, b string) bool { return len(a) < len(b) || len(a) == len(b) && a < b }

// lastCommit is the latest commit time among some executed transactions, in the last file that has any of them. It is
// zero if the files have none.
func (l *Log) lastCommit(s Server, of gtid.Set) (last time.Time, err error) {
	err = l.lastFile(s, of, func(e entry) {
		if e.Commit.After(last) {
			last = e.Commit
		}
	})
	return last, err
}

// lastFile visits some executed transactions in log order, in the last file that has any of them.
func (l *Log) lastFile(s Server, of gtid.Set, visit func(entry)) error {
	of = of.Intersect(s.Executed).Minus(s.Purged)
	files, err := l.files()
	if err != nil || of.IsEmpty() {
		return err
	}
	line := format.LineOf(s.Executed)
	tooNew := func(file string) bool {
		previous, err := l.previous(file, line)
		return err == nil && previous.Contains(of)
	}
	for file := range files.Backward(tooNew) {
		if previous, err := l.previous(file, line); err == nil {
			of = of.Minus(previous)
			break
		}
	}
	left := of
	_, err = (&Log{Dir: l.Dir}).walk(s, of, func(e entry) error {
		visit(e)
		if left = left.Minus(e.GTID); left.IsEmpty() {
			return errStop
		}
		return nil
	})
	return err
}

// departure explains why a server does not continue the catalog's history; empty if it does. A failover that loses
// transactions is no departure: those are disowned.
func (l *Log) departure(ctx context.Context, r *repository.Repository, c format.Catalog, s Server) (string, error) {
	if c.Index == nil {
		return "", nil
	}
	if l.lost(s, c.Index.Mark) {
		return "its binary log no longer has the last archived transaction", nil
	}
	if c.Conflicts(s.Origins, s.Executed) {
		return "its volume records a reset, or other transactions under archived GTIDs", nil
	}
	if s.Group != nil { // Its members differ in their commit times, and the group records reused GTIDs itself.
		return "", nil
	}
	if own := c.Archived().BySource(s.UUID); s.MariaDB == nil && !s.Executed.Contains(own) {
		return fmt.Sprintf("it lacks its own archived transactions %s", own.Minus(s.Executed)), nil
	}
	if reason, err := l.sourceMismatch(ctx, r, c, s); reason != "" || err != nil {
		return reason, err
	}
	if reason, err := l.baseMismatch(c.Index, s); reason != "" || err != nil {
		return reason, err
	}
	if s.MariaDB != nil && s.owns(c.Index.Mark) {
		return "", nil // The mark is proof, and a session can log any time.
	}
	return l.chunkMismatch(ctx, r, c, s)
}

// chunkMismatch compares a server with the last span that it shares. It reads a chunk only if the index does not decide.
func (l *Log) chunkMismatch(ctx context.Context, r *repository.Repository, c format.Catalog, s Server) (string, error) {
	span, shared := c.LastShared(s.Executed)
	last, err := l.lastCommit(s, shared)
	if last.After(span.LastCommit) {
		return fmt.Sprintf("it has later transactions under the archived GTIDs %s", format.PositionText(shared)), err
	}
	if err != nil || s.MariaDB != nil || shared.IsEmpty() {
		return "", err
	}
	if shared.Equal(span.GTIDs) && (last.Equal(span.LastCommit) || last.IsZero() && !l.purgedOther(c.Index, s, shared, span.LastCommit)) {
		return "", nil
	}
	return l.mismatch(ctx, r, c.Index, span, s)
}

// mismatch compares the last transaction that a server shares with a span. A former primary has the original of one
// that was lost and applied again, with an earlier time and after other transactions.
func (l *Log) mismatch(ctx context.Context, r *repository.Repository, x *format.Index, span format.Span, s Server) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	archived, before, err := r.Last(ctx, span, span.GTIDs.Intersect(s.Executed))
	switch protocol.CauseOf(err) {
	case "":
	case protocol.CauseObjectMissing, protocol.CauseObjectDamaged, protocol.CauseWrongEncryptionKey:
		return "", nil // The check reports that, and nothing is replayed from there.
	default:
		return "", err
	}
	committed, err := l.lastCommit(s, archived.GTID)
	if !s.Executed.Contains(before) || !committed.IsZero() && !committed.Equal(archived.Commit) || l.purgedOther(x, s, archived.GTID, archived.Commit) {
		return fmt.Sprintf("it has another transaction under the archived GTID %s", archived.GTID), err
	}
	return "", err
}

// startedAt is when the log was created or reset; zero if its first file is gone. It is the only evidence of a reset
// after a backup without transactions.
func (l *Log) startedAt() time.Time {
	files, _ := l.files()
	if files.Len() == 0 || path.Ext(files.Oldest()) != ".000001" {
		return time.Time{}
	}
	_, created := l.opening(files.Oldest())
	return created
}

// opening returns what the server had logged before a file, and when it created the file; zero if that is unreadable.
func (l *Log) opening(file string) (previous gtid.Set, created time.Time) {
	_, p, err := l.digest(file, 0)
	if err != nil {
		return previous, created
	}
	h, _ := binlog.ParseHeader(p.Description) // digest has parsed it.
	return p.Previous, time.Unix(int64(h.Timestamp), 0)
}

// foreign returns the IDs of the base backups that have other transactions under the server's GTIDs: the server
// committed those after the backup, or has yet to. The server must have been read after the backups were listed.
func (l *Log) foreign(bases []format.Manifest, s Server) (ids []string, err error) {
	if s.Group != nil {
		return nil, nil
	}
	for _, m := range bases {
		limit := m.ConsistentAt.Add(clockTolerance)
		last, err := l.lastCommit(s, m.GTIDs)
		if err != nil {
			return nil, err
		}
		if s.MariaDB == nil && !s.Executed.Contains(m.GTIDs.BySource(s.UUID)) {
			// A replica, and so a backup, can have a transaction that still waits for its acknowledgement.
			w, err := (&Log{Dir: l.Dir}).walk(s, gtid.Set{}, func(entry) error { return nil })
			if err != nil {
				return nil, err
			}
			if last = w.waiting; last.IsZero() {
				last = limit.Add(time.Second)
			}
		}
		if last.After(limit) || m.GTIDs.IsEmpty() && l.startedAt().After(limit) {
			ids = append(ids, m.ID)
		}
	}
	return ids, nil
}

// seal completes the mark of a chunk from the server's own files. It fails if the log was replaced while the chunk was
// read.
func (l *Log) seal(s Server, previous, next *format.Mark) (err error) {
	next.SHA256, _, err = l.digest(path.Base(next.Source), next.Offset)
	switch {
	case l.lost(s, previous):
		return errTermOver
	case err != nil:
		return protocol.Failf(protocol.CauseBinlogUnreadable, "reading the binary log: %v", err)
	}
	return nil
}
