package report

import (
	"encoding/json"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// shape encodes the part of a report whose changes are sent immediately (material) and the part whose changes are sent
// within a second (content). Values that only grow with time are in neither.
func shape(r protocol.Report) (material, content []byte) {
	r.Sequence, r.ReadAt = 0, time.Time{}
	r.Role.IntentAgeMillis, r.Lease.RenewedAgoMillis, r.Lease.LongestGrantGapMillis = 0, 0, 0
	r.MySQL = r.MySQL.Steady()
	r.Volumes, r.Binlogs = protocol.CoarseVolumes(r.Volumes), nil
	r.Heartbeat = r.Heartbeat.Coarse()
	r.PrimaryContact = r.PrimaryContact.Coarse()
	r.Following = steadyFollowing(r.Following)
	content = encode(r)
	r.Following = coarseFollowing(r.Following)
	r.Role.Doing = ""
	r.Archive = r.Archive.Coarse()
	r.MySQL = r.MySQL.Coarse()
	if p := r.Provision; p != nil {
		q := *p
		q.Percent, q.SecondsLeft = 0, 0
		r.Provision = &q
	}
	return encode(r), content
}

// sameShape reports whether two readings differ only in their GTID sets.
func sameShape(a, b *protocol.MySQL) bool {
	x, err := json.Marshal(a.Coarse())
	if err != nil {
		return false
	}
	y, err := json.Marshal(b.Coarse())
	return err == nil && string(x) == string(y)
}
