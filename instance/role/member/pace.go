package member

import "time"

// Pauses.
const (
	// The pause between two decisions is restPause while the server serves, closePause while the primary role moves, and
	// otherwise busyPause. The reporter reads the server more often, and a change ends the pause.
	restPause  = time.Second
	busyPause  = 250 * time.Millisecond
	closePause = 30 * time.Millisecond
	// askPause is the pause between two queries to the peers, while this server has no majority.
	askPause = time.Second
)

// Joining.
const (
	// The pause after a failed join doubles from firstRejoin to lastRejoin. It starts over once the server has been
	// ONLINE for settledAfter.
	firstRejoin  = time.Second
	lastRejoin   = 30 * time.Second
	settledAfter = 30 * time.Second
	// reachSettled is how long the same peers must answer before a server outside the group reports them.
	reachSettled = 30 * time.Second
	// joinTries is how often in a row START GROUP_REPLICATION may fail before mysqld is restarted, once.
	joinTries = 10
	// A RECOVERING server that applies nothing rejoins after recoveryFailing if it reports an error, and otherwise after
	// recoveryStalled. Both grow with each join, because a single large transaction looks the same.
	recoveryFailing = 20 * time.Second
	recoveryStalled = 5 * time.Minute
)

// Bootstrapping.
const (
	// confirmLasts is how long the API server's confirmation of an attempt is valid.
	confirmLasts   = 10 * time.Second
	backlogTimeout = 10 * time.Minute
	// tries is how often applying the backlog or recording the attempt may fail before that is reported to the
	// operator.
	tries = 3
)

// Leaving.
const (
	// HandoverDrain is how long running transactions may delay a handover.
	HandoverDrain = time.Second
	// switchoverWait is how long a primary that must leave waits for a switchover to begin, and handoverBound for it to
	// end.
	switchoverWait = time.Second
	handoverBound  = 10 * time.Second
)

// A server that is stuck.
const (
	// These bound START and STOP GROUP_REPLICATION; see statementBound. The server itself gives up within patientBound.
	patientBound = 2 * time.Minute
	orderlyBound = 30 * time.Second
	urgentBound  = 10 * time.Second
	outageBound  = 5 * time.Second
	// silenceBound is how long every read may time out while nothing waits.
	silenceBound = time.Minute
	// blockedBound is how long a Blocked group waits for its joiner, which may only be slow. STOP would wait for it too,
	// and the server refuses group_replication_force_members while its view looks reachable.
	blockedBound = 10 * time.Second
	// lockBound is how long a server may take to become the writable primary before clients that lock out its applier
	// are disconnected.
	lockBound = 2 * time.Second
	// writableBound is how long a secondary may be writable. A former primary is for a moment.
	writableBound = 2 * time.Second
	// readOnlyBound is how long a primary without a backlog may be read-only. A new or former one is for a moment.
	readOnlyBound = 2 * time.Second
)

// doubled returns first, doubled once for each try after the first, and at most limit.
func doubled(first, limit time.Duration, try int) time.Duration {
	for ; try > 1 && first < limit; try-- {
		first *= 2
	}
	return min(first, limit)
}

// stopwatch measures how long a condition has been true. The zero value is a condition that is false.
type stopwatch struct {
	on    bool
	since time.Duration
}

func (s *stopwatch) track(on bool, now time.Duration) {
	if on != s.on {
		*s = stopwatch{on: on, since: now}
	}
}

// reached reports whether the condition has been true for d.
func (s stopwatch) reached(d, now time.Duration) bool { return s.on && now-s.since >= d }
