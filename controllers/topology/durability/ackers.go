package durability

import (
	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// MayHaveAcknowledged is everything that a leaving instance may have acknowledged. final is false while that set can still grow.
func MayHaveAcknowledged(p *plan.Plan, i *snapshot.Instance, stay []string) (held gtid.Set, final bool) {
	if !i.Running() || !i.Joined() {
		// It cannot be queried. The primary has executed whatever it acknowledged, and it acknowledges nothing more
		// once only the remaining replicas are connected. An instance that was just lost may reconnect before it learns
		// that it is leaving.
		primary := p.Primary().Report.MySQL
		return primary.Executed, i.ExpectedBack(snapshot.ReturnTimeout) == 0 && primary.SemiSync.Clients-len(primary.SemiSync.Outsiders) <= acknowledging(p, stay)
	}
	held, final = p.Comparable(i).Minus(p.Errant(i.Name)), i.ReceiverStopped() || p.Diverged(i.Name) && !i.ReceiverRunning()
	if i.Report.MySQL.RelayLogLost {
		// It may have acknowledged more than it holds. The primary has that in its binary log.
		primary := p.Primary().Report.MySQL
		return held.Union(primary.Executed).Union(primary.Committing), final
	}
	return held, final
}

// acknowledging counts the instances among these that acknowledge commits.
func acknowledging(p *plan.Plan, names []string) int {
	n := 0
	for _, name := range names {
		if i := p.Instance(name); i.Running() && i.Report.MySQL.SemiSync.ReplicaActive {
			n++
		}
	}
	return n
}

// Required reports whether the spec forbids promoting an instance that may lack an acknowledged commit.
func Required(view *plan.View) bool { return !view.Cluster.AcceptsLoss() }

// Alone reports whether the status names no number of replicas that have every commit, although semi-sync is configured.
// The primary may then be committing alone at this moment, whatever it last reported.
func Alone(view *plan.View) bool { return view.SemiSync() && !view.Status.AcksBegan() }

// MinAckers is the number of acknowledging replicas below which commits block, although the operator reaches the primary.
func MinAckers(c *api.Cluster) int {
	switch {
	case !c.SemiSyncEnabled() || c.Status.FollowsSource() || c.MayGoAlone():
		return 0
	case c.Spec.MySQL.SemiSync.DataDurability == api.DurabilityRequired:
		return max(int(c.SyncReplicas()), 1)
	}
	return 1
}

// SuccessorAckCount is the fewest acknowledgements that the next primary's first commits can wait for; 0 if they need none.
func SuccessorAckCount(c *api.Cluster) int {
	switch {
	case !c.SemiSyncEnabled() || c.PrimaryIsAlone():
		return 0
	case c.Spec.MySQL.SemiSync.DataDurability == api.DurabilityRequired:
		return c.AckCount()
	}
	return 1
}

// AckCount is how many replicas had a commit before it returned; 0 without semi-sync. If semi-sync is configured but
// the primary's wait count has not been observed yet, it is 1, the lowest possible wait count.
func AckCount(view *plan.View) int {
	if view.Status.FollowsSource() {
		return 0
	}
	effective := 0
	if s := view.Status.SemiSync; s != nil {
		effective = int(s.Effective)
	}
	if view.Cluster.SemiSyncEnabled() {
		return max(effective, 1)
	}
	return effective
}

// CopiesNeeded is how many other replicas must hold a replica's commits before elections stop relying on it. It includes
// a raise in progress, which counts on the acknowledgements that the primary already waits for.
func CopiesNeeded(view *plan.View) int {
	return max(AckCount(view), int(view.Status.AcksRaise().To))
}

// StoppedAcknowledging reports whether a replica has stopped acknowledging for this entry, and still holds all that it acknowledged.
func StoppedAcknowledging(i *snapshot.Instance, entry api.NonAcker) bool {
	return i.Running() && i.Joined() && i.Report.Role.NonAcker == entry.Generation && !i.Report.MySQL.RelayLogLost
}

// LostRelayLog reports whether a running instance may have acknowledged commits that it no longer has.
func LostRelayLog(view *plan.View, i *snapshot.Instance) bool {
	return i.Running() && i.Report.MySQL.RelayLogLost && AckCount(view) > 0
}
