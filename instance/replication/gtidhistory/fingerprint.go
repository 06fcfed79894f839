package gtidhistory

import (
	"context"
	"encoding/json"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

const (
	// fingerprintSize is how many bytes of a transaction are compared.
	fingerprintSize = 64 << 10
	// maxFingerprints bounds a response.
	maxFingerprints = 4096
)

// fingerprint identifies a transaction by its content.
type fingerprint struct {
	GTID gtid.Set `json:"gtid"`
	// At is the original commit time, or on MariaDB the second of the first change. A replica logs the same.
	At time.Time `json:"at"`
	// Changes is a checksum of its statements and rows; 0 if it has none.
	Changes uint32 `json:"changes"`
}

// differs requires both another time and other changes. A replica may log the same rows in another format, and a user
// may apply a lost transaction again. An empty transaction is how a user accepts a difference.
func (f fingerprint) differs(other fingerprint) bool {
	return !f.At.Equal(other.At) && f.Changes != other.Changes && f.Changes != 0 && other.Changes != 0
}

// Logs is the directory of an instance's binary logs.
type Logs string

// Export writes the fingerprints of the wanted transactions as JSON. It implements control.Binlogs.
func (l Logs) Export(ctx context.Context, want gtid.Set, out io.Writer) error {
	found, err := l.fingerprints(ctx, want)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(found)
}

// fingerprints reads only the files that have wanted transactions. It leaves out what is purged, encrypted or damaged.
// want is in the notation of protocol.Origins.
func (l Logs) fingerprints(ctx context.Context, want gtid.Set) (found []fingerprint, err error) {
	names, err := logNames(string(l))
	if err != nil {
		return nil, err
	}
	tooNew := func(name string) bool {
		_, preamble, err := readLog(string(l), name)
		return err == nil && want.Minus(format.LineNumbers(preamble.Previous)).IsEmpty()
	}
	for name := range names.Backward(tooNew) {
		if want.IsEmpty() {
			break
		}
		if _, preamble, err := readLog(string(l), name); err == nil {
			here := want.Minus(format.LineNumbers(preamble.Previous))
			found, want = l.scan(ctx, name, here, found), want.Minus(here)
		}
	}
	return found, ctx.Err()
}

// scan appends the fingerprints from one file, as far as it is readable.
func (l Logs) scan(ctx context.Context, name string, want gtid.Set, found []fingerprint) []fingerprint {
	f, err := os.Open(filepath.Join(string(l), name)) // #nosec G304 -- the server's own log
	if err != nil {
		return found
	}
	defer f.Close()
	preamble, err := binlog.ReadPreamble(f)
	if err != nil {
		return found
	}
	scanner, err := binlog.NewScanner(f, preamble.Description)
	if err != nil {
		return found
	}
	line := format.LineOf(want)
	for !want.IsEmpty() && len(found) < maxFingerprints && ctx.Err() == nil {
		t, err := scanner.Next()
		if err != nil {
			break
		}
		if one := line.Last(t.GTID); want.Contains(one) {
			var events prefix
			if _, err := scanner.WriteTo(&events); err != nil {
				break
			}
			found, want = append(found, fingerprintOf(t, events, preamble.Description)), want.Minus(one)
		}
	}
	return found
}

// prefix keeps the first fingerprintSize bytes that are written to it.
type prefix []byte

func (p *prefix) Write(b []byte) (int, error) {
	*p = append(*p, b[:min(len(b), fingerprintSize-len(*p))]...)
	return len(b), nil
}

func fingerprintOf(t binlog.Transaction, events, description []byte) fingerprint {
	f, trailer := fingerprint{GTID: t.GTID, At: t.Commit}, 0
	if checksummed, _ := binlog.Checksummed(description); checksummed { // The scanner has accepted it.
		trailer = binlog.ChecksumSize
	}
	for len(events) >= binlog.HeaderSize {
		h, err := binlog.ParseHeader(events)
		if err != nil || int(h.Size) < binlog.HeaderSize+trailer {
			break
		}
		if change := changeOf(h.Type, events[binlog.HeaderSize:min(int(h.Size)-trailer, len(events))]); len(change) > 0 {
			if f.Changes == 0 && binlog.IsMariaDB(description) {
				f.At = time.Unix(int64(h.Timestamp), 0)
			}
			f.Changes = crc32.Update(f.Changes, crc32.IEEETable, change)
		}
		events = events[min(int(h.Size), len(events)):]
	}
	return f
}

// changeOf returns the part of an event's body that describes a change, without what is local to one server.
func changeOf(kind binlog.EventType, body []byte) []byte {
	const tableIDAndFlags = 8
	switch kind {
	case binlog.QueryEvent, binlog.QueryCompressedEvent:
		if _, statement, _ := binlog.SplitQuery(body); string(statement) != "BEGIN" && string(statement) != "COMMIT" {
			return statement
		}
		return nil
	case binlog.TableMapEvent, binlog.WriteRowsEvent, binlog.UpdateRowsEvent, binlog.DeleteRowsEvent, binlog.PartialUpdateRowsEvent,
		binlog.WriteRowsV1Event, binlog.UpdateRowsV1Event, binlog.DeleteRowsV1Event,
		binlog.WriteRowsCompressedV1Event, binlog.UpdateRowsCompressedV1Event, binlog.DeleteRowsCompressedV1Event:
		return body[min(tableIDAndFlags, len(body)):]
	case binlog.TransactionPayloadEvent:
		return body
	default:
		return nil
	}
}
