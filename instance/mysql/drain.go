package mysql

import (
	"context"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/mysql/internal/processlist"
)

// drainPoll is how often a drain is checked for a lock cycle. InnoDB refreshes its list of transactions only when it has
// not been read for 100 ms.
const drainPoll = 110 * time.Millisecond

// drain waits for the server to become read-only, for at most limit. It ends early if no running statement can finish.
//
// That is common under load. One transaction holds a row lock, and its next statement waits behind the switch to
// read-only. The switch waits for another statement, which waits for that row. No deadlock detector sees this cycle.
func (c *closing) drain(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for pause := processlist.Poll; ; pause = drainPoll {
		select {
		case <-c.done:
			return
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		// A cancelled query would close a connection that the step-down needs.
		check, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		stuck := c.deadlocked(check)
		cancel()
		if stuck {
			return
		}
	}
}

// deadlocked reports whether every running client statement waits for a lock: some for a row, the others for the switch
// to read-only. It is false if that cannot be read.
func (c *closing) deadlocked(ctx context.Context) bool {
	list, err := c.s.sessions.Read(ctx)
	if err != nil {
		return false
	}
	var blocked bool
	var others []uint64
	for _, s := range processlist.Living(list, processlist.Highest(list), c.s.sessions.IsClient) {
		switch {
		case s.Command == "Sleep":
		case waitsForLock(s):
			blocked = true
		default:
			others = append(others, s.ID)
		}
	}
	if !blocked || len(others) == 0 {
		return false
	}
	rows, err := c.s.sessions.IDs(ctx, "row lock waits", c.s.d.Sessions.WaitingForRows)
	return err == nil && !slices.ContainsFunc(others, func(id uint64) bool { return !slices.Contains(rows, id) })
}

// waitsForLock reports whether a session waits for a metadata lock. A wait for a row does not show in its state.
func waitsForLock(s processlist.Session) bool {
	return strings.HasPrefix(s.State, "Waiting for ") && strings.HasSuffix(s.State, " lock")
}
