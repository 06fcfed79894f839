package async

import (
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// KeptCommits needs the stored transition, which says whether the promotion was lossless. That covers the commits of
// the previous generation. Those of earlier ones are in what the previous primary was promoted with.
func (j judge) KeptCommits(earlier *api.AutoReinitStatus) bool {
	st := &j.p.Cluster.Status
	t := st.PrimaryTransition
	if t == nil || !t.Lossless || t.To != st.CurrentPrimary || t.Generation != st.CurrentPrimaryGeneration || t.Generation != earlier.Generation+1 {
		return false
	}
	if earlier.MayLapse && t.Kind != api.TransitionSwitchover {
		return false
	}
	before, errBefore := j.p.Snapshot.Timeline.Parse(earlier.PromotionGTIDExecuted)
	now, errNow := j.p.Snapshot.Timeline.Parse(st.PromotionGTIDExecuted)
	return errBefore == nil && errNow == nil && now.Contains(before)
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
	return own.ErrantIn(t, primary.Executed, primary.ServerUUID).IsEmpty() && (t.IsZero() || t.Proves(own.Held()))
}

// MayLapse ends only with a report from a manager that has read the present spec. The manager enforces the timeout that
// it knows, and a partitioned one's last report can be older than the timeout's change. A replica must
// also hold what the primary has committed, because the operator may have missed a lapse under that spec.
func (j judge) MayLapse(before bool) bool {
	c := j.p.Cluster
	if !c.SemiSyncEnabled() {
		return false
	}
	if timeout := c.Spec.MySQL.SemiSync.TimeoutMillis; timeout > 0 && timeout < api.LongestSemiSyncTimeout {
		return true
	}
	// A spec that the operator never saw may have had a short timeout.
	before = before || c.Generation > c.Status.ObservedGeneration+1
	if !before || !j.p.PrimaryWritable() {
		return before
	}
	r := j.p.Primary().Report
	replicated := j.p.Names(func(i *snapshot.Instance) bool {
		return i.Name != j.p.Status.CurrentPrimary && i.Running() && !j.p.Status.Excluded(i.Name) && i.Report.MySQL.Held().Contains(r.MySQL.Executed)
	})
	return len(replicated) == 0 || r.Server.ConfigGeneration < c.Generation || !r.MySQL.SemiSync.SourceActive || r.MySQL.SemiSync.TimeoutMillis < api.LongestSemiSyncTimeout
}

func (s standing) needsPurged() bool {
	if s.i == nil {
		return false
	}
	_, is := health.NeedsPurged(s.p.View, s.i)
	return is
}
