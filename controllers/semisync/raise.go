package semisync

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// announce writes a higher count to the status as a floor for primaries, and reports whether the primary is certain to
// keep the wanted count. That is so once it has granted a request sent after the announcement: it handles requests in
// order, and reads the status before it lowers the count. Its current count proves nothing, since it may be about to
// lower it.
func (d *Decision) announce(f Facts, want int32) bool {
	if want <= d.Status.Effective {
		return true
	}
	announced := f.announcement(want)
	d.Status.Raise = &announced
	if f.granted != announced {
		d.Settings = f.settings(want)
		return false
	}
	d.granted = announced
	return true
}

// announcement returns the stored announcement of a count, or a new one.
func (f Facts) announcement(count int32) api.SemiSyncRaise {
	if stored := f.Cluster.Status.AcksRaise(); stored.To == count {
		return stored
	}
	// Only one write can follow a resourceVersion, so every announcement has a unique ID.
	return api.SemiSyncRaise{To: count, ID: f.Cluster.ResourceVersion}
}

// Granted is the Memory to store once the primary has accepted the Settings.
func (d Decision) Granted() Memory {
	if d.Status != nil && d.Status.Raise != nil {
		d.granted = *d.Status.Raise
	}
	return d.Memory
}

// raise is a higher count that the primary already waits for, but that the status does not show yet.
type raise struct {
	generation int64
	boot       string
	waitFor    int32
	// sequence identifies the first report in which the primary had that count. A report is not read atomically, so
	// only a later one is certain to include everything that was committed before.
	sequence uint64
	// executed is the primary's executed GTID set in such a later report. It is valid once read is true.
	executed gtid.Set
	read     bool
	// seen is when the primary was last seen with that count. A lapse is reported for only a few seconds, so an
	// operator that has not checked for longer than Freshness may have missed one, and starts over.
	seen time.Time
}

// raise publishes the wanted count once that many replicas hold what the primary had executed when it was first seen
// with that count, and the primary confirms that it still has it. That also ends a lapse. Neither happens while
// external replicas may have acknowledged in place of an instance.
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

// raise returns the raise in progress, updated by this report, or a new one.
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
