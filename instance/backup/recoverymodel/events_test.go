package recoverymodel

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

var le = binary.LittleEndian

func event(kind binlog.EventType, stamp time.Time, serverID uint32, body []byte) []byte {
	e := make([]byte, binlog.HeaderSize, binlog.HeaderSize+len(body)+binlog.ChecksumSize)
	le.PutUint32(e, uint32(stamp.Unix()))
	e[4] = byte(kind)
	le.PutUint32(e[5:], serverID)
	le.PutUint32(e[9:], uint32(cap(e)))
	e = append(e, body...)
	return le.AppendUint32(e, crc32.ChecksumIEEE(e))
}

func rawUUID(text string) []byte { return must(hex.DecodeString(strings.ReplaceAll(text, "-", ""))) }

func number(text string) uint64 { return must(strconv.ParseUint(text, 10, 64)) }

// preamble begins a binary log file that is created now.
func preamble(mariadb bool, serverID uint32, previous gtid.Set) []byte {
	description := make([]byte, 58)
	description[0], description[57] = 4, 1
	elements := strings.FieldsFunc(previous.String(), func(r rune) bool { return r == ',' })
	kind, list := binlog.PreviousGTIDsEvent, le.AppendUint64(nil, uint64(len(elements)))
	if mariadb {
		copy(description[2:], "MariaDB")
		kind, list = binlog.GTIDListEvent, list[:4]
	}
	for _, element := range elements {
		if mariadb {
			parts := strings.Split(element, "-")
			list = le.AppendUint64(le.AppendUint32(le.AppendUint32(list, 0), uint32(number(parts[1]))), number(parts[2]))
			continue
		}
		parts := strings.Split(element, ":")
		list = le.AppendUint64(append(list, rawUUID(parts[0])...), uint64(len(parts)-1))
		for _, interval := range parts[1:] {
			ends := strings.Split(interval, "-")
			list = le.AppendUint64(le.AppendUint64(list, number(ends[0])), number(ends[len(ends)-1])+1)
		}
	}
	now := time.Now()
	return slices.Concat([]byte(binlog.Magic), event(binlog.FormatDescriptionEvent, now, serverID, description), event(kind, now, serverID, list))
}

// A transactionID is a GTID. Its source is a server UUID, or on MariaDB a decimal server ID.
type transactionID struct {
	source string
	number uint64
}

func (id transactionID) mariadb() bool { return !strings.Contains(id.source, "-") }

func (id transactionID) set() gtid.Set {
	if id.mariadb() {
		return must(gtid.ParseMariaDB(fmt.Sprintf("0-%s-%d", id.source, id.number)))
	}
	return must(gtid.Parse(fmt.Sprintf("%s:%d", id.source, id.number)))
}

// after returns a server's executed set or position after this transaction.
func (id transactionID) after(executed gtid.Set) gtid.Set {
	if id.mariadb() {
		return id.set()
	}
	return executed.Union(id.set())
}

// queryPrefix is the fixed part of a Query event without status variables or a database.
const queryPrefix = 14

// encode returns the events of a transaction that commits now. stamp is the session's time, which is all that MariaDB logs.
func encode(id transactionID, stamp time.Time, statement string) []byte {
	if id.mariadb() {
		server := uint32(number(id.source))
		return slices.Concat(
			event(binlog.MariaDBGTIDEvent, stamp, server, append(le.AppendUint64(nil, id.number), make([]byte, 11)...)),
			event(binlog.AnnotateRowsEvent, stamp, server, []byte(statement)),
			event(binlog.XIDEvent, stamp, server, make([]byte, 8)))
	}
	query := event(binlog.QueryEvent, stamp, 1, append(make([]byte, queryPrefix), statement...))
	fields := le.AppendUint64(append([]byte{0}, rawUUID(id.source)...), id.number)
	fields = le.AppendUint64(append(fields, make([]byte, 17)...), uint64(time.Now().UnixMicro()))
	fields[len(fields)-1] = 0xfe // The timestamp has 7 bytes; 8 bytes of length follow.
	fields = le.AppendUint64(fields, uint64(binlog.HeaderSize+len(fields)+8+binlog.ChecksumSize+len(query)))
	return append(event(binlog.GTIDEvent, stamp, 1, fields), query...)
}

// decode is the inverse of encode for a series of transactions. It does not use the shipped scanner.
func decode(events []byte, visit func(id transactionID, statement string)) error {
	var id transactionID
	for len(events) > 0 {
		if len(events) < binlog.HeaderSize || int(le.Uint32(events[9:])) > len(events) || le.Uint32(events[9:]) < binlog.HeaderSize+binlog.ChecksumSize {
			return binlog.ErrTruncated
		}
		size := le.Uint32(events[9:])
		body := events[binlog.HeaderSize : size-binlog.ChecksumSize]
		switch binlog.EventType(events[4]) {
		case binlog.GTIDEvent:
			id = transactionID{fmt.Sprintf("%x-%x-%x-%x-%x", body[1:5], body[5:7], body[7:9], body[9:11], body[11:17]), le.Uint64(body[17:])}
		case binlog.MariaDBGTIDEvent:
			id = transactionID{fmt.Sprint(le.Uint32(events[5:])), le.Uint64(body)}
		case binlog.QueryEvent:
			visit(id, string(body[queryPrefix:]))
		case binlog.AnnotateRowsEvent:
			visit(id, string(body))
		}
		events = events[size:]
	}
	return nil
}
