package plan

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// PrimaryLeads reports whether the primary serves in the current generation: it is writable, or it is the read-only
// primary of a replica cluster.
func (view *View) PrimaryLeads() bool { return view.Primary().Leads(view.Status) }

// Serving describes a primary that serves, for messages.
func (view *View) Serving() string {
	if view.Status.ReadOnly() {
		return "serving"
	}
	return "writable"
}

// SemiSync reports whether commits wait for acknowledgements. They do not while the Cluster follows a source.
func (view *View) SemiSync() bool {
	return view.Cluster.SemiSyncEnabled() && !view.Status.FollowsSource()
}

// MayRevoke reports whether a failover may fence the primary by acknowledgements. A primary that follows a source needs
// none, so it would keep applying.
func (view *View) MayRevoke() bool {
	return view.Cluster.FencesByAcknowledgements() && !view.Status.FollowsSource()
}

// ParseOrEmpty reads a GTID set from the status. It is empty if it cannot be parsed.
func (view *View) ParseOrEmpty(text string) gtid.Set {
	s, err := view.Snapshot.Timeline.Parse(text)
	if err != nil {
		return gtid.Set{}
	}
	return s
}

// Floor is what every primary must hold: the Cluster's transactions at its last demotion or promotion. A forced
// promotion waives it.
func (view *View) Floor() (gtid.Set, error) {
	r := view.Status.Replica
	if r == nil || r.State == api.ReplicaPromoting && r.Forced {
		return gtid.Set{}, nil
	}
	final, err := view.Snapshot.Timeline.Parse(r.FinalGTIDSet)
	if err != nil {
		return gtid.Set{}, err
	}
	promoted, err := view.Snapshot.Timeline.Parse(r.PromotedGTIDSet)
	return final.Union(promoted), err
}

// LowerFloor removes from the floor what a primary does not hold, and drops a set that cannot be parsed.
func (p *Plan) LowerFloor(held gtid.Set) {
	r := p.Status.Replica
	if r == nil {
		return
	}
	for _, text := range []*string{&r.FinalGTIDSet, &r.PromotedGTIDSet} {
		if set := p.ParseOrEmpty(*text); set.IsEmpty() || !held.Contains(set) {
			*text = set.Intersect(held).Position().String()
		}
	}
}
