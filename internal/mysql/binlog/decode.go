package binlog

import (
	"encoding/hex"
	"math/bits"
	"strconv"
	"strings"
	"time"

	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/packet"
)

// decoder reads the body of an event.
type decoder struct{ packet.Decoder }

func newDecoder(body []byte) decoder { return decoder{packet.Decoder{Rest: body}} }

// varint reads an integer of MySQL's serialization library: the low one bits of the first byte count the further bytes.
func (d *decoder) varint() uint64 {
	first := d.Fixed(1)
	more := bits.TrailingZeros64(^first)
	if more == 8 {
		return d.Fixed(8)
	}
	return (first | d.Fixed(more)<<8) >> (more + 1)
}

// signed reads a varint whose lowest bit is the sign.
func (d *decoder) signed() int64 {
	v := d.varint()
	return int64(v>>1) ^ -int64(v&1)
}

// tag reads a GTID tag, which may be empty.
func (d *decoder) tag() string {
	tag := string(d.Bytes(d.varint()))
	// Separators or a leading digit would change the meaning of the set's text.
	if strings.ContainsAny(tag, ":,- \t\r\n") || tag != "" && tag[0] <= '9' {
		d.Short = true
	}
	return tag
}

// gtidFields are the fields of either kind of GTID event.
type gtidFields struct {
	source                                []byte
	tag                                   string
	number, lastCommitted, sequenceNumber int64
	commitMicros, length                  uint64
}

func (d *decoder) untagged() (f gtidFields) {
	const hasOriginal = 1 << 55
	d.Bytes(1) // flags
	f.source, f.number = d.Bytes(16), int64(d.Fixed(8))
	d.Bytes(1) // type of the logical clock
	f.lastCommitted, f.sequenceNumber = int64(d.Fixed(8)), int64(d.Fixed(8))
	if f.commitMicros = d.Fixed(7); f.commitMicros&hasOriginal != 0 {
		f.commitMicros = d.Fixed(7)
	}
	f.length = d.Number()
	return f
}

// tagged reads numbered fields in ascending order, up to transaction_length.
func (d *decoder) tagged() (f gtidFields) {
	for range 3 { // format version, size, last field that must be understood
		d.varint()
	}
	for !d.Short {
		switch d.varint() {
		case 0: // flags
			d.varint()
		case 1:
			f.source = make([]byte, 16)
			for i := range f.source {
				f.source[i] = byte(d.varint())
			}
		case 2:
			f.number = d.signed()
		case 3:
			f.tag = d.tag()
		case 4:
			f.lastCommitted = d.signed()
		case 5:
			f.sequenceNumber = d.signed()
		case 6, 7: // the immediate commit time, then the original one if it differs
			f.commitMicros = d.varint()
		case 8:
			f.length = d.varint()
			return f
		default:
			d.Short = true
		}
	}
	return f
}

// decodeGTID decodes the body of a GTID event.
func decodeGTID(h Header, body []byte) (Transaction, error) {
	d := newDecoder(body)
	var f gtidFields
	if h.Type == TaggedGTIDEvent {
		f = d.tagged()
	} else {
		f = d.untagged()
	}
	if d.Short || f.source == nil || f.number < 1 || int64(f.length) < int64(h.Size) {
		return Transaction{}, malformed("a GTID event is incomplete or invalid")
	}
	text := appendSource(make([]byte, 0, 96), f.source, f.tag)
	set, err := gtid.Parse(string(strconv.AppendInt(append(text, ':'), f.number, 10)))
	if err != nil {
		return Transaction{}, malformed("a GTID event is invalid: %v", err)
	}
	return Transaction{
		GTID: set, Commit: time.UnixMicro(int64(f.commitMicros)).UTC(), Length: int64(f.length),
		LastCommitted: f.lastCommitted, SequenceNumber: f.sequenceNumber,
	}, nil
}

// decodeSet decodes the body of a Previous_gtids event.
func decodeSet(body []byte) (gtid.Set, error) {
	d := newDecoder(body)
	sources := d.Fixed(8)
	// A set with tags has the format number 1 in the first and last byte of the count.
	tags := sources>>56 == 1
	if tags {
		sources = sources << 8 >> 16
	}
	var text []byte
	for ; sources > 0 && !d.Short; sources-- {
		source, tag := d.Bytes(16), ""
		if tags {
			tag = d.tag()
		}
		intervals := d.Fixed(8)
		if d.Short || intervals == 0 {
			continue
		}
		if len(text) > 0 {
			text = append(text, ',')
		}
		text = appendSource(text, source, tag)
		for ; intervals > 0 && !d.Short; intervals-- {
			text = strconv.AppendUint(append(text, ':'), d.Fixed(8), 10)
			text = strconv.AppendUint(append(text, '-'), d.Fixed(8)-1, 10)
		}
	}
	set, err := gtid.Parse(string(text))
	if d.Short || err != nil {
		return gtid.Set{}, malformed("the Previous_gtids event is incomplete or invalid")
	}
	return set, nil
}

func appendSource(text, uuid []byte, tag string) []byte {
	for i, group := range [...][]byte{uuid[:4], uuid[4:6], uuid[6:8], uuid[8:10], uuid[10:]} {
		if i > 0 {
			text = append(text, '-')
		}
		text = hex.AppendEncode(text, group)
	}
	if tag != "" {
		text = append(append(text, ':'), tag...)
	}
	return text
}

// ParseGTID decodes a whole event of type GTIDEvent or TaggedGTIDEvent and verifies its checksum.
func ParseGTID(event []byte, checksummed bool) (Transaction, error) {
	h, err := ParseHeader(event)
	if err != nil {
		return Transaction{}, err
	}
	fields, err := body(event, checksummed)
	if err != nil {
		return Transaction{}, err
	}
	return decodeGTID(h, fields)
}
