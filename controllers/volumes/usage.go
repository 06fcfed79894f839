package volumes

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/internal/protocol"
)

const (
	// fullShare of a file system in use makes its volume grow. Blocks that are reserved for root count as used.
	fullShare = 0.8
	// A file system below smallestShare of the PVC's capacity has not followed the last growth, which leaves it at 0.8 at most.
	// One above largestShare is shared with other data, as with local-path. Growing the PVC would help neither.
	smallestShare, largestShare = 0.82, 1.05
	// journalBytes is the most that a small file system lacks of its volume: XFS has a journal of at least this size.
	journalBytes = 64 * mebibyte
	// measuredWithin is how long reports may still show the file system as it was before an expansion.
	measuredWithin = protocol.SilentAfter + 2*protocol.WatchHeartbeat
)

// nearlyFull returns the named file system, and whether it needs a larger PVC than one of this capacity.
func nearlyFull(usage []protocol.Volume, name string, capacity int64) (protocol.Volume, bool) {
	for _, v := range usage {
		if size := float64(v.SizeBytes); v.Name == name {
			return v, size < largestShare*float64(capacity) && size-float64(v.AvailableBytes) > fullShare*size
		}
	}
	return protocol.Volume{}, false
}

// fillsVolume reports whether a file system has the size of its volume, apart from its own metadata.
func fillsVolume(v protocol.Volume, capacity int64) bool {
	return float64(v.SizeBytes) > min(smallestShare*float64(capacity), float64(capacity-journalBytes-mebibyte))
}

// seenCapacity is a PVC's capacity, and when it was seen to change; zero if it was not.
type seenCapacity struct {
	bytes   int64
	changed time.Time
}

// unmeasuredFor is how much longer a report may be from before the change.
func (s seenCapacity) unmeasuredFor(now time.Time) time.Duration {
	return s.changed.Add(measuredWithin).Sub(now)
}

// trackCapacities returns the capacities of the PVCs, given those of the previous pass.
func trackCapacities(before map[types.UID]seenCapacity, claims []corev1.PersistentVolumeClaim, now time.Time) map[types.UID]seenCapacity {
	after := map[types.UID]seenCapacity{}
	for i := range claims {
		seen, bytes := before[claims[i].UID], claims[i].Status.Capacity.Storage().Value()
		if seen.bytes != 0 && seen.bytes != bytes {
			seen.changed = now
		}
		seen.bytes = bytes
		after[claims[i].UID] = seen
	}
	return after
}
