package protocol

import "cnmsql.co/operator/internal/mysql/gtid"

// Preflight is what would prolong a planned pause of a primary's writes. It is read before Report.MySQL, so a write that
// commits in between shows in at least one of them.
type Preflight struct {
	// LongWrite is the oldest schema change or large transaction in progress, if there is one.
	LongWrite *LongWrite `json:"longWrite,omitempty"`
	// Standby is the unresolved executed set of the Cluster that spec.replica.source names. It is present only while a
	// demotion is requested, and that Cluster replicates from this server without a delay.
	Standby *gtid.Set `json:"standby,omitempty"`
}

// LongWrite is a write that takes long to apply if it commits, and may take long to roll back if it is killed.
type LongWrite struct {
	// Session is its ID in the process list.
	Session uint64 `json:"session"`
	// Seconds is how long it has been running.
	Seconds int64 `json:"seconds"`
}
