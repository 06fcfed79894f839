package hang

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Shared storage pauses all volumes together, and each manager notices the start and the end at another moment. So the
// absence of a reported stall does not show that a disk works. Only a test write does.

const (
	// writeLead is how long before a stall was detected another instance's test write may have begun. That is well after
	// the stall began, and usually saves the wait for the next report.
	writeLead = EvidentAfter - 1500*time.Millisecond
	// writeLasts is the age from which a test write shows nothing: that disk may have paused since.
	writeLasts = 5 * time.Second
)

// DiskStalls reports whether a write to one of an instance's volumes does not return. r may be nil.
func DiskStalls(r *protocol.Report) bool {
	return r != nil && (r.Server.Hang == protocol.HangDisk || slices.ContainsFunc(r.Volumes, func(v protocol.Volume) bool { return v.Hangs }))
}

// WroteSince reports whether an instance has written to all its volumes since another's disk stalled. age is that of
// its report, and known is how long ago the stall was detected.
func WroteSince(r *protocol.Report, age, known time.Duration) bool {
	within := min(known+writeLead, writeLasts) - age
	return r != nil && r.NoRoom() == "" && !slices.ContainsFunc(r.Volumes, func(v protocol.Volume) bool {
		return v.WroteAgoMillis != nil && *v.WroteAgoMillis > within.Milliseconds()
	})
}

// NeedsPeer reports whether a manager must find a PeerWrote before it kills. Outside a group, the operator checks that
// before it replaces the primary. cluster may be nil.
func NeedsPeer(h protocol.Hang, cluster *api.Cluster) bool {
	return h == protocol.HangDisk && cluster != nil && cluster.UsesGroup()
}

// PeerWrote reports whether one of these fresh reports is from a running server that WroteSince.
func PeerWrote(peers []protocol.Report, known time.Duration) bool {
	return slices.ContainsFunc(peers, func(r protocol.Report) bool {
		return r.Server.State == protocol.ServerRunning && WroteSince(&r, 0, known)
	})
}
