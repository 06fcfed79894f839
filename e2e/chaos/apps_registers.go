package main

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"sync"
	"time"

	"cnmsql.co/operator/e2e/chaos/judge"
)

// registersAtOnce is how many registers a round uses. Each round has its own, which keeps Porcupine's work bounded.
const registersAtOnce = 3

// registers records the reads and compare-and-sets of the current round.
type registers struct {
	mu sync.Mutex
	// first is the round's first register. turn spreads the operations, and value is the last one that was handed out.
	first, turn int
	value       int64
	history     []*judge.Operation
}

// registerSchema returns the statements that create the registers of all rounds. They may run twice.
func registerSchema(rounds int) []string {
	rows := make([]string, (rounds+1)*registersAtOnce)
	for id := range rows {
		rows[id] = fmt.Sprintf("(%d, 0)", id)
	}
	return []string{
		"CREATE TABLE IF NOT EXISTS registers (id INT PRIMARY KEY, value BIGINT NOT NULL)",
		"INSERT IGNORE INTO registers VALUES " + strings.Join(rows, ", "),
	}
}

// readOnly reads a register.
func (r *registers) readOnly(ctx context.Context, a *app) error {
	return r.read(ctx, a, func(*sql.Conn, judge.Operation) error { return nil })
}

// swap reads a register, and replaces that value with a new one in the same session.
func (r *registers) swap(ctx context.Context, a *app) error {
	return r.read(ctx, a, func(conn *sql.Conn, read judge.Operation) error {
		// It is recorded before it is sent, because others may read its value before it returns.
		op := &judge.Operation{Client: read.Client, Server: read.Server, Register: read.Register, Old: read.Value, Call: time.Now()}
		r.mu.Lock()
		r.value++
		op.Value = r.value
		r.mu.Unlock()
		r.add(op)
		a.count(attempted)
		result, err := conn.ExecContext(ctx, fmt.Sprintf("UPDATE registers SET value = %d WHERE id = %d AND value = %d", op.Value, op.Register, op.Old))
		if err != nil {
			return err
		}
		changed, err := result.RowsAffected()
		if err != nil {
			return err
		}
		a.count(succeeded)
		r.mu.Lock()
		defer r.mu.Unlock()
		op.Outcome, op.Return = judge.Mismatched, time.Now()
		if changed == 1 {
			op.Outcome = judge.Swapped
		}
		return nil
	})
}

// read reads the next register, and then calls then with the same connection.
func (r *registers) read(ctx context.Context, a *app, then func(*sql.Conn, judge.Operation) error) error {
	a.count(attempted)
	conn, err := a.pool.Conn(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	r.mu.Lock()
	r.turn++
	op := judge.Operation{Client: a.String(), Register: r.first + r.turn%registersAtOnce, Outcome: judge.Read, Call: time.Now()}
	r.mu.Unlock()
	query := fmt.Sprintf("SELECT value, CONCAT(@@hostname, IF(@@read_only, ' (read-only)', '')) FROM registers WHERE id = %d", op.Register)
	if err := conn.QueryRowContext(ctx, query).Scan(&op.Value, &op.Server); err != nil {
		return err
	}
	op.Return = time.Now()
	r.add(&op)
	a.count(succeeded)
	return then(conn, op)
}

// add records an operation, unless the round of its register is over.
func (r *registers) add(op *judge.Operation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if op.Register >= r.first {
		r.history = append(r.history, op)
	}
}

// endRound returns the round's history, and moves the applications to new registers.
func (r *registers) endRound() []judge.Operation {
	r.mu.Lock()
	defer r.mu.Unlock()
	history := make([]judge.Operation, len(r.history))
	for i, op := range r.history {
		history[i] = *op
	}
	r.first, r.history = r.first+registersAtOnce, nil
	return history
}
