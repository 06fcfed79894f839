package async

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/internal/health"
	"cnmsql.co/operator/controllers/topology/internal/plan"
	"cnmsql.co/operator/controllers/topology/internal/primary"
	"cnmsql.co/operator/controllers/topology/snapshot"
)

// route is the role and routability that an instance should show.
func route(p *plan.Plan, i *snapshot.Instance) (role string, routable bool) {
	switch {
	case i.Name == p.Status.CurrentPrimary:
		return routePrimary(p, i)
	case p.Diverged(i.Name) || p.Fenced(i.Name) || p.Discarding(i.Name) || health.Broken(p.View, i) || i.Stopping() || !p.IsMember(i.Name) || p.Status.LeavingInstance == i.Name:
		// The Services for reading also lead to Pods that are not Ready: one whose replication has stopped would never be left.
		return api.RoleReplica, false
	case i.Report == nil:
		// What is not the primary never keeps the primary's label.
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
	}
	return api.RoleReplica, i.Running() && i.Source() != "" && !i.Report.MySQL.Offline
}

func routePrimary(p *plan.Plan, i *snapshot.Instance) (role string, routable bool) {
	switch {
	case p.Fenced(i.Name) || primaryGone(p, i):
		return "", false
	case p.Pending() != nil:
		return "", staysRoutable(p, i, &p.Pending().StartedAt)
	case i.Report == nil:
		// Silence alone proves nothing: its readiness keeps clients away if it is gone.
		return i.Pod.Role, i.Pod.Routable
	case i.Pod.Role != api.RolePrimary && awaitsFirstReplicas(p, i):
		return "", false
	case i.Writable(p.Status.CurrentPrimaryGeneration) && !i.Report.MySQL.Offline:
		return api.RolePrimary, true
	case i.Pod.Role == api.RoleReplica && !p.Diverged(i.Name) && !i.Stopping():
		// Until it can be shown as the primary: to take it from the Services for reading first would only make
		// two changes for every node to follow where one is enough.
		return i.Pod.Role, i.Pod.Routable
	}
	return "", false
}

// staysRoutable reports whether the Service for reading from every instance still leads to a former primary. It does for a moment after the
// change of primary has begun: each node follows two changes a second apart, and the second is to be the new primary's, which
// clients wait for.
func staysRoutable(p *plan.Plan, i *snapshot.Instance, began *metav1.MicroTime) bool {
	const moment = 2 * time.Second
	if i.Report == nil || !i.Pod.Routable || began == nil {
		return false
	}
	age := p.Snapshot.Now.Sub(began.Time)
	if age < 0 || age >= moment { // in the future it lies by another machine's clock
		return false
	}
	p.Recheck(moment - age)
	return true
}

// awaitsFirstReplicas reports whether the first primary has nobody yet who acknowledges. A commit would wait for them, and they
// for it: a server is not cloned while a transaction of it is between the binary log and its commit.
func awaitsFirstReplicas(p *plan.Plan, i *snapshot.Instance) bool {
	if p.Status.EstablishedAt != nil || p.Status.AcksBegan() || !p.Cluster.SemiSyncEnabled() || i.Report == nil || i.Report.MySQL == nil {
		return false
	}
	return !i.Report.MySQL.SemiSync.CanAcknowledge()
}

// primaryGone reports whether a silent primary is known to be gone.
func primaryGone(p *plan.Plan, i *snapshot.Instance) bool {
	return i.Report == nil && primary.Evidence(p, i).State == health.Failed
}

// replicaGone reports whether a silent replica is lost to its clients as well: the kubelet's probe fails, or nobody has heard of its node.
// Without a bound of the lag the Services for reading lead to it all the same. With one they lead to Ready Pods alone, and one
// that has merely fallen behind is back as soon as it has caught up, whether the operator hears it by then or not.
func replicaGone(p *plan.Plan, i *snapshot.Instance) bool {
	return i.Unreachable() && !i.Pod.Ready && p.Cluster.MaxReadyLag() == 0
}
