package tablerestore

import (
	"fmt"
	"math/big"
	"time"

	"cnmsql.co/operator/instance/dump/schema"
)

// A counter that is in use gets a reserve of leastReserve values plus those of reserveTime, because MariaDB cannot
// rename tables under a lock that would stop it. The reserve takes at most one part in reserveShare of what is left.
const (
	leastReserve = 1000
	reserveTime  = 30 * time.Second
	reserveShare = 10
)

// counter is the state of an AUTO_INCREMENT column or of a sequence. This file is pure.
type counter struct {
	// next is the first value that no client can have, and last the one at which the counter ends. step is not 0.
	next, last, step *big.Int
	sequence         bool
	// round is how often a sequence has cycled, and cache how many values it takes at once.
	round, cache int64
}

// stepsTo returns how many values the counter issues before it reaches one. It is negative for an issued one.
func (c counter) stepsTo(value *big.Int) *big.Int {
	n := new(big.Int).Sub(value, c.next)
	return n.Quo(n, c.step)
}

// beyond reports whether the counter has issued a value, or would have.
func (c counter) beyond(value *big.Int) bool { return c.next.Cmp(value) == c.step.Sign() }

// ahead reports whether another counter would issue values again that this one has.
func (c counter) ahead(other counter) bool {
	if c.sequence != other.sequence || c.step.Sign() != other.step.Sign() {
		return false
	}
	return c.round > other.round || c.round == other.round && c.beyond(other.next)
}

// reserve returns how many values clients may take until the tables are swapped. It is 0 for an idle counter.
func (c counter) reserve(earlier counter, since time.Duration) int64 {
	if !c.ahead(earlier) {
		return 0
	}
	const most = 1 << 32
	taken, _ := earlier.stepsTo(c.next).Float64()
	return leastReserve + min(c.cache, most) + int64(min(max(taken, 0)*float64(reserveTime)/float64(max(since, time.Second)), most))
}

// after returns the counter at the position of another, plus a reserve. It returns false if that is no advance, or if
// the other is past its end: every INSERT would fail, which may be the very accident that the Restore undoes.
func (c counter) after(other counter, reserve int64) (counter, bool) {
	raised := c
	raised.next, raised.round = other.next, other.round
	left := raised.stepsTo(c.last)
	if left.Sign() <= 0 || c.sequence != other.sequence || c.step.Sign() != other.step.Sign() {
		return c, false
	}
	steps := big.NewInt(reserve)
	if left.Quo(left, big.NewInt(reserveShare)); left.Cmp(steps) < 0 {
		steps = left
	}
	raised.next = steps.Add(steps.Mul(steps, c.step), other.next)
	return raised, raised.ahead(c)
}

// statement gives a table this counter.
func (c counter) statement(table schema.Name) string {
	if c.sequence {
		return fmt.Sprintf("DO SETVAL(%s, %s, 0, %d)", table, c.next, c.round)
	}
	return fmt.Sprintf("ALTER TABLE %s AUTO_INCREMENT = %s", table, c.next)
}
