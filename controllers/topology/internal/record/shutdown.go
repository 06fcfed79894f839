package record

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
)

// recordShutdown keeps status.primaryShutdown until enough replicas hold the commits that the shutdown may have
// confirmed. The primary's return is not enough: a new manager reports no lapse, and may be lost before a replica connects.
func recordShutdown(p *plan.Plan) {
	s, i := health.Shutdown(p.View), p.Primary()
	p.Status.PrimaryShutdown = s
	if s == nil || health.ReportsShutdown(p.View) || !i.Running() || !i.Joined() {
		return
	}
	// The set stays fixed, so that the replicas of a busy primary reach it. They never would if the primary has lost it.
	executed := p.ParseOrEmpty(s.Executed)
	if executed.IsEmpty() || !i.Report.MySQL.Executed.Contains(executed) {
		executed = i.Report.MySQL.Executed
		p.Status.PrimaryShutdown = &api.PrimaryShutdown{Generation: s.Generation, Executed: executed.String()}
	}
	if ackersHolding(p, executed) >= health.CopiesNeeded(p.View) {
		p.Status.PrimaryShutdown = nil
	} else {
		p.Recheck(time.Second) // progress alone sends no report
	}
}
