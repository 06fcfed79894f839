package samesession

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
)

const (
	comQuit       = 0x01
	comInitDB     = 0x02
	comQuery      = 0x03
	comFieldList  = 0x04
	comStatistics = 0x09
	comPing       = 0x0e
	comChangeUser = 0x11
	comPrepare    = 0x16
	comExecute    = 0x17
	comLongData   = 0x18
	comClose      = 0x19
	comResetStmt  = 0x1a
	comSetOption  = 0x1b
	comFetch      = 0x1c
	comReset      = 0x1f

	inTransaction = 0x01
	autocommit    = 0x02
	moreResults   = 0x08
	cursorExists  = 0x40
	lastRowSent   = 0x80
	outParameters = 0x1000
	stateChanged  = 0x4000
)

type command struct {
	code byte
	// slot names a prepared statement, whose ID differs between connections. last uses MariaDB's ID for the latest one.
	slot int
	last bool
	body string
	// size is the length to which the packet is padded with spaces.
	size int
	// file are the packets for LOCAL INFILE.
	file []string
	who  identity
	// fails is set if the server may refuse the command even in a new session.
	fails bool
}

func (m command) String() string {
	return fmt.Sprintf("%#02x slot %d %.200q %s", m.code, m.slot, m.body, m.who.user)
}

// A step's commands are sent together, before any response is read.
type step []command

type script []step

func do(parts ...script) script { return slices.Concat(parts...) }

func com(code byte, body string) script { return script{{{code: code, body: body}}} }

func q(statements ...string) (s script) {
	for _, text := range statements {
		s = append(s, com(comQuery, text)...)
	}
	return s
}

// with returns a copy in which each command is changed.
func (s script) with(change func(*command)) (out script) {
	for _, commands := range s {
		commands = slices.Clone(commands)
		for i := range commands {
			change(&commands[i])
		}
		out = append(out, commands)
	}
	return out
}

func failing(s script) script          { return s.with(func(m *command) { m.fails = true }) }
func second(s script) script           { return s.with(func(m *command) { m.slot = 1 }) }
func padded(s script, size int) script { return s.with(func(m *command) { m.size = size }) }
func pipelined(parts ...script) script { return script{slices.Concat(do(parts...)...)} }
func prepare(text string) script       { return com(comPrepare, text) }
func fetch(rows uint32) script         { return com(comFetch, string(le.AppendUint32(nil, rows))) }
func longData(data string) script      { return com(comLongData, "\x00\x00"+data) }
func changeUser(who identity) script   { return script{{{code: comChangeUser, who: who}}} }

func load(file ...string) script {
	return script{{{code: comQuery, body: "LOAD DATA LOCAL INFILE 'rows' INTO TABLE t (v)", file: file}}}
}

type parameter struct {
	kind  byte
	value []byte
}

var null, streamed = parameter{kind: 6}, parameter{kind: 0xfc}

func integer(n uint64) parameter { return parameter{8, le.AppendUint64(nil, n)} }
func text(s string) parameter    { return parameter{0xfd, appendSized(nil, []byte(s))} }

func execute(values ...parameter) script        { return execution(0, 1, values) }
func executeUntyped(values ...parameter) script { return execution(0, 0, values) }
func openCursor(values ...parameter) script     { return execution(1, 1, values) }

func execution(cursor, typed byte, values []parameter) script {
	p := []byte{cursor, 1, 0, 0, 0}
	nulls := make([]byte, (len(values)+7)/8)
	var types, data []byte
	for i, v := range values {
		if v.kind == null.kind {
			nulls[i/8] |= 1 << (i % 8)
		}
		if typed == 1 {
			types = append(types, v.kind, 0)
		}
		data = append(data, v.value...)
	}
	if len(values) > 0 {
		p = slices.Concat(p, nulls, []byte{typed}, types, data)
	}
	return com(comExecute, string(p))
}

func (c *client) encode(m command) []byte {
	p := []byte{m.code}
	switch m.code {
	case comExecute, comLongData, comClose, comResetStmt, comFetch:
		id := cmp.Or(c.statements[m.slot], math.MaxInt32)
		if m.last {
			id = math.MaxUint32
		}
		p = le.AppendUint32(p, id)
	case comChangeUser:
		p = appendSized(append(p, m.who.user+"\x00"...), c.scramble(m.who.password))
		p = c.appendPlugin(append(append(p, m.who.schema...), 0, cmp.Or(m.who.collation, 45), 0))
	}
	p = append(p, m.body...)
	return append(p, bytes.Repeat([]byte{' '}, max(0, m.size-len(p)))...)
}

// response has every byte that the server returned, except statement IDs, statistics and the login exchange.
type response struct {
	packets, rows [][]byte
	err           error
}

func (r response) equal(other response) bool {
	return number(r.err) == number(other.err) && (r.err == nil) == (other.err == nil) &&
		errors.Is(r.err, errSequence) == errors.Is(other.err, errSequence) && slices.EqualFunc(r.packets, other.packets, samePacket)
}

