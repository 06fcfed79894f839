package routing

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/failover"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/primary"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/transition"
)

// Route returns the role and routable labels that an instance should have in asynchronous replication.
func Route(p *plan.Plan, i *snapshot.Instance) (role string, routable bool) {
	switch {
	case i.Name == p.Status.CurrentPrimary:
		return routePrimary(p, i)
	case stopsReplicating(p, i):
		// The read Services also route to Pods that are not Ready, so clients would never leave a replica whose
		// replication has stopped.
		return api.RoleReplica, false
	case i.Report == nil:
		// Only the primary keeps the primary label.
		if i.Pod.Role == api.RolePrimary {
			return "", false
		}
		return i.Pod.Role, i.Pod.Routable && !replicaGone(p, i)
	case i.Pod.Role == "" && p.PrimaryUnlabeled() && !i.Report.MySQL.Writable() && staysRoutable(p, i, p.Status.CurrentPrimaryTimestamp):
		return "", true
	case !i.Joined() || i.Pod.Role == "" && i.Source() == "":
		return "", false
	case i.Report.MySQL.Writable():
		return "", false
	case !i.Pod.Routable && p.Snapshot.Pin != nil && p.Snapshot.Pin.Instance == i.Name:
		// -rw still selects it by name.
		p.Recheck(time.Second)
		return api.RoleReplica, false
	}
	return api.RoleReplica, i.Running() && i.Source() != "" && !i.Report.MySQL.Offline
}

// stopsReplicating reports whether a replica's replication has ended or is about to.
func stopsReplicating(p *plan.Plan, i *snapshot.Instance) bool {
	return p.Diverged(i.Name) || p.Fenced(i.Name) || p.Discarding(i.Name) || health.Broken(p.View, i) || i.Stopping() ||
		!p.IsMember(i.Name) || p.Status.LeavingInstance == i.Name
}

func routePrimary(p *plan.Plan, i *snapshot.Instance) (role string, routable bool) {
	switch {
	case p.Fenced(i.Name) || primaryGone(p, i):
		return "", false
	case p.Pending() != nil:
		return "", staysRoutable(p, i, &p.Pending().StartedAt)
	case i.Report == nil, health.Busy(p.View):
		// Unreachability alone proves nothing. If it is gone, its readiness keeps clients away.
		return i.Pod.Role, i.Pod.Routable
	case i.Pod.Role != api.RolePrimary && awaitsFirstReplicas(p, i):
		return "", false
	case i.Leads(p.Status) && !i.Report.MySQL.Offline:
		return api.RolePrimary, true
	case i.Pod.Role == api.RolePrimary && primary.ChangesAccess(p):
		// Removing the label and adding it again would delay the cutover by a kube-proxy period.
		p.Recheck(transition.OpeningQuietPeriod)
		return i.Pod.Role, i.Pod.Routable
	case i.Pod.Role == api.RoleReplica && !p.Diverged(i.Name) && !i.Stopping():
		// Keep its labels until it can be labeled primary. Removing it from the read Services first would make every
		// node apply two changes instead of one.
		return i.Pod.Role, i.Pod.Routable
	}
	return "", false
}

// staysRoutable reports whether the -r Service still routes to a former primary. It does for a moment after the
// transition starts: a node applies two changes a second apart, and the new primary's change, which clients wait for,
// must not be delayed.
func staysRoutable(p *plan.Plan, i *snapshot.Instance, began *metav1.MicroTime) bool {
	const moment = 2 * time.Second
	if i.Report == nil || !i.Pod.Routable || began == nil {
		return false
	}
	age := p.Snapshot.Now.Sub(began.Time)
	if age < 0 || age >= moment { // negative with clock skew
		return false
	}
	p.Recheck(moment - age)
	return true
}

// awaitsFirstReplicas reports whether the first primary has no acknowledging replica yet. A commit would deadlock with
// the clone: a server cannot be cloned while a transaction is in its binary log but not committed.
func awaitsFirstReplicas(p *plan.Plan, i *snapshot.Instance) bool {
	if p.Status.EstablishedAt != nil || p.Status.AcksBegan() || !p.SemiSync() || i.Report == nil || i.Report.MySQL == nil {
		return false
	}
	return !i.Report.MySQL.SemiSync.CanAcknowledge()
}

// primaryGone reports whether an unreachable primary is known to be gone.
func primaryGone(p *plan.Plan, i *snapshot.Instance) bool {
	return i.Report == nil && failover.Evidence(p, i).State == health.Failed
}

// replicaGone reports whether an unreachable replica is also lost to its clients: its probe fails, or its node is
// unreachable. Without maxReadyLag the read Services would still route to it. With it they route only to Ready Pods,
// and a replica that merely lagged returns once it has caught up, whether or not the operator can reach it.
func replicaGone(p *plan.Plan, i *snapshot.Instance) bool {
	return i.Unreachable() && !i.Pod.Ready && p.Cluster.MaxReadyLag() == 0
}
