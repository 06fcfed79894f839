package record

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/durability"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// recordNonAckers keeps an entry for each replica in failoverPolicy.neverPromote or with a lasting fault, and advances
// it until no acknowledged commit depends on that replica. An entry can go at any time, because the replica
// acknowledges only after it has seen that.
func recordNonAckers(p *plan.Plan) {
	var entries []api.NonAcker
	for _, name := range p.Status.InstanceNames {
		if name == p.Status.CurrentPrimary {
			continue
		}
		i, stored := p.InstanceOrEmpty(name), p.Status.NonAcker(name)
		switch entry := withFault(p, i, stored); {
		case entry.Fault == "" && !p.Cluster.Spec.NeverPromotes(name):
		case entry.Fault == "" && stored.Fault != "" && !mayStopAcknowledging(p, name):
		case entry.Fault == "" && lacksOwnTransactions(p, i):
			p.Recheck(time.Second)
		case entry.Fault != stored.Fault:
			entries = append(entries, restarted(entry))
			p.Recheck(time.Second)
		case entry.Fault != "":
			entries = append(entries, advanceFaulty(p, i, entry))
		case entry.Instance != "":
			entries = append(entries, advance(p, entry))
		case mayStopAcknowledging(p, name):
			entries = append(entries, api.NonAcker{Instance: name, Generation: max(p.Cluster.Generation, 1), State: api.NonAckerStopping})
		}
	}
	p.Status.NeverPromote = entries
}

// restarted begins an unfinished exclusion again, because its steps depend on the fault.
func restarted(entry api.NonAcker) api.NonAcker {
	if entry.State == api.NonAckerStopped {
		entry.State, entry.GTIDSet = api.NonAckerStopping, ""
	}
	return entry
}

// mayStopAcknowledging reports whether a replica has everything from before the current primary, or will clone it.
// MariaDB accepts a former primary's own transactions back only on a semi-sync connection.
func mayStopAcknowledging(p *plan.Plan, name string) bool {
	if p.Pending() != nil || p.Status.CurrentPrimary == "" {
		return false
	}
	if _, hadData := p.Status.GTIDExecutedByInstance[name]; !hadData || p.Snapshot.Timeline.IsZero() {
		return true
	}
	i := p.Instance(name)
	promoted, err := p.Snapshot.Timeline.Parse(p.Status.PromotionGTIDExecuted)
	p.Recheck(time.Second) // progress alone sends no report
	return err == nil && i.Running() && i.Report.MySQL.Executed.Contains(promoted)
}

// lacksOwnTransactions reports whether a MariaDB replica lacks transactions that it committed as the primary. Crash
// recovery can truncate them after it has stopped acknowledging, and it cannot attach again while it has an entry.
func lacksOwnTransactions(p *plan.Plan, i *snapshot.Instance) bool {
	if p.Snapshot.Timeline.IsZero() || p.Pending() != nil || !i.Running() {
		return false
	}
	m := i.Report.MySQL
	return !m.Executed.Contains(p.Snapshot.Timeline.BySource(p.ParseOrEmpty(p.Status.PromotionGTIDExecuted), m.ServerUUID))
}

func advance(p *plan.Plan, entry api.NonAcker) api.NonAcker {
	if p.Pending() != nil {
		return entry
	}
	if i := p.Instance(entry.Instance); entry.State == api.NonAckerStopping && durability.StoppedAcknowledging(i, entry) {
		entry.State, entry.GTIDSet = api.NonAckerStopped, p.Comparable(i).Minus(p.Errant(i.Name)).String()
	}
	if entry.State != api.NonAckerStopped {
		return entry
	}
	held, err := p.Snapshot.Timeline.Parse(entry.GTIDSet)
	if err != nil {
		return restarted(entry)
	}
	return excludeIfHeld(p, entry, held)
}

// excludeIfHeld completes an exclusion once enough other replicas hold everything that the replica may have acknowledged.
func excludeIfHeld(p *plan.Plan, entry api.NonAcker, held gtid.Set) api.NonAcker {
	// The commits that were acknowledged to earlier primaries may have reached no other replica yet.
	inherited := p.ParseOrEmpty(p.Status.PromotionGTIDExecuted)
	if ackersHolding(p, held.Union(inherited)) >= durability.CopiesNeeded(p.View) {
		entry.State, entry.GTIDSet = api.NonAckerExcluded, ""
	} else {
		p.Recheck(time.Second)
	}
	return entry
}

// ackersHolding counts the replicas that hold a set and that later elections will rely on.
func ackersHolding(p *plan.Plan, set gtid.Set) int {
	return len(p.Names(func(i *snapshot.Instance) bool {
		relied := p.IsMember(i.Name) && i.Name != p.Status.CurrentPrimary && !p.Cluster.Spec.NeverPromotes(i.Name) && p.Status.NonAcker(i.Name).Instance == ""
		return relied && health.Receiving(p.View, i) && i.Report.MySQL.Held().Contains(set)
	}))
}
