package binlog_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"testing"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/protocol"
)

// framed returns an event with a body.
func framed(kind binlog.EventType, body []byte, checksummed bool) []byte {
	event := append(make([]byte, binlog.HeaderSize), body...)
	event[4] = byte(kind)
	if !checksummed {
		binary.LittleEndian.PutUint32(event[9:], uint32(len(event)))
		return event
	}
	binary.LittleEndian.PutUint32(event[9:], uint32(len(event)+binlog.ChecksumSize))
	return binary.LittleEndian.AppendUint32(event, crc32.ChecksumIEEE(event))
}

func TestReaderDistinguishesAnInterruptedWriteFromDamage(t *testing.T) {
	p, err := binlog.ReadPreamble(bytes.NewReader(sample(t, "crc32")))
	check(t, err)
	preamble, err := binlog.NewPreamble(p.Description)
	check(t, err)
	event, zeros := framed(binlog.WriteRowsEvent, bytes.Repeat([]byte("row"), 200_000), true), make([]byte, 100)
	whole := slices.Concat(preamble, event)
	for name, c := range map[string]struct {
		tail []byte
		want error
	}{
		"nothing":                     {nil, io.EOF},
		"part of a header":            {event[:7], binlog.ErrTruncated},
		"only a header":               {event[:binlog.HeaderSize], binlog.ErrTruncated},
		"part of a checksum":          {event[:len(event)-1], binlog.ErrTruncated},
		"zeros":                       {zeros, binlog.ErrTruncated},
		"an event after zeros":        {slices.Concat(zeros, event), binlog.ErrDamaged},
		"an event that ends in zeros": {slices.Concat(event[:len(event)-len(zeros)], zeros), binlog.ErrDamaged},
	} {
		r := binlog.NewReader(bytes.NewReader(slices.Concat(whole, c.tail)))
		for err = nil; err == nil; {
			_, _, err = r.Next()
		}
		both := errors.Is(err, binlog.ErrTruncated) && errors.Is(err, binlog.ErrDamaged)
		if !errors.Is(err, c.want) || both || r.Start() != int64(len(whole)) {
			t.Errorf("%s: %v at %d, want %v at %d", name, err, r.Start(), c.want, len(whole))
		}
	}
}

func TestWalkerOpensOnlyTheOuterPayload(t *testing.T) {
	payload := func(events []byte, checksummed bool) []byte {
		return framed(binlog.TransactionPayloadEvent, append([]byte{0}, events...), checksummed)
	}
	xid := framed(binlog.XIDEvent, nil, false)
	events := payload(slices.Concat(xid, payload(xid, false)), true)
	var w binlog.Walker
	defer w.Close()
	var got []binlog.EventType
	check(t, w.WalkDecompressed(bytes.NewReader(events), true, func(e *binlog.Event) error { got = append(got, e.Type); return nil }))
	if want := []binlog.EventType{binlog.XIDEvent, binlog.TransactionPayloadEvent}; !slices.Equal(got, want) {
		t.Errorf("visited %v, want %v", got, want)
	}
}

func TestWalkerRefusesAnIncompleteEvent(t *testing.T) {
	event := framed(binlog.QueryEvent, []byte("body"), true)
	inputs := [][]byte{append(framed(binlog.XIDEvent, nil, false), "next"...)} // Its size leaves out the checksum.
	for n := 1; n < len(event); n++ {
		inputs = append(inputs, event[:n])
	}
	for _, in := range inputs {
		err := new(binlog.Walker).Walk(bytes.NewReader(in), true, func(e *binlog.Event) error { _, err := e.Body(2); return err })
		if protocol.CauseOf(err) != protocol.CauseBinlogUnreadable || errors.Is(err, binlog.ErrTruncated) {
			t.Errorf("%x: %v", in, err)
		}
	}
}
