package protocol

import "time"

// Binlogs is the result of an instance's last check for binary logs to purge.
type Binlogs struct {
	// CheckedAt is by the instance's clock. While the server runs, there is a check at least every 30 seconds.
	CheckedAt time.Time `json:"checkedAt"`
	Files     int       `json:"files"`
	Bytes     uint64    `json:"bytes"`
	// KeptBy is why the oldest file stays. It is empty if that is the active file, or if the reason is unknown.
	KeptBy BinlogHold `json:"keptBy,omitempty"`
	// NeededBy are the instances of HoldInstances.
	NeededBy []string `json:"neededBy,omitempty"`
	// ExpireSeconds is the age at which a file expires; 0 for never.
	ExpireSeconds int64 `json:"expireSeconds,omitempty"`
	// RequestedBytes is the size of their volume's PVC, and UsedBytes that of all files on it. Both are set only if the
	// file system is much larger than requested, so that it does not enforce the size.
	RequestedBytes uint64 `json:"requestedBytes,omitempty"`
	UsedBytes      uint64 `json:"usedBytes,omitempty"`
}

// BinlogHold is why a binary log file is not purged.
type BinlogHold string

// The reasons.
const (
	// HoldExpiry: it has not expired.
	HoldExpiry BinlogHold = "expiry"
	// HoldSettings: the server's settings turn purging off.
	HoldSettings BinlogHold = "settings"
	// HoldArchive: it is not archived yet.
	HoldArchive BinlogHold = "archive"
	// HoldInstances: other instances are not known to have applied it.
	HoldInstances BinlogHold = "instances"
	// HoldServer: the server did not delete it on request, as when a replica reads it or a backup holds a lock.
	HoldServer BinlogHold = "server"
)
