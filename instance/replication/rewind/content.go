package rewind

import (
	"bufio"
	"io"
	"strings"

	"cnmsql.co/operator/internal/mysql/binlog"
)

// kind is how a transaction commits, and so whether crash recovery can undo it.
type kind int

const (
	// immediate took effect before it was logged, like a write to a MyISAM table, FLUSH or ANALYZE TABLE.
	immediate kind = iota
	// twoPhase is DML on InnoDB tables.
	twoPhase
	// empty only takes a GTID.
	empty
	atomicDDL
	// databaseDDL is atomic in the data dictionary, but an undone CREATE DATABASE leaves its directory behind. The same
	// statement from the new primary would then stop replication.
	databaseDDL
	// xaPrepare is XA PREPARE or XA COMMIT ... ONE PHASE.
	xaPrepare
	// xaDecision is XA COMMIT or XA ROLLBACK of a prepared transaction.
	xaDecision
)

// content is what the events of a transaction show.
type content struct {
	kind kind
	// xid identifies an XA transaction, as the server prints it.
	xid string
	// events counts those after the GTID event.
	events int
}

// headSize covers the status variables of a Query event and the beginning of its statement.
const headSize = 8 << 10

// contentReader reads the content of one transaction after another.
type contentReader struct {
	file   logFile
	in     *bufio.Reader
	walker binlog.Walker
}

func (r *contentReader) read(t located) (content, error) {
	checksummed, err := binlog.Checksummed(r.file.Description)
	if err != nil {
		return content{}, err
	}
	if r.in == nil {
		r.in = bufio.NewReader(nil)
	}
	r.in.Reset(io.NewSectionReader(r.file, t.offset, t.Length))
	var c content
	err = r.walker.WalkDecompressed(r.in, checksummed, c.add)
	return c, err
}

// add takes the next event. The last event decides the kind.
func (c *content) add(e *binlog.Event) error {
	c.kind = immediate
	switch e.Type {
	case binlog.GTIDEvent, binlog.TaggedGTIDEvent:
		return nil
	case binlog.XIDEvent:
		c.kind = twoPhase
	case binlog.XAPrepareEvent:
		c.kind = xaPrepare
	case binlog.QueryEvent:
		head, err := e.Body(headSize)
		if err != nil {
			return err
		}
		c.query(e.Header, head)
	default:
	}
	c.events++
	return nil
}

// query takes the beginning of a Query event. The server writes COMMIT and the XA statements itself, in one spelling.
func (c *content) query(h binlog.Header, head []byte) {
	// flagNoUse marks a statement whose database need not exist: CREATE, ALTER and DROP DATABASE.
	const flagNoUse = 8
	if binlog.IsAtomicDDL(head) {
		if c.kind = atomicDDL; h.Flags&flagNoUse != 0 {
			c.kind = databaseDDL
		}
		return
	}
	_, text, _ := binlog.SplitQuery(head)
	statement := string(text)
	if statement == "COMMIT" && c.events == 1 {
		c.kind = empty
	}
	if xa, is := strings.CutPrefix(statement, "XA "); is && c.events == 0 {
		var verb string
		if verb, c.xid, _ = strings.Cut(xa, " "); verb == "COMMIT" || verb == "ROLLBACK" {
			c.kind = xaDecision
		}
	}
}
