package decide

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/health"
)

func (j judge) KeptCommits(earlier *api.AutoReinitStatus) bool {
	return durability.KeptCommits(j.p.View, earlier)
}

// WithinPrimary needs an instance that can get nothing more from a former primary.
func (j judge) WithinPrimary(name string) bool {
	view, i, st := j.p.View, j.p.Instance(name), j.p.Status
	if !i.Running() || !i.Joined() || view.Pending() != nil || !view.PrimaryLeads() || view.Diverged(name) || slices.Contains(view.Suspects, name) {
		return false
	}
	own, primary, t := i.Report.MySQL, view.Primary().Report.MySQL, view.Snapshot.Timeline
	detached := i.Source() == "" || i.Source() == st.CurrentPrimary
	if i.Report.Role.Generation != st.CurrentPrimaryGeneration || !detached || own.Writable() || !own.SameHistory(primary) {
		return false
	}
	// On MariaDB, equal numbers are no proof of equal transactions.
	return own.Errant(t, primary.Executed, primary.ServerUUID).IsEmpty() && (t.IsZero() || t.Proves(own.Held()))
}

func (s standing) needsPurged() bool {
	if s.i == nil {
		return false
	}
	_, is := health.NeedsPurged(s.p.View, s.i)
	return is
}