// samePacket accepts any text in a row of SHOW WARNINGS for error 1243, because it has the server's statement ID.
func samePacket(a, b []byte) bool {
	unknownStatement := []byte("\x05Error\x041243")
	return bytes.Equal(a, b) || bytes.HasPrefix(a, unknownStatement) && bytes.HasPrefix(b, unknownStatement)
}

func (r response) String() string {
	var b strings.Builder
	for _, p := range r.packets[:min(len(r.packets), 3)] {
		fmt.Fprintf(&b, "%.120q ", p)
	}
	return fmt.Sprint(b.String(), r.err)
}

// value is the first column of the first row of a text result.
func (r response) value() string {
	if len(r.rows) == 0 || r.rows[0][0] == 0xfb {
		return ""
	}
	n, rest := cutInt(r.rows[0])
	return string(rest[:n])
}

func (c *client) query(text string) response { return c.start(q(text)[0])()[0] }

// start sends a step, and returns the function that reads its responses.
func (c *client) start(s step) func() []response {
	var out, sequences []byte
	for _, m := range s {
		c.sequence = 0
		out = c.frame(out, c.encode(m))
		sequences = append(sequences, c.sequence)
	}
	c.send(out)
	return func() (all []response) {
		for i, m := range s {
			c.sequence = sequences[i]
			r := reader{client: c, statement: m.code == comQuery || m.code == comExecute}
			r.respond(m)
			c.failed = c.failed || r.err != nil
			all = append(all, r.response)
		}
		return all
	}
}

const eofSize = 5

// fields splits an OK or EOF packet.
func fields(p []byte) (status, warnings, tail []byte) {
	if len(p) == eofSize {
		return p[3:], p[1:3], nil
	}
	_, p = cutInt(p[1:])
	_, p = cutInt(p)
	return p[:2], p[2:4], p[4:]
}

func (c *client) readStatus(p []byte) {
	status, _, _ := fields(p)
	c.status = le.Uint16(status)
}

// reader reads one response. After an error it reads nothing more.
type reader struct {
	*client
	response
	statement bool
}

// readStatus also removes from the last packet what the server repeats of earlier statements, and a drain may drop:
// the warning count if this command is no statement, and the tracker's report after a failure.
func (r *reader) readStatus(p []byte) {
	r.client.readStatus(p)
	status, warnings, tail := fields(p)
	if !r.statement {
		clear(warnings)
	}
	if r.failed {
		le.PutUint16(status, r.status&^stateChanged)
		r.packets[len(r.packets)-1] = p[:len(p)-len(tail)]
		r.failed = len(p) == eofSize || r.status&inTransaction != 0
	}
}

func (r *reader) next() (p []byte, ok bool) {
	if r.err == nil {
		if p, r.err = r.read(); r.err == nil {
			r.packets = append(r.packets, p)
		}
	}
	return p, r.err == nil
}

func (r *reader) respond(m command) {
	switch m.code {
	case comClose:
		delete(r.busy, m.slot)
	case comLongData:
		r.busy[m.slot] = true
	case comStatistics:
		_, r.err = r.read()
	case comFieldList:
		r.readRows()
	case comFetch:
		if r.readRows(); r.err == nil && r.status&lastRowSent != 0 {
			delete(r.busy, m.slot)
		}
	case comPrepare:
		if p, ok := r.next(); ok {
			r.statements[m.slot] = le.Uint32(p[1:])
			clear(p[1:5])
			r.readColumns(int(le.Uint16(p[7:])))
			r.readColumns(int(le.Uint16(p[5:])))
		}
	case comChangeUser:
		var p []byte
		if p, r.err = r.authenticate(m.who.password); r.err == nil {
			r.packets = append(r.packets, p)
			r.readStatus(p)
			clear(r.busy)
		}
	case comExecute, comResetStmt:
		delete(r.busy, m.slot)
		if r.readResults(m); r.err == nil && r.status&cursorExists != 0 {
			r.busy[m.slot] = true
		}
	case comReset:
		clear(r.busy)
		r.readResults(m)
	default:
		r.readResults(m)
	}
}

func (r *reader) readResults(m command) {
	for p, ok := r.next(); ok; p, ok = r.next() {
		switch p[0] {
		case 0, 0xfe:
			r.readStatus(p)
		case 0xfb:
			for _, part := range m.file {
				r.write([]byte(part))
			}
			r.write(nil)
			continue
		default:
			n, _ := cutInt(p)
			r.status &^= cursorExists | outParameters
			r.readColumns(n)
			announced := r.status
			if announced&cursorExists == 0 || m.code != comExecute {
				r.readRows()
			}
			if announced&outParameters != 0 { // MySQL's last EOF does not announce the OK that follows
				continue
			}
		}
		if r.status&moreResults == 0 {
			return
		}
	}
}

func (r *reader) readColumns(n int) {
	for range n {
		r.next()
	}
	if n > 0 && r.caps&capDeprecateEOF == 0 {
		if p, ok := r.next(); ok {
			r.readStatus(p)
		}
	}
}

func (r *reader) readRows() {
	for p, ok := r.next(); ok; p, ok = r.next() {
		if p[0] == 0xfe && len(p) < maxFrame {
			r.readStatus(p)
			return
		}
		r.rows = append(r.rows, p)
	}
}
