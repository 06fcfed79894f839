package recoverable

import "time"

// SnapshotExpired reports whether retention deletes the VolumeSnapshot of a backup: that precedes both the recovery
// window and keptFrom, the oldest base that a retention run kept. There is no grace period, because a running recovery
// has a volume of its own.
func SnapshotExpired(consistentAt, keptFrom, now time.Time, retention time.Duration) bool {
	// A Backup's time is stored in microseconds: the kept base must not compare as older than itself.
	return retention > 0 && consistentAt.Before(keptFrom.Truncate(time.Microsecond)) && consistentAt.Before(now.Add(-retention))
}
