package protocol

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// BlockedAfter is how long a primary goes without acknowledgements before it reports SemiSync.Blocked.
const BlockedAfter = 5 * time.Second

// Confirms reports whether a replica has stopped its receiver for this revocation. Its GTID sets then hold everything
// that it acknowledged, and it acknowledges nothing more while the revocation is in the status.
func (r *Report) Confirms(id api.RevocationID) bool {
	if r == nil || r.MySQL == nil || id == "" || r.Role.Revoked != id {
		return false
	}
	return !r.MySQL.Replication.Receives()
}

// Receives reports whether the receiver is connected or connecting. r may be nil.
func (r *Replication) Receives() bool { return r != nil && (r.IORunning || r.Connected) }
