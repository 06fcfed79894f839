package judge

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/anishathalye/porcupine"
)

// Outcome is what a client learned about its operation on a register.
type Outcome int

// The outcomes. A read without an answer is not recorded.
const (
	// Unknown is a compare-and-set that failed, timed out or still runs. It may take effect at any time after its call.
	Unknown Outcome = iota
	// Swapped is a compare-and-set that replaced Old with Value.
	Swapped
	// Mismatched is a compare-and-set that did not find Old.
	Mismatched
	// Read is a read that returned Value.
	Read
)

// Operation is a read or a compare-and-set. A register starts at 0. Each compare-and-set has a Value that no other has,
// and that is greater than its Old, which its client has read. So a register's value only grows.
type Operation struct {
	// Client and Server are only for messages.
	Client, Server string
	Register       int
	Outcome        Outcome
	Old, Value     int64
	Call, Return   time.Time
}

// Window says which stale reads are allowed: those sent after Partition, and stale by at most Length.
// The zero Window allows none.
type Window struct {
	Partition time.Time
	Length    time.Duration
}

// Reads are the figures of a check of registers.
type Reads struct {
	// Checked counts the operations that Porcupine was given, and LeftOut the stale reads within the Window.
	Checked, LeftOut int
	// Stale counts all stale reads. A read is stale by the time from the first answer that showed a newer value to its call.
	Stale int
	// Longest is the most that a read was stale by.
	Longest time.Duration
}

// The violations that Registers reports.
var (
	ErrStaleRead       = errors.New("stale reads")
	ErrNotLinearizable = errors.New("the history is not linearizable")
	ErrUndecided       = errors.New("the linearizability check did not finish")
)

// Registers checks that the history is linearizable without the stale reads that the window allows. Porcupine may take
// timeout for each register; a check that does not finish is an error.
func Registers(history []Operation, window Window, timeout time.Duration) (found Reads, err error) {
	registers := map[int][]Operation{}
	for _, op := range history {
		registers[op.Register] = append(registers[op.Register], op)
	}
	var worst Operation
	for _, register := range slices.Sorted(maps.Keys(registers)) {
		ops := resolve(registers[register])
		staleBy := staleness(ops)
		var kept []Operation
		for _, op := range ops {
			by := staleBy(op)
			if by > 0 {
				found.Stale++
			}
			if by > found.Longest {
				found.Longest, worst = by, op
			}
			if by > 0 && by <= window.Length && op.Call.After(window.Partition) {
				found.LeftOut++
				continue
			}
			kept = append(kept, op)
		}
		found.Checked += len(kept)
		if verdict := linearizable(kept, timeout); verdict != nil {
			err = errors.Join(err, fmt.Errorf("register %d, %d operations: %w", register, len(kept), verdict))
		}
	}
	if n := found.Stale - found.LeftOut; n > 0 {
		err = errors.Join(fmt.Errorf("%d %w outside the allowed %s; at %s, %s read a value from %s that had been replaced %s earlier", n, ErrStaleRead,
			window.Length, worst.Call.UTC().Format("15:04:05.000"), worst.Client, worst.Server, found.Longest.Round(time.Millisecond)), err)
	}
	return found, err
}

// resolve returns one register's operations with as few Unknown ones as possible, because each doubles Porcupine's
// search. One whose value was read has taken effect, at a time that stays open. Values never repeat, so at most one
// compare-and-set replaces each: the others with the same Old have not taken effect. If none is known to have, the
// earliest stands for them all.
func resolve(ops []Operation) (resolved []Operation) {
	read, replaced := map[int64]bool{}, map[int64]bool{}
	for _, op := range ops {
		if op.Outcome == Read {
			read[op.Value] = true
		}
	}
	var open []Operation
	for _, op := range ops {
		if op.Outcome == Unknown {
			op.Return = time.Time{}
			if !read[op.Value] {
				open = append(open, op)
				continue
			}
			op.Outcome = Swapped
		}
		if op.Outcome == Swapped {
			replaced[op.Old] = true
		}
		resolved = append(resolved, op)
	}
	slices.SortFunc(open, func(a, b Operation) int { return a.Call.Compare(b.Call) })
	for _, op := range open {
		if !replaced[op.Old] {
			replaced[op.Old] = true
			resolved = append(resolved, op)
		}
	}
	return resolved
}

// staleness returns a function that says by how long an operation on the register is a stale read, or 0. A read of a
// value that no one wrote is not stale, so no Window hides it.
func staleness(ops []Operation) func(Operation) time.Duration {
	written := map[int64]bool{0: true}
	var answers []Operation
	for _, op := range ops {
		if op.Outcome == Swapped {
			written[op.Value] = true
		}
		if (op.Outcome == Swapped || op.Outcome == Read) && !op.Return.IsZero() {
			answers = append(answers, op)
		}
	}
	slices.SortFunc(answers, func(a, b Operation) int { return a.Return.Compare(b.Return) })
	var firsts []Operation // the answers that showed a greater value than all before
	for _, op := range answers {
		if len(firsts) == 0 || op.Value > firsts[len(firsts)-1].Value {
			firsts = append(firsts, op)
		}
	}
	return func(op Operation) time.Duration {
		newer := sort.Search(len(firsts), func(i int) bool { return firsts[i].Value > op.Value })
		if op.Outcome != Read || !written[op.Value] || newer == len(firsts) {
			return 0
		}
		return max(0, op.Call.Sub(firsts[newer].Return))
	}
}

// linearizable returns Porcupine's verdict on one register. An operation without a Return never ends.
func linearizable(ops []Operation, timeout time.Duration) error {
	history := make([]porcupine.Operation, len(ops))
	for i, op := range ops {
		history[i] = porcupine.Operation{Input: op, Call: int64(op.Call.Sub(ops[0].Call)), Return: math.MaxInt64}
		if !op.Return.IsZero() {
			history[i].Return = int64(op.Return.Sub(ops[0].Call))
		}
	}
	model := porcupine.Model{
		Init: func() any { return int64(0) },
		Step: func(state, input, _ any) (bool, any) { return step(state.(int64), input.(Operation)) },
	}
	switch porcupine.CheckOperationsTimeout(model, history, timeout) {
	case porcupine.Ok:
		return nil
	case porcupine.Illegal:
		return ErrNotLinearizable
	default:
		return ErrUndecided
	}
}

// step reports whether a register with this value can answer the operation as it did, and returns its next value.
func step(value int64, op Operation) (possible bool, next int64) {
	switch op.Outcome {
	case Read:
		return value == op.Value, value
	case Swapped:
		return value == op.Old, op.Value
	case Mismatched:
		return value != op.Old, value
	default:
		if value == op.Old {
			return true, op.Value
		}
		return true, value
	}
}
