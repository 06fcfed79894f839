package wire

import (
	"bytes"
	"fmt"
)

// Response follows a server's response to one command, from the heads of its packets.
type Response struct {
	// Status is the last one reported, if HasStatus. An error reports none.
	Status    Status
	HasStatus bool
	Warnings  uint16
	// Err is the error that ended the response. Its message may be truncated.
	Err *Error
	// Negative is whether the last result set has no row other than a single 0 or NULL.
	Negative bool
	// StatementID and Parameters answer COM_STMT_PREPARE.
	StatementID uint32
	Parameters  int

	stage          stage
	left           uint64 // definitions
	okEnds, cursor bool
}

type stage uint8

const (
	done stage = iota
	result
	columns
	endOfColumns
	rows
	prepared
	definitions
)

// Part is what a packet of a response means to a relay.
type Part uint8

// The parts of a response.
const (
	Other    Part = iota
	Row           // of a result set
	Upload        // the client sends a file next, up to an empty packet
	Prepared      // it has the statement ID
)

// firstStages has every command that can be relayed.
var firstStages = map[Command]stage{
	Quit: done, SendLongData: done, CloseStatement: done,
	Query: result, Execute: result, InitDB: result, Ping: result, ResetStatement: result, ResetConnection: result,
	SetOption: result, Refresh: result, Shutdown: result, Debug: result, ProcessInfo: result, ProcessKill: result,
	Sleep: result, RegisterReplica: result, ChangeUser: result,
	Fetch: rows, FieldList: rows, BinlogDump: rows, BinlogDumpGTID: rows,
	Prepare: prepared, Statistics: definitions,
}

// Known reports whether the command can be relayed.
func (c Command) Known() bool {
	_, known := firstStages[c]
	return known
}

// Answered reports whether a server responds to the command.
func (c Command) Answered() bool { return firstStages[c] != done || !c.Known() }

// Expect returns the Response to the command whose payload begins with head.
func Expect(head []byte, agreed Capability) Response {
	const cursorFlags = 5 // offset
	command := Command(head[0])
	return Response{
		stage: firstStages[command], left: 1, okEnds: agreed&deprecateEOF != 0,
		cursor: command == Execute && len(head) > cursorFlags && head[cursorFlags]&1 != 0,
	}
}

// Done reports whether the response is complete.
func (r *Response) Done() bool { return r.stage == done }

// OpenedCursor reports whether rows are left to fetch. The flag alone may be that of a routine's own cursor.
func (r *Response) OpenedCursor() bool { return r.cursor && r.Err == nil && r.Status.Has(CursorExists) }

// Next takes the next packet.
func (r *Response) Next(h Head) (Part, error) {
	if len(h.Data) == 0 {
		return Other, fmt.Errorf("%w: the server sent an empty packet", ErrMalformed)
	}
	if h.Data[0] == MarkError {
		r.Err, r.stage = ParseError(h.Data), done
		return Other, nil
	}
	d, part := newDecoder(h.Data), Other
	switch r.stage {
	case result:
		part = r.beginResult(&d)
	case columns, definitions:
		r.countDefinition()
	case endOfColumns:
		r.readStatus(&d)
		if r.stage = rows; r.OpenedCursor() && !r.Status.Has(MoreResults) {
			r.stage = done
		}
	case rows:
		// A row begins with this byte only if its first value fills a frame.
		if h.Data[0] != markEOF || h.Length == MaxFrame {
			r.Negative = r.Negative && zeroOrNull(h.Data)
			return Row, nil
		}
		r.endResult(&d)
	case prepared:
		r.readPrepared(&d)
		part = Prepared
	case done:
	}
	return part, d.check("the server's response")
}

func zeroOrNull(row []byte) bool {
	const binaryHead = 2 // a zero, and the bitmap of NULLs
	if row[0] == 0 && len(row) >= binaryHead {
		return len(bytes.TrimLeft(row[binaryHead:], "\x00")) == 0
	}
	return string(row) == "\x010" || string(row) == "\xfb"
}

func (r *Response) beginResult(d *decoder) Part {
	switch d.Rest[0] {
	case MarkOK, markEOF:
		r.endResult(d)
	case markUpload:
		return Upload
	default:
		r.stage, r.left, r.Negative = columns, d.Number(), true
	}
	return Other
}

func (r *Response) countDefinition() {
	switch r.left--; {
	case r.left > 0:
	case r.stage == definitions:
		r.stage = done
	case r.okEnds:
		r.stage = rows
	default:
		r.stage = endOfColumns
	}
}

func (r *Response) endResult(d *decoder) {
	// An OK follows a procedure's OUT parameters, but MySQL announces it only in the EOF before their row.
	announced := r.stage == rows && r.Status.Has(outParameters)
	r.readStatus(d)
	if r.stage = done; announced || r.Status.Has(MoreResults) {
		r.stage = result
	}
}

func (r *Response) readStatus(d *decoder) {
	const eofSize = 5 // an OK packet is longer
	r.HasStatus = true
	isEOF := len(d.Rest) == eofSize
	d.Bytes(1)
	if isEOF {
		r.Warnings, r.Status = uint16(d.Fixed(2)), Status(d.Fixed(2))
		return
	}
	d.Number() // affected rows
	d.Number() // insert ID
	r.Status, r.Warnings = Status(d.Fixed(2)), uint16(d.Fixed(2))
}

func (r *Response) readPrepared(d *decoder) {
	d.Bytes(1)
	r.StatementID = uint32(d.Fixed(4))
	fields, parameters := d.Fixed(2), d.Fixed(2)
	r.Parameters, r.left = int(parameters), fields+parameters
	if !r.okEnds {
		r.left += min(fields, 1) + min(parameters, 1)
	}
	if r.stage = definitions; r.left == 0 {
		r.stage = done
	}
}
