package binlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// EndProbeSize is how much of an event MariaDBGTID.EndsWith needs, in bytes. No COMMIT or ROLLBACK event is larger.
const EndProbeSize = 4 << 10

var errEncrypted = malformed("the file is encrypted: encrypt_binlog must be OFF")

// IsMariaDB reports whether MariaDB wrote a format description event.
func IsMariaDB(description []byte) bool {
	const versionAt, versionSize = HeaderSize + 2, 50
	return len(description) >= versionAt+versionSize && bytes.Contains(description[versionAt:versionAt+versionSize], []byte("MariaDB"))
}

// MariaDBGTID is the event that begins a MariaDB transaction.
type MariaDBGTID struct {
	Domain, ServerID uint32
	Sequence         uint64
	// Position is the three as a set.
	Position gtid.Set
	// Standalone marks a transaction of one statement without COMMIT, such as DDL or XA COMMIT.
	Standalone bool
	// Transactional marks a transaction that can be rolled back completely.
	Transactional bool
	// CommitID is the same for the transactions of one commit group. It is 0 for one that committed alone.
	CommitID uint64
	// XA is the step of an XA transaction that this is, and XID names that transaction.
	XA  XAStep
	XID XID
}

// XAStep is one of the two halves of an XA transaction. Its values are the flags of the GTID event.
type XAStep byte

// The steps. XA COMMIT ... ONE PHASE is logged as an ordinary transaction.
const (
	NotXA XAStep = 0
	// XAPrepare has the changes, and XADecision is XA COMMIT or XA ROLLBACK.
	XAPrepare  XAStep = 64
	XADecision XAStep = 128
)

// XID identifies an XA transaction. GTRID and BQual are any bytes.
type XID struct {
	GTRID, BQual string
	Format       uint32
}

// String returns the XID as the XA statements take it.
func (x XID) String() string { return fmt.Sprintf("X'%x',X'%x',%d", x.GTRID, x.BQual, x.Format) }

// ParseMariaDBGTID decodes a whole event of type MariaDBGTIDEvent and verifies its checksum.
func ParseMariaDBGTID(event []byte, checksummed bool) (MariaDBGTID, error) {
	h, err := ParseHeader(event)
	if err != nil {
		return MariaDBGTID{}, err
	}
	fields, err := body(event, checksummed)
	if err != nil {
		return MariaDBGTID{}, err
	}
	d := newDecoder(fields)
	g := d.mariaDBGTID()
	g.ServerID = h.ServerID
	g.Position, err = gtid.ParseMariaDB(g.String())
	if err != nil || d.Short || h.Type != MariaDBGTIDEvent || g.Sequence == 0 {
		return MariaDBGTID{}, malformed("a GTID event is incomplete or invalid")
	}
	return g, nil
}

// mariaDBGTID reads the body of a GTID event up to its extra flags.
func (d *decoder) mariaDBGTID() MariaDBGTID {
	const flagStandalone, flagCommitID, flagTransactional, flagDDL = 1, 2, 4, 32
	g := MariaDBGTID{Sequence: d.Fixed(8), Domain: uint32(d.Fixed(4))}
	flags := d.Fixed(1)
	g.Standalone, g.Transactional = flags&flagStandalone != 0, flags&(flagStandalone|flagTransactional|flagDDL) == flagTransactional
	if flags&flagCommitID != 0 {
		g.CommitID = d.Fixed(8)
	}
	if g.XA = XAStep(flags) & (XAPrepare | XADecision); g.XA != NotXA {
		format, gtrid, bqual := d.Fixed(4), d.Fixed(1), d.Fixed(1)
		g.XID = XID{Format: uint32(format), GTRID: string(d.Bytes(gtrid)), BQual: string(d.Bytes(bqual))}
	}
	return g
}

// SessionOf returns the connection ID in the body of a Query event or, from MariaDB 11.5 on, of a GTID event. It is 0 if
// there is none.
func SessionOf(kind EventType, body []byte) uint64 {
	const extraEngines, extraAlterEnd, extraSession = 1, 4 | 8, 16
	d := newDecoder(body)
	if kind == MariaDBGTIDEvent {
		d.mariaDBGTID()
		extra := d.Fixed(1)
		if extra&extraSession == 0 {
			return 0
		}
		d.Bytes(extra&extraEngines + 8*min(extra&extraAlterEnd, 1))
	}
	return d.Fixed(4)
}

func (g MariaDBGTID) String() string {
	return fmt.Sprintf("%d-%d-%d", g.Domain, g.ServerID, g.Sequence)
}

// EndsWith reports whether an event after the GTID event is the transaction's last. head is the whole event, or at
// least its first EndProbeSize bytes. Events that only a relay log has inside a transaction must not be passed.
func (g MariaDBGTID) EndsWith(head []byte, checksummed bool) bool {
	h, err := ParseHeader(head)
	switch {
	case err != nil:
		return false
	case g.Standalone:
		return !slices.Contains([]EventType{IntvarEvent, RandEvent, UserVarEvent, TableMapEvent, AnnotateRowsEvent}, h.Type)
	case h.Type != QueryEvent || int64(h.Size) > int64(len(head)):
		// The server compresses no statement as short as COMMIT or ROLLBACK.
		return h.Type == XIDEvent || h.Type == XAPrepareEvent
	}
	fields := head[HeaderSize:h.Size]
	if checksummed {
		fields = fields[:max(len(fields)-ChecksumSize, 0)]
	}
	_, statement, ok := SplitQuery(fields)
	return ok && (string(statement) == "COMMIT" || string(statement) == "ROLLBACK")
}

// SplitQuery decodes the body of a Query event: thread (4), seconds (4), length of the database (1), error (2), length
// of the status (2), status, database, NUL, statement.
func SplitQuery(b []byte) (database, statement []byte, ok bool) {
	const fixed = 13
	if len(b) < fixed {
		return nil, nil, false
	}
	start := fixed + int(binary.LittleEndian.Uint16(b[11:]))
	end := start + int(b[8])
	if len(b) <= end {
		return nil, nil, false
	}
	return b[start:end], b[end+1:], true
}

// decodeGTIDList turns the body of a Gtid_list event into a position. The list has an entry for each server that wrote
// in a domain; under gtid_strict_mode the highest number is the latest.
func decodeGTIDList(body []byte) (gtid.Set, error) {
	const countMask = 1<<28 - 1 // The other bits are flags.
	d := newDecoder(body)
	latest := map[uint32]MariaDBGTID{}
	for n := d.Fixed(4) & countMask; n > 0 && !d.Short; n-- {
		g := MariaDBGTID{Domain: uint32(d.Fixed(4)), ServerID: uint32(d.Fixed(4)), Sequence: d.Fixed(8)}
		if g.Sequence >= latest[g.Domain].Sequence {
			latest[g.Domain] = g
		}
	}
	var elements []string
	for g := range maps.Values(latest) {
		elements = append(elements, g.String())
	}
	position, err := gtid.ParseMariaDB(strings.Join(elements, ","))
	if d.Short || err != nil {
		return gtid.Set{}, malformed("the Gtid_list event is incomplete or invalid")
	}
	return position, nil
}
