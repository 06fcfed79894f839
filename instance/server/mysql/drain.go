package mysql

import (
	"context"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/server/processlist"
)

// rowWaitPoll is the pause between two readings of the row lock waits. InnoDB refreshes that list only when it has not
// been read for 100 ms.
const rowWaitPoll = 110 * time.Millisecond

// drain waits for the server to become read-only, for at most limit. It ends early if clients wait both for rows and for
// the switch to read-only, and no commit is in flight.
//
// That is common under load. One transaction holds a row lock, and its next statement waits behind the switch. The
// switch waits for another statement, which waits for that row. No deadlock detector sees this cycle.
func (c *readOnlySwitch) drain(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for pause, stuck := processlist.Poll, false; !stuck; {
		select {
		case <-c.done:
			return
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		stuck, pause = c.deadlocked(ctx)
	}
}

// deadlocked reports whether the drain should end, or else when to check again. It is false if that cannot be read.
func (c *readOnlySwitch) deadlocked(ctx context.Context) (stuck bool, again time.Duration) {
	// A query that is cancelled with the drain would close a connection that the step-down needs.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	list, err := c.s.sessions.Read(ctx)
	clients := processlist.Living(list, processlist.Highest(list), c.s.sessions.IsClient)
	if err != nil || !slices.ContainsFunc(clients, waitsForLock) || slices.ContainsFunc(clients, commits) {
		return false, processlist.Poll
	}
	rows, err := c.s.sessions.WaitingForRows(ctx)
	return err == nil && len(rows) > 0, rowWaitPoll
}

// waitsForLock reports whether a session waits for a metadata lock. A wait for a row does not show in its state.
func waitsForLock(s processlist.Session) bool {
	return strings.HasPrefix(s.State, "Waiting for ") && strings.HasSuffix(s.State, " lock")
}

// commits reports whether a session is committing or waits for a semi-sync acknowledgement.
func commits(s processlist.Session) bool {
	state := strings.ToLower(s.State)
	return !waitsForLock(s) && (strings.Contains(state, "commit") || strings.Contains(state, "semi-sync"))
}
