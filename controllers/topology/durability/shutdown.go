package durability

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// RecordShutdown keeps status.primaryShutdown until enough replicas hold the commits that the shutdown may have
// confirmed. The primary's return is not enough: a new manager reports no lapse, and may be lost before a replica connects.
func RecordShutdown(p *plan.Plan, ackersHolding func(*plan.Plan, gtid.Set) int) {
	s, i := shutdown(p.View), p.Primary()
	p.Status.PrimaryShutdown = s
	if s == nil || reportsShutdown(p.View) || !i.Running() || !i.Joined() {
		return
	}
	// The set stays fixed, so that the replicas of a busy primary reach it. They never would if the primary has lost it.
	executed := p.ParseOrEmpty(s.Executed)
	if executed.IsEmpty() || !i.Report.MySQL.Executed.Contains(executed) {
		executed = i.Report.MySQL.Executed
		p.Status.PrimaryShutdown = &api.PrimaryShutdown{Generation: s.Generation, Executed: executed.String()}
	}
	if ackersHolding(p, executed) >= CopiesNeeded(p.View) {
		p.Status.PrimaryShutdown = nil
	} else {
		p.Recheck(time.Second) // progress alone sends no report
	}
}

// shutdown returns the shutdown in which the primary may have confirmed unacknowledged commits, because its manager had
// not prepared it, or nil.
func shutdown(view *plan.View) *api.PrimaryShutdown {
	switch stored, generation := view.Status.PrimaryShutdown, view.Status.CurrentPrimaryGeneration; {
	case !view.SemiSync():
	case reportsShutdown(view):
		return &api.PrimaryShutdown{Generation: generation}
	case stored != nil && stored.Generation == generation:
		return stored
	}
	return nil
}

// reportsShutdown reports whether the primary's manager has reported such a shutdown, and not withdrawn that.
func reportsShutdown(view *plan.View) bool {
	i := view.Primary()
	return view.Snapshot.PrimaryShutDown || i != nil && i.Report != nil && i.Report.Server.ShutDown
}

// RecordsShutdown reports whether a status has that record, and so must be written before the operator can restart.
func RecordsShutdown(s *api.ClusterStatus) bool { return s.PrimaryShutdown != nil }
