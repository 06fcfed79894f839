package role

import (
	"slices"
	"time"
)

// SuccessorWait is how long a crashed primary delays its start to learn whether it was replaced without loss.
const SuccessorWait = 5 * time.Second

// Recovery is what crash recovery does with the tail of the binary log that the storage engine had not committed.
type Recovery string

// The ways to start a server.
const (
	// KeepTail commits the tail. If the next primary lacks it, this instance is diverged.
	KeepTail Recovery = "keep"
	// AwaitSuccessor starts nothing yet: decide again.
	AwaitSuccessor Recovery = "wait"
	// TruncateTail removes the tail, which may include commits that clients saw succeed.
	TruncateTail Recovery = "truncate"
)

// Tenure is one entry of the primary timeline in the Cluster's status.
type Tenure struct {
	Generation int64
	Instance   string
	// Lossless reports whether this primary started with every commit that the previous one confirmed to a client.
	Lossless bool
}

// Crash is the input of DecideRecovery.
type Crash struct {
	Instance string
	// Unclean reports whether the server did not close its binary log.
	Unclean bool
	// Replica reports whether the server is configured to replicate. Its tail may then be what it acknowledged.
	Replica bool
	// Refused reports whether the last start was to truncate and the server never answered.
	Refused bool
	// Waited is how long this start has been delayed.
	Waited time.Duration

	// The rest is from the Cluster, and zero if that is unknown. Target is that of the pending transition.
	CurrentPrimary, Target string
	Generation             int64
	// Tenures are ordered from the oldest to the newest.
	Tenures  []Tenure
	SemiSync bool
	// Alone and FailoverDelayed report whether the Cluster has one instance, and whether failoverDelay is set.
	Alone, FailoverDelayed bool
}

// DecideRecovery decides how a server starts whose flavor can truncate its binary log. It truncates only if the status
// proves that the current primary has every commit that this instance confirmed.
func DecideRecovery(c Crash) Recovery {
	undecided := KeepTail
	if c.Waited < SuccessorWait {
		undecided = AwaitSuccessor
	}
	switch {
	case !c.Unclean || c.Replica || c.Refused:
		return KeepTail
	case c.CurrentPrimary == "":
		return undecided // A restarted container has not read the Cluster yet.
	case !c.SemiSync || c.Target == c.Instance, c.CurrentPrimary == c.Instance && (c.Alone || c.FailoverDelayed):
		return KeepTail
	case c.CurrentPrimary == c.Instance:
		return undecided
	}
	own := c.LastTenure()
	if own < 0 {
		return KeepTail
	}
	generation := c.Tenures[own].Generation
	for _, t := range c.Tenures[own+1:] {
		if generation++; t.Generation != generation || !t.Lossless {
			return KeepTail
		}
	}
	if generation != c.Generation || own == len(c.Tenures)-1 {
		return undecided // The operator has not recorded the newest promotion yet.
	}
	return TruncateTail
}

// LastTenure returns the index of this instance's newest entry in Tenures, or -1.
func (c Crash) LastTenure() int {
	for i, t := range slices.Backward(c.Tenures) {
		if t.Instance == c.Instance {
			return i
		}
	}
	return -1
}

// replaying waits for an applier whose relay log would be discarded if the receiver started.
func replaying(f Facts) (Decision, bool) {
	if r := f.MySQL.Replication; r == nil || !r.Replaying {
		return Decision{}, false
	}
	if d, due := disableSemiSyncSource(f); due {
		return d, true
	}
	return wait(Replica, "applying "+transactions(f.MySQL.Unapplied())+" from the relay log before replication restarts"), true
}
