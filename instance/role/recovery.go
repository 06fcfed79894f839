package role

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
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
	// TruncateTail removes the tail. MariaDB removes all of it, which may include commits that clients saw succeed. On
	// MySQL the manager removes the transactions that are not in Crash.Keep.
	TruncateTail Recovery = "truncate"
)

// Tenure is one entry of the primary timeline in the Cluster's status.
type Tenure struct {
	Generation int64
	Instance   string
	// Lossless reports whether this primary started with every commit that the previous one confirmed to a client.
	Lossless bool
}

// Crash is the input of DecideRecovery. The manager sets the first group of fields, and WithCluster the second.
type Crash struct {
	Instance string
	// Unclean reports whether the server did not close its binary log.
	Unclean bool
	// Replica reports whether the server is configured to replicate. Its tail may then be what it acknowledged.
	Replica bool
	// Refused reports whether the last start was to truncate and the server never answered.
	Refused bool
	// Lapsed reports whether a MariaDB server finished commits that no replica is known to have.
	Lapsed bool
	// Waited is how long this start has been delayed while the API server was reachable.
	Waited time.Duration
	// Cuts is true on MySQL, where the manager cuts the binary log itself. Acks and Live apply only then, and Replica
	// need not be set: a server that has replicated since it was the primary has no record.
	Cuts bool
	// Acks is the record on the volume. It is zero if the file is missing or unreadable.
	Acks AckRecord
	// Live reports whether the Cluster was just read from the API server, not from a cache. A cache that a partition has
	// frozen still names this instance as the primary.
	Live bool

	// The rest is from the Cluster, and zero if that is unknown. Target is that of the pending transition.
	CurrentPrimary, Target string
	Generation             int64
	// Tenures are ordered from the oldest to the newest.
	Tenures  []Tenure
	SemiSync bool
	// Alone reports whether no replica can replace the primary, and FailoverDelayed whether failoverDelay is set.
	Alone, FailoverDelayed bool
	// RewindOff reports whether failoverPolicy.rewind forbids truncating.
	RewindOff bool
	// Failover is how far the operator has come with replacing the current primary.
	Failover Progress
	// Recalled reports whether the current primary is to start although Target is being promoted.
	Recalled bool
	// Keep is what a current MySQL primary had executed at its promotion or, for one that is recalled, what Target held at
	// its election. It is nil if that is unknown, and has no heartbeat GTIDs. It is not nil if the decision is
	// TruncateTail and Cuts is true.
	Keep *gtid.Set
}

// WithCluster returns the Crash with the fields that come from the Cluster, which may be nil.
func (c Crash) WithCluster(cluster *api.Cluster) Crash {
	if cluster == nil {
		return c
	}
	s := &cluster.Status
	c.CurrentPrimary, c.Generation, c.Target = s.CurrentPrimary, s.CurrentPrimaryGeneration, ""
	c.SemiSync, c.FailoverDelayed = cluster.SemiSyncEnabled() && !s.FollowsSource(), cluster.Spec.FailoverDelay > 0
	c.Alone = len(s.InstanceNames) < 2 || cluster.PrimaryIsAlone() && !cluster.AcceptsLoss()
	c.RewindOff, c.Failover = !cluster.Spec.RewindEnabled(), progressOf(cluster)
	c.Recalled = false
	kept := s.PromotionGTIDExecuted
	if t := s.PendingTransition(); t != nil {
		c.Target, c.Recalled = t.To, t.Recalled && s.CurrentPrimary == c.Instance
		if c.Recalled {
			kept = t.ElectedGTIDSet
		}
	}
	c.Tenures, c.Keep = nil, nil
	if !c.Cuts {
		for _, e := range s.MariaDBTimeline {
			c.Tenures = append(c.Tenures, Tenure{Generation: e.Generation, Instance: e.Instance, Lossless: e.Lossless})
		}
		return c
	}
	for _, p := range s.RecentPromotions() {
		c.Tenures = append(c.Tenures, Tenure(p))
	}
	if keep, err := gtid.Parse(kept); err == nil && !keep.IsEmpty() {
		c.Keep = &keep
	}
	return c
}

// DecideRecovery decides how a server starts. It truncates only if the status proves that its successor has every
// commit that this instance confirmed. On MySQL, DecideRewind returns the same decision with its reason.
func DecideRecovery(c Crash) Recovery {
	if c.Cuts {
		return DecideRewind(c).Recovery
	}
	undecided := KeepTail
	if c.Waited < SuccessorWait {
		undecided = AwaitSuccessor
	}
	switch {
	case !c.Unclean || c.Replica || c.Refused || c.Lapsed || c.RewindOff || c.Recalled:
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
