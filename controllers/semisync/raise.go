package semisync

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/protocol"
)

// announce puts a higher number into the status as a floor for primaries, and tells whether the primary is certain to keep to the
// wanted number. It is once it has granted a request that followed the announcement: it takes requests one by one, and reads the
// status before it goes back to fewer. That it waits for so many now proves nothing, since it may be about to do just that.
func (d *Decision) announce(f Facts, want int32) bool {
	if want <= max(d.Status.Effective, 1) { // no server waits for fewer than one
		return true
	}
	announced := f.Cluster.Status.AcksRaise()
	if announced.To != want {
		// Only one write follows a version, so no two announcements are the same.
		announced = api.SemiSyncRaise{To: want, ID: f.Cluster.ResourceVersion}
	}
	d.Status.Raise = &announced
	if f.granted != announced {
		d.Settings = f.settings(want)
		return false
	}
	d.granted = announced
	return true
}

// Granted is what is to be remembered once the primary has taken the Settings.
func (d Decision) Granted() Memory {
	if d.Status != nil && d.Status.Raise != nil {
		d.granted = *d.Status.Raise
	}
	return d.Memory
}

// raise is a higher number of acknowledgements that the primary already waits for and the status does not
// show yet.
type raise struct {
	generation int64
	boot       string
	waitFor    int32
	// sequence is of the report in which the primary was first seen to wait for that many. The facts of one
	// report are not of one instant, so only a later one is certain to hold all that was committed before.
	sequence uint64
	// executed is what the primary had executed in such a later report, once read is true.
	executed gtid.Set
	read     bool
	// seen is when the primary was last seen to wait for that many. An operator that has not looked for longer than Freshness may
	// have missed a lapse, which is reported for some seconds only, and begins anew.
	seen time.Time
}

// raise shows the wanted number once that many replicas hold what the primary had executed when it was first
// seen to wait for them, and it answers that it still does. A lapse has then ended, too.
// Neither happens while outsiders may have acknowledged in a replica's place.
func (d *Decision) raise(f Facts, primary *protocol.Report, ackers []string, want int32) {
	s := primary.MySQL.SemiSync
	if d.Status.Effective >= want && d.Status.Lapse == nil || !s.SourceActive || s.WaitFor != int(want) || len(s.Outsiders) > 0 {
		return
	}
	r := f.raise(primary, want)
	d.raising = r
	if !r.read || !f.asked {
		return
	}
	if f.holding(ackers, r.executed) >= want {
		d.Status.Effective, d.Status.Raise, d.Status.Lapse = want, nil, nil
		d.raising, d.granted = nil, api.SemiSyncRaise{}
	}
}

// raise is the raise under way as this report carries it on, or a new one.
func (f Facts) raise(primary *protocol.Report, want int32) *raise {
	generation := f.Cluster.Status.CurrentPrimaryGeneration
	r := f.raising
	if r == nil || r.generation != generation || r.boot != primary.Boot || r.waitFor != want || f.Now.Sub(r.seen) > Freshness {
		return &raise{generation: generation, boot: primary.Boot, waitFor: want, sequence: primary.Sequence, seen: f.Now}
	}
	on := *r
	on.seen = f.Now
	if !r.read && f.asked && primary.Sequence > r.sequence {
		on.executed, on.read = primary.MySQL.Executed, true
	}
	return &on
}
