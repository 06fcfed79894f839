package replicacluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/replicacluster/hosted"
)

// failedTransaction is the one at which the applier has stopped.
type failedTransaction struct {
	hosted.Transaction
	id     gtid.Set
	events int
	// file and offset are its place in the relay log.
	file   string
	offset int64
	// next is true if it directly follows what is applied.
	next bool
	// errno is 0 unless this transaction is known to have caused the error.
	errno uint16
	// committed is when the source committed it, if that is known, and otherwise now.
	committed time.Time
}

// findFailed reads the first transaction of the relay log that is not applied. The applier must be stopped.
func (c *Connection) findFailed(ctx context.Context, s *status) (failedTransaction, error) {
	variable := "gtid_executed"
	if c.sql.d.IsMariaDB() {
		// Its binary log also has a statement that failed for only some of its accounts.
		variable = "gtid_slave_pos"
	}
	rows, err := mysql.NamedRows(ctx, c.o.Server, "SELECT @@global."+variable+" AS applied, @@global.relay_log_basename AS relay")
	if err != nil {
		return failedTransaction{}, err
	}
	applied, err := c.sql.d.ParseGTIDs(rows[0]["applied"])
	if err != nil {
		return failedTransaction{}, err
	}
	t, err := c.firstUnapplied(ctx, s, applied)
	t.next = applied.Union(t.id).Count() == applied.Count()+1
	if err != nil || !t.Complete {
		return t, err
	}
	t.committed = time.Now()
	if !c.sql.d.IsMariaDB() {
		err = c.readWorker(ctx, &t)
		return t, err
	}
	// A position covers all lower numbers, so skipping any but the next one would skip more.
	if t.next {
		t.errno = s.applier.errno
	}
	t.readTime(filepath.Dir(rows[0]["relay"]))
	return t, nil
}

// resumeAfterFailure returns where MariaDB's first unapplied transaction begins. The server's own position is beyond it if
// a parallel worker has failed in a transaction that continues in the next relay log file.
func (c *Connection) resumeAfterFailure(ctx context.Context, s status) (file string, offset uint64, err error) {
	oldest, err := mysql.NamedRows(ctx, c.o.Server, c.sql.on("SHOW RELAYLOG", " EVENTS LIMIT 1"))
	if err != nil {
		return "", 0, fmt.Errorf("reading the relay log: %w", err)
	}
	for _, event := range oldest {
		s.relayFile, s.relayOffset = event["Log_name"], uint64(len(binlog.Magic))
	}
	t, err := c.findFailed(ctx, &s)
	if err != nil {
		return "", 0, err
	}
	if !t.next {
		return "", 0, fmt.Errorf("the relay log lacks the transactions before %s", t.id)
	}
	return t.file, uint64(t.offset), nil // #nosec G115 -- an offset
}

var gtidInfo = regexp.MustCompile(`GTID(?:_NEXT= '| )([\w:-]+)`)

// firstUnapplied has the server decode the relay log, which may be compressed or encrypted.
func (c *Connection) firstUnapplied(ctx context.Context, s *status, applied gtid.Set) (t failedTransaction, err error) {
	session, err := mysql.Session(ctx, c.o.Server)
	if err != nil {
		return t, err
	}
	defer func() { _ = session.Close() }()
	const page = 500
	for file, from, seen := s.relayFile, s.relayOffset, 0; ; {
		rows, err := sqlconn.NamedRows(ctx, session, c.sql.on("SHOW RELAYLOG", fmt.Sprintf(" EVENTS IN %s FROM %d LIMIT %d, %d", flavor.Quote(file), from, seen, page)))
		if err != nil {
			return t, fmt.Errorf("reading the relay log %s: %w", file, err)
		}
		for _, row := range rows {
			// The events of a compressed transaction share one offset.
			if at, _ := strconv.ParseUint(row["Pos"], 10, 63); at != from {
				from, seen = at, 0
			}
			seen++
			if err := t.add(row, applied); err != nil || t.Complete {
				return t, err
			}
		}
		if t.Data && len(t.Tables) == 0 && t.events > page {
			return t, nil // a large transaction of the user
		}
		if len(rows) < page {
			file, from, seen = nextFile(file), uint64(len(binlog.Magic)), 0
		}
	}
}

func (t *failedTransaction) add(row map[string]string, applied gtid.Set) error {
	kind, info := row["Event_type"], row["Info"]
	if match := gtidInfo.FindStringSubmatch(info); match != nil && strings.HasPrefix(kind, "Gtid") {
		id, err := gtid.ParseAny(match[1])
		if err != nil {
			return err
		}
		// After a reconnect, the source sends an unfinished transaction again.
		if !id.Contains(t.id) || !t.id.IsEmpty() && !t.id.Contains(id) {
			return fmt.Errorf("the transaction %s has no known end", t.id)
		}
		if !applied.Contains(id) {
			offset, _ := strconv.ParseInt(row["Pos"], 10, 64)
			*t = failedTransaction{id: id, file: row["Log_name"], offset: offset}
		}
	}
	if !t.id.IsEmpty() {
		t.events++
		t.Add(kind, info)
	}
	return nil
}

func nextFile(name string) string {
	dot := strings.LastIndexByte(name, '.') + 1
	number, _ := strconv.Atoi(name[dot:])
	return fmt.Sprintf("%s%06d", name[:dot], number+1)
}

// readWorker gets the error and the commit time from the MySQL worker that had the transaction.
func (c *Connection) readWorker(ctx context.Context, t *failedTransaction) error {
	rows, err := mysql.NamedRows(ctx, c.o.Server, "SELECT LAST_ERROR_NUMBER AS errno,"+
		" FLOOR(UNIX_TIMESTAMP(APPLYING_TRANSACTION_ORIGINAL_COMMIT_TIMESTAMP) * 1000000) AS micros"+
		" FROM performance_schema.replication_applier_status_by_worker WHERE LAST_ERROR_NUMBER <> 0"+
		" AND CHANNEL_NAME = "+flavor.Quote(ChannelName)+" AND APPLYING_TRANSACTION = "+flavor.Quote(t.id.String()))
	for _, row := range rows {
		errno, _ := strconv.ParseUint(row["errno"], 10, 16)
		t.errno = uint16(errno) // #nosec G115 -- 16 bits
		if micros, _ := strconv.ParseInt(row["micros"], 10, 64); micros > 0 {
			t.committed = time.UnixMicro(micros)
		}
	}
	return err
}

// readTime gets the commit time from a relay log that is not encrypted, because MariaDB does not show it.
func (t *failedTransaction) readTime(dir string) {
	file, err := os.Open(filepath.Join(dir, t.file))
	if err != nil {
		return
	}
	defer file.Close()
	head := make([]byte, binlog.HeaderSize)
	n, _ := file.ReadAt(head, t.offset)
	if h, err := binlog.ParseHeader(head[:n]); err == nil && h.Type.IsGTID() {
		t.committed = time.Unix(int64(h.Timestamp), 0)
	}
}
