package relaylog

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// location is an offset in a relay log file.
type location struct {
	file   string
	offset int64
}

func (l location) before(other location) bool {
	return cmp.Or(cmp.Compare(fileNumber(l.file), fileNumber(other.file)), cmp.Compare(l.offset, other.offset)) < 0
}

// backlog is what the relay log holds beyond the executed position.
type backlog struct {
	// received is the position after the last transaction that can be applied; empty if there is none.
	received gtid.Set
	// from and to enclose the first run of unapplied transactions. There are several runs if a parallel applier was
	// further ahead in one GTID domain than in another.
	from, to location
	// tails are where files stop being readable.
	tails []location
	// loss says why the relay log may have held more; empty if it did not.
	loss string
}

// scanner follows transactions across files: one can span a rotation, and a reconnect to the source.
type scanner struct {
	backlog
	// last is the highest sequence number of each domain that is executed or can be applied.
	last map[uint32]uint64
	// open is the transaction that began at began and has not ended.
	open  *binlog.MariaDBGTID
	began location
	// runEnded is set once to is final, gap once nothing more can be applied.
	runEnded, gap bool
	// firstOnly ends the scan with the first transaction that can be applied.
	firstOnly bool
}

func (s *scanner) done() bool { return s.gap || s.firstOnly && !s.received.IsEmpty() }

// scan reads the named files in order. Its error is one of the volume; bad content is described in the result.
func scan(dir fs.FS, names []string, executed gtid.Set) (backlog, error) {
	return new(scanner).run(dir, names, executed)
}

func (s *scanner) run(dir fs.FS, names []string, executed gtid.Set) (backlog, error) {
	s.last = map[uint32]uint64{}
	for element := range strings.FieldsFuncSeq(executed.String(), func(r rune) bool { return r == ',' }) {
		var domain, server uint32
		var sequence uint64
		if _, err := fmt.Sscanf(element, "%d-%d-%d", &domain, &server, &sequence); err != nil {
			return backlog{}, fmt.Errorf("reading the executed position %s: %w", executed, err)
		}
		s.last[domain] = sequence
	}
	for _, name := range names {
		if err := s.file(dir, name); err != nil {
			return backlog{}, fmt.Errorf("reading the relay log %s: %w", name, err)
		}
	}
	return s.backlog, nil
}

func (s *scanner) file(dir fs.FS, name string) error {
	if s.done() {
		return nil
	}
	f, err := dir.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		s.interrupt()
		s.loss = name + " is missing"
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	e := binlog.NewReader(f)
	for err == nil && !s.done() {
		err = s.event(e, name)
	}
	switch {
	case err == nil, errors.Is(err, io.EOF):
		return nil
	case errors.Is(err, binlog.ErrDamaged):
		s.loss = fmt.Sprintf("%s at offset %d is %v", name, e.Start(), err)
	case errors.Is(err, binlog.ErrTruncated):
	// A write that a crash interrupted was never flushed, so it was never acknowledged.
	default:
		return err
	}
	// The open transaction is cut too. Otherwise the next scan would complete it with the end of a later one.
	if s.open != nil {
		s.tails = append(s.tails, s.began)
	}
	if s.open == nil || s.began.file != name {
		s.tails = append(s.tails, location{name, e.Start()})
	}
	s.interrupt()
	return nil
}

// interrupt drops the open transaction and ends the run, so that the applier never enters what cannot be applied.
func (s *scanner) interrupt() {
	s.open, s.runEnded = nil, !s.received.IsEmpty()
}

func (s *scanner) event(e *binlog.Reader, name string) error {
	h, head, err := e.Next()
	if err != nil {
		return err
	}
	switch h.Type {
	case binlog.FormatDescriptionEvent, binlog.RotateEvent, binlog.StopEvent, binlog.GTIDListEvent, binlog.CheckpointEvent:
	case binlog.MariaDBGTIDEvent:
		g, err := binlog.ParseMariaDBGTID(head, e.Checksummed())
		if err != nil {
			return fmt.Errorf("%w: %w", binlog.ErrDamaged, err)
		}
		if s.open != nil {
			s.interrupt()
		}
		s.open, s.began = &g, location{name, e.Start()}
	default:
		if s.open == nil {
			s.interrupt() // The transaction's beginning was purged or cut.
		} else if s.open.EndsWith(head, e.Checksummed()) {
			s.complete(*s.open, location{name, e.End()})
			s.open = nil
		}
	}
	return nil
}

func (s *scanner) complete(g binlog.MariaDBGTID, end location) {
	switch last := s.last[g.Domain]; {
	case g.Sequence <= last:
		s.interrupt()
	case g.Sequence > last+1:
		// For example, a power loss undid commits whose relay log file was already purged.
		s.gap, s.loss = true, fmt.Sprintf("the transactions between number %d and %s are missing", last, g)
		return
	default:
		if s.received.IsEmpty() {
			s.from = s.began
		}
		if !s.runEnded {
			s.to = end
		}
		s.last[g.Domain], s.received = g.Sequence, s.received.Union(g.Position)
	}
	if len(s.last) == 1 {
		s.loss = "" // Nothing is missing up to here. With several domains, one transaction does not prove that.
	}
}
