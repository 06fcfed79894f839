package errant

import (
	"bytes"
	"errors"
	"fmt"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/text/redact"
)

// decoder adds events to an Instance.
type decoder struct {
	*Instance
	limit int
}

func (d decoder) read(log []byte, flavor api.Flavor) error {
	p := replication.NewBinlogParser()
	p.SetFlavor(string(flavor))
	p.SetTimestampStringLocation(time.UTC)
	p.SetRenderJSONAsMySQLText(true)
	p.SetPayloadDecoderConcurrency(1)
	p.SetRowsEventDecodeFunc(decodeRows)
	err := p.ParseReader(bytes.NewReader(bytes.TrimPrefix(log, replication.BinLogFileHeader)), d.event)
	if e, ok := errors.AsType[*replication.EventError](err); ok { // Its own text has the whole event.
		return fmt.Errorf("decoding a %s: %.200s", e.Header.EventType, e.Err)
	}
	if err != nil && !d.Truncated {
		return fmt.Errorf("decoding the binary log: %w", err)
	}
	return nil
}

// decodeRows leaves an event without rows if it has an unknown column type, so that later events are still read.
func decodeRows(e *replication.RowsEvent, data []byte) error {
	if e.Decode(data) != nil {
		e.Rows = nil
	}
	return nil
}

func (d decoder) event(event *replication.BinlogEvent) error {
	switch e := event.Event.(type) {
	case *replication.GTIDEvent:
		return d.beginMySQL(e)
	case *replication.GtidTaggedLogEvent:
		return d.beginMySQL(&e.GTIDEvent)
	case *replication.MariadbGTIDEvent:
		d.begin(e.GTID.String(), time.Unix(int64(event.Header.Timestamp), 0))
	case *replication.TransactionPayloadEvent:
		for _, inner := range e.Events {
			if err := d.event(inner); err != nil {
				return err
			}
		}
	case *replication.QueryEvent:
		if text := string(e.Query); text != "BEGIN" && text != "COMMIT" {
			d.add(Change{Kind: Statement, Database: string(e.Schema), Statement: redact.Passwords(text)})
		}
	case *replication.ExecuteLoadQueryEvent:
		d.add(Change{Kind: Statement, Statement: "LOAD DATA /* not decoded */"})
	case *replication.RowsQueryEvent:
		d.add(Change{Kind: Annotation, Statement: redact.Passwords(string(e.Query))})
	case *replication.MariadbAnnotateRowsEvent:
		d.add(Change{Kind: Annotation, Statement: redact.Passwords(string(e.Query))})
	case *replication.RowsEvent:
		if e.Table != nil { // The server ends some statements with an empty event for no table.
			d.rows(e)
		}
	}
	return nil
}

func (d decoder) beginMySQL(e *replication.GTIDEvent) error {
	gtid, err := e.GTIDNext()
	if err == nil {
		d.begin(gtid.String(), e.ImmediateCommitTime())
	}
	return err
}

func (d decoder) begin(gtid string, commit time.Time) {
	if len(d.Transactions) == d.limit {
		d.Omitted++
		return
	}
	d.Transactions = append(d.Transactions, Transaction{GTID: gtid, Commit: commit.UTC(), Changes: []Change{}})
}

func (d decoder) add(c Change) {
	if d.Omitted > 0 || len(d.Transactions) == 0 {
		return
	}
	if t := &d.Transactions[len(d.Transactions)-1]; len(t.Changes) < d.limit {
		t.Changes = append(t.Changes, c)
	} else {
		t.Omitted++
	}
}

func (d decoder) rows(e *replication.RowsEvent) {
	c := Change{Kind: Undecoded, Database: string(e.Table.Schema), Table: string(e.Table.Table)}
	if len(e.Rows) == 0 {
		d.add(c)
	}
	for n := range e.Rows {
		switch kind := e.Type(); {
		case kind == replication.EnumRowsEventTypeInsert:
			c.Kind, c.After = Insert, columns(e, n)
		case kind == replication.EnumRowsEventTypeDelete:
			c.Kind, c.Before = Delete, columns(e, n)
		case n%2 == 0: // An update has two images.
			continue
		default:
			c.Kind, c.Before, c.After = Update, columns(e, n-1), columns(e, n)
		}
		d.add(c)
	}
}
