package hang

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// Grace is the time that a hung primary gets to recover, so that a brief stall of a disk causes no failover.
	Grace = 7 * time.Second
	// RestartAfter is how long a server that no other can replace may hang before it is killed. It may recover, and a
	// restart costs crash recovery and the buffer pool. The delay doubles with each kill, up to maxDoublings times.
	RestartAfter = 30 * time.Second
	maxDoublings = 4
	// ForgetAfter is how long after the last kill the delay is RestartAfter again.
	ForgetAfter = 30 * time.Minute
)

// KillDue reports whether the manager of an instance kills its server now. cluster may be nil. kills counts the recent
// kills for hangs.
func KillDue(v Verdict, cluster *api.Cluster, instance string, kills int) bool {
	// A group elects by itself, and its flow control waits for any member.
	inGroup := cluster != nil && cluster.UsesGroup() && len(cluster.Status.InstanceNames) >= 3
	switch {
	case v.Hang == "":
		return false
	case inGroup && cluster.Status.CurrentPrimary == instance:
		return v.For >= Grace
	case cluster != nil && changesRole(cluster, instance):
		return true
	case v.Hang == protocol.HangDisk && !inGroup:
		// It may still serve reads, and could not start again.
		return false
	}
	return v.For >= RestartAfter<<min(kills, maxDoublings)
}

// KeepsMajority reports whether a server must be spared although KillDue is true. With a stalled disk it still votes, and
// a group of two would lose its majority. group is its own view, or nil.
func KeepsMajority(v Verdict, group *protocol.Group) bool {
	return v.Hang == protocol.HangDisk && group != nil && len(group.Members) < 3
}

// changesRole reports whether a change of primary waits for this instance. Another one can then take over.
func changesRole(c *api.Cluster, instance string) bool {
	t := c.Status.PendingTransition()
	return t != nil && t.From != "" && (t.From == instance || t.To == instance)
}

// ReplaceAfter is how long a primary is reported as hung before the operator replaces it.
func ReplaceAfter(c *api.Cluster) time.Duration {
	if c.FencesByAcknowledgements() {
		return max(c.Spec.FailureTimeout()-StoppedAfter, 0)
	}
	return Grace
}
