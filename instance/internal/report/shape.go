package report

import (
	"encoding/json"
	"time"

	"cnmsql.co/operator/instance/protocol"
)

// shape takes apart what of a report must be told at once (material) and what within a moment (content).
// What only grows with time is in neither.
func shape(r protocol.Report) (material, content []byte) {
	r.Sequence, r.ReadAt = 0, time.Time{}
	r.Role.IntentAgeMillis, r.Lease.RenewedAgoMillis = 0, 0
	r.MySQL = r.MySQL.Steady()
	r.Volumes = protocol.CoarseVolumes(r.Volumes)
	r.Heartbeat = r.Heartbeat.Coarse()
	content = encode(r)
	r.Role.Doing = ""
	r.Archive = r.Archive.Coarse()
	r.MySQL = r.MySQL.Coarse()
	if p := r.Provision; p != nil {
		q := *p
		q.Percent = 0
		r.Provision = &q
	}
	return encode(r), content
}

// sameShape reports whether two readings differ in no more than transactions.
func sameShape(a, b *protocol.MySQL) bool {
	x, err := json.Marshal(a.Coarse())
	if err != nil {
		return false
	}
	y, err := json.Marshal(b.Coarse())
	return err == nil && string(x) == string(y)
}
