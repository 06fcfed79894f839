package semisync

import (
	"slices"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// A primary that goes on alone has the acknowledgement count 0, which changes like any other count. The status shows it
// before the primary stops waiting, and from then on no election promotes a replica without reading the primary. The way
// back is a raise. The primary reads both from the status, so one that is cut off from the API server keeps waiting.

// attachWait is how long commits may wait for a running replica to connect, as after a change of primary.
const attachWait = 2 * time.Second

// goesAlone reports whether the primary is to commit without acknowledgements. primary may be nil.
func (d *Decision) goesAlone(f Facts, primary *protocol.Report) bool {
	switch {
	case f.Cluster.PrimaryIsAlone():
		return primary == nil || !d.ackerCaughtUp(f, primary)
	case !f.lacksAckers(primary):
		return false
	}
	if d.unacked = f.unacked; d.unacked.IsZero() {
		d.unacked = f.Now
	}
	waited := primary.MySQL.SemiSync.Blocked || f.Now.Sub(d.unacked) >= attachWait
	// The replicas of a primary that has just failed disconnect too, and its failover needs the count.
	return f.asked && (waited || !f.expectsAcker())
}

// lacksAckers reports whether a working primary that may go on alone gets no acknowledgements, or is about to get none.
// Its own report must show that, because the operator may be the only one that cannot reach the replicas.
func (f Facts) lacksAckers(primary *protocol.Report) bool {
	c := f.Cluster
	if primary == nil || !c.MayGoAlone() || c.PrimaryIsAlone() || c.Status.PendingTransition() != nil || c.Hibernated() {
		return false
	}
	if !primary.MySQL.Writable() || primary.Stopping || primary.Hung() || primary.NoRoom() != "" {
		return false
	}
	s, departing := primary.MySQL.SemiSync, 0
	for name := range f.Reports {
		if name != c.Status.CurrentPrimary && f.departs(name) {
			departing++
		}
	}
	refusesClients := primary.MySQL.Offline // until an acker holds its last transactions
	// The server may still count a replica's connection from before its node was lost.
	allDepart := s.Clients <= departing || departing == len(c.Status.InstanceNames)-1
	return refusesClients || s.Blocked || len(f.staying()) == 0 && (s.Stalled || allDepart)
}

// departs reports whether a replica is about to stop receiving as planned. One whose Pod is stopping keeps acknowledging
// for a moment, so no commit has to wait for the record.
func (f Facts) departs(name string) bool {
	s := &f.Cluster.Status
	return f.Reports[name].Stopping || s.Leaves(name) || slices.Contains(s.FencedInstances, name)
}

// staying returns the ackers that do not depart.
func (f Facts) staying() []string { return slices.DeleteFunc(f.ackers(), f.departs) }

// expectsAcker reports whether a replica runs that nothing keeps from acknowledging.
func (f Facts) expectsAcker() bool {
	s := &f.Cluster.Status
	for name, report := range f.Reports {
		barred := s.NonAcker(name).Instance != "" || slices.Contains(s.DivergedInstances, name) || report.NoRoom() != ""
		if name != s.CurrentPrimary && !barred && !f.departs(name) && !f.isAbsent(name) {
			return true
		}
	}
	return false
}

// ackerCaughtUp reports whether a connected replica has nearly caught up, so that commits can wait for it.
func (d *Decision) ackerCaughtUp(f Facts, primary *protocol.Report) bool {
	ackers, s := f.staying(), primary.MySQL.SemiSync
	stillWaits := s.Stalled || s.Blocked || primary.MySQL.Offline // it has yet to read the record
	if len(ackers) == 0 || s.Clients == 0 || s.SourceMissing || stillWaits {
		return false
	}
	return d.caughtUp(f, primary, ackers, 1) > 0
}
