package role

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// PromotionWait is how long a crashed MySQL primary delays its start while its successor applies a backlog.
const PromotionWait = 10 * time.Minute

// Progress is how far the operator has come with replacing the current primary.
type Progress int

// The stages of a failover, as the status shows them.
const (
	// NotBegun means that the status shows no failover, or one that waits for failoverDelay.
	NotBegun Progress = iota
	// AwaitsLease means that an election follows as soon as the primary has certainly stopped.
	AwaitsLease
	// Promoting means that a successor was chosen without loss, and has not recorded its promotion yet.
	Promoting
	// NeedsPrimary means that the operator waits for the primary, or replaces it at a possible loss.
	NeedsPrimary
)

func progressOf(c *api.Cluster) Progress {
	reason := ""
	if ready := meta.FindStatusCondition(c.Status.Conditions, api.ConditionReady); ready != nil {
		reason = ready.Reason
	}
	t := c.Status.PendingTransition()
	switch {
	case c.Status.Phase == api.PhaseBlocked, reason == api.ReasonWitnessesAwaited, c.Hibernated():
		return NeedsPrimary
	case t != nil && t.To != "" && t.Lossless:
		return Promoting
	case t != nil && t.To != "":
		return NeedsPrimary
	case t != nil, reason == api.ReasonLeaseHeld:
		return AwaitsLease
	}
	return NotBegun
}

// RolledBack returns what the rewinds in a status removed, or nil if it has none. A set that does not parse counts as empty.
func RolledBack(s *api.ClusterStatus) *gtid.Set {
	if len(s.Rewinds) == 0 {
		return nil
	}
	var removed gtid.Set
	for _, r := range s.Rewinds {
		if set, err := gtid.Parse(r.GTIDSet); err == nil {
			removed = removed.Union(set)
		}
	}
	return &removed
}

// rolledBack returns RolledBack, which is empty for nil.
func (i Intent) rolledBack() gtid.Set {
	if i.RolledBack == nil {
		return gtid.Set{}
	}
	return *i.RolledBack
}

// Rewind is how a MySQL server starts, and why.
type Rewind struct {
	Recovery Recovery
	// Why is a message for the user. It is empty if the server stopped cleanly or has no AckRecord.
	Why string
}

// DecideRewind decides how a MySQL server starts. It waits without a limit only while the API server is unreachable,
// when the server could not become writable anyway.
func DecideRewind(c Crash) Rewind {
	switch {
	case !c.Unclean || c.Replica || c.Acks.IsZero():
		return Rewind{Recovery: KeepTail}
	case c.Refused:
		return Rewind{KeepTail, "the server did not start after the last rewind"}
	case c.CurrentPrimary == "" && c.Live:
		return Rewind{KeepTail, "the Cluster has no primary"}
	case c.CurrentPrimary == "":
		return awaitAPIServer()
	case c.RewindOff:
		return Rewind{KeepTail, "failoverPolicy.rewind is off"}
	case !c.SemiSync:
		return Rewind{KeepTail, "semi-sync is off"}
	case c.Target == c.Instance:
		return Rewind{KeepTail, "this instance is being promoted"}
	case c.CurrentPrimary == c.Instance:
		return unreplaced(c)
	case c.Generation <= c.Acks.Generation && !c.Live:
		return awaitAPIServer() // The cache is from before this instance's promotion.
	}
	if why := mayHoldConfirmed(c); why != "" {
		return Rewind{KeepTail, why}
	}
	return Rewind{TruncateTail, c.CurrentPrimary + " has every commit that this instance confirmed to a client"}
}

func awaitAPIServer() Rewind {
	return Rewind{AwaitSuccessor, "waiting for the API server, to learn whether this instance is still the primary"}
}

// unreplaced decides for an instance that the status still names as the primary. Crash recovery commits the tail for
// good, so it does not start during a failover that does not need it.
func unreplaced(c Crash) Rewind {
	const still = "this instance is still the primary"
	limit, why := SuccessorWait, "waiting for the operator to decide on a failover"
	switch {
	case c.Alone:
		return Rewind{KeepTail, still}
	case !c.Live:
		return awaitAPIServer()
	case c.Failover == NeedsPrimary:
		return Rewind{KeepTail, "the Cluster may need this instance's data"}
	case c.Failover == Promoting && c.Recalled:
		return recalled(c)
	case c.Failover == Promoting:
		limit, why = PromotionWait, "waiting for "+c.Target+" to become the primary"
	case c.Failover == AwaitsLease:
		limit, why = api.PrimaryLeaseTTL+SuccessorWait, "waiting for the election of the next primary"
	case c.FailoverDelayed:
		return Rewind{KeepTail, still + ", and may resume within failoverDelay"}
	}
	if c.Waited >= limit {
		return Rewind{KeepTail, still}
	}
	return Rewind{AwaitSuccessor, why}
}

// recalled decides for a primary that starts during a lossless promotion. It is cut back to what its successor holds, so
// that either of them can follow the other.
func recalled(c Crash) Rewind {
	if c.Keep == nil || c.Acks.Generation != c.Generation || !c.Keep.Contains(c.Acks.Exempt) {
		return Rewind{KeepTail, "this instance may take the role back, and " + c.Target + " is not known to hold all that it confirmed"}
	}
	return Rewind{TruncateTail, c.Target + " holds every commit that this instance confirmed to a client"}
}

// mayHoldConfirmed returns why the tail of a replaced primary may have the only copy of a confirmed commit, or "".
func mayHoldConfirmed(c Crash) string {
	own := c.LastTenure()
	if own < 0 || c.Tenures[own].Generation != c.Acks.Generation {
		return "status.promotions does not list the generation in which this instance was the primary"
	}
	generation := c.Acks.Generation
	for _, t := range c.Tenures[own+1:] {
		if generation++; t.Generation != generation {
			return "status.promotions is incomplete"
		}
		if !t.Lossless {
			return "the promotion of " + t.Instance + " may have lost commits that clients saw succeed"
		}
	}
	switch {
	case generation != c.Generation || generation == c.Acks.Generation:
		return "status.promotions is incomplete"
	case c.Keep == nil:
		return "status.promotionGTIDExecuted is missing or invalid"
	case !c.Keep.Contains(c.Acks.Exempt):
		return c.CurrentPrimary + " lacks transactions that this instance may have committed without an acknowledgement"
	}
	return ""
}
