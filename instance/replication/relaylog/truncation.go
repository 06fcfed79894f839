package relaylog

import (
	"context"
	"errors"
	"fmt"

	"cnmsql.co/operator/instance/server/binlogindex"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// ErrLocalWrite means that replication was not started, because it could skip a transaction whose GTID a local write has.
var ErrLocalWrite = errors.New("the server has transactions that it did not replicate since crash recovery truncated its binary log")

// truncation is a start of MariaDB that may have removed transactions of the successor's handoff.
type truncation struct {
	Handoff gtid.Set `json:"handoff"`
	// LastLog is the newest binary log file before that start.
	LastLog string `json:"lastLog"`
	// Recovered is the position after crash recovery; nil until it is read.
	Recovered *gtid.Set `json:"recovered,omitempty"`
	// WroteAfter is the position before a local write that was seen while the applier ran. A receiver skips a GTID of its
	// own server that is in the binary log, and gtid_slave_pos then advances as if it had been replicated.
	WroteAfter *gtid.Set `json:"wroteAfter,omitempty"`
}

// binaryLogs returns the names of the binary log files, oldest first. There is at least one.
func (g *Guard) binaryLogs() (binlogindex.Index, error) {
	names, err := binlogindex.Read(g.o.LogDir)
	if err == nil && names.Len() == 0 {
		err = errors.New("the index is empty")
	}
	if err != nil {
		return names, fmt.Errorf("listing the binary logs: %w", err)
	}
	return names, nil
}

// noteTruncation adds the recorded truncation, if any, to the facts.
func (g *Guard) noteTruncation(ctx context.Context, m *protocol.MySQL) error {
	d, _, err := g.record.get()
	if err != nil || d.Truncation == nil {
		return err
	}
	t := *d.Truncation
	if t.Recovered == nil {
		recovered, err := g.recovered(ctx, t.LastLog)
		if err != nil {
			return err
		}
		t.Recovered = &recovered
	}
	m.NoteTruncation(*t.Recovered, t.Handoff)
	switch r := m.Replication; {
	case t.WroteAfter != nil && !m.Writable():
		m.TruncatedAt, m.ReuseUndecided = t.WroteAfter, false
	case m.TruncatedAt != nil && !m.ReuseUndecided && r != nil && r.SQLRunning:
		t.WroteAfter = m.TruncatedAt
	}
	if t.Recovered != d.Truncation.Recovered || t.WroteAfter != d.Truncation.WroteAfter {
		// If the volume is full, the record still applies, and no step runs until it is saved.
		if err := g.record.add(debt{Truncation: &t}); err != nil {
			g.o.Log.Error(err, "recording the position after crash recovery")
		}
	}
	return nil
}

// recordTruncation precedes a start that truncates. If the server crashed again before it caught up, the first record
// stays: what it has logged since then is not part of the handoff.
func (g *Guard) recordTruncation(handoff gtid.Set) error {
	was, _, err := g.record.get()
	if err != nil {
		return err
	}
	d := debt{Position: handoff}
	if was.Truncation == nil || !was.Truncation.Handoff.Equal(handoff) {
		logs, err := g.binaryLogs()
		if err != nil {
			return err
		}
		d.Truncation = &truncation{Handoff: handoff, LastLog: logs.Active()}
	}
	return g.record.add(d)
}

// recovered reads the position from the first file that the server opened after crash recovery. Its current position
// may already include a local write. If recovery removed whole files, their names are used again.
func (g *Guard) recovered(ctx context.Context, lastLog string) (gtid.Set, error) {
	names, err := g.binaryLogs()
	if err != nil {
		return gtid.Set{}, err
	}
	first := names.Active()
	if n := names.Position(lastLog); n >= 0 && lastLog != first {
		first = names.Name(n + 1)
	}
	return mysql.PositionBefore(ctx, g.Server, first)
}

// refuseLocalWrite precedes every start of a thread, which would continue after the local write and so hide it.
func (g *Guard) refuseLocalWrite(ctx context.Context, m *protocol.MySQL) error {
	if err := g.noteTruncation(ctx, m); err != nil || m.TruncatedAt == nil {
		return err
	}
	return fmt.Errorf("starting replication: %w: it is at %s instead of %s", ErrLocalWrite, m.Executed, m.TruncatedAt)
}
