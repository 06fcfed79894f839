package relaylog

import (
	"bufio"
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"io"
	"os"
	"slices"

	"cnmsql.co/operator/internal/mysql/binlog"
)

// statement returns the XA statement that ends the step.
func (s step) statement() string {
	switch {
	case s.XA == binlog.XAPrepare:
		return "XA PREPARE " + s.XID.String()
	case s.commits:
		return "XA COMMIT " + s.XID.String()
	}
	return "XA ROLLBACK " + s.XID.String()
}

// finish runs the step in a session that does not write to the binary log.
func (s step) finish(ctx context.Context, session *sql.Conn) error {
	run := func(statements ...string) error {
		for _, statement := range statements {
			if _, err := session.ExecContext(ctx, statement); err != nil {
				return err
			}
		}
		return nil
	}
	if s.XA == binlog.XADecision {
		return run(s.statement())
	}
	// With pseudo_slave_mode, XA PREPARE detaches the transaction from the session.
	xid := s.XID.String()
	if err := run("SET SESSION pseudo_slave_mode = 1", binlog.Statement(s.file.preamble.Description), "XA START "+xid); err != nil {
		return err
	}
	if err := s.eachChange(func(statement string) error { return run(statement) }); err != nil {
		_ = run("XA END "+xid, "XA ROLLBACK "+xid) // If that fails, so does the next step.
		return err
	}
	return run("XA END "+xid, s.statement())
}

// eachChange visits statements that repeat the changes of an XA PREPARE.
func (s step) eachChange(visit func(statement string) error) error {
	f, err := os.Open(s.file.path)
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReader(io.NewSectionReader(f, s.from, s.to-s.from))
	// The server forgets the table maps after each BINLOG statement.
	var tableMaps []byte
	for previous := binlog.MariaDBGTIDEvent; ; {
		h, event, err := nextEvent(in)
		if err != nil {
			return err
		}
		switch h.Type {
		case binlog.TableMapEvent:
			if previous != binlog.TableMapEvent {
				tableMaps = nil
			}
			tableMaps = append(tableMaps, event...)
		case binlog.WriteRowsV1Event, binlog.UpdateRowsV1Event, binlog.DeleteRowsV1Event:
			err = visit(binlog.Statement(slices.Concat(tableMaps, event)))
		case binlog.AnnotateRowsEvent:
		case binlog.QueryEvent:
			if _, text, _ := binlog.SplitQuery(event[binlog.HeaderSize:]); !bytes.HasPrefix(text, []byte("XA END ")) {
				err = visit(binlog.Statement(event))
			}
		case binlog.XAPrepareEvent:
			return nil
		default:
			err = fmt.Errorf("an event of type %d cannot be repeated; the session must not set binlog_format", h.Type)
		}
		if previous = h.Type; err != nil {
			return err
		}
	}
}

// nextEvent reads a whole event.
func nextEvent(in *bufio.Reader) (binlog.Header, []byte, error) {
	head, err := in.Peek(binlog.HeaderSize)
	if err != nil {
		return binlog.Header{}, nil, err
	}
	h, err := binlog.ParseHeader(head)
	if err != nil {
		return h, nil, err
	}
	event := make([]byte, h.Size)
	_, err = io.ReadFull(in, event)
	return h, event, err
}
