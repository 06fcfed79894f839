package topology

import (
	"cmp"

	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/controllers/topology/snapshot"
)

// shutdown identifies a primary that reported protocol.Server.ShutDown.
type shutdown struct {
	cluster    types.UID
	generation int64
}

// recallShutdown sets Snapshot.PrimaryShutDown, so that status.primaryShutdown is written even if the first commit fails
// and the Pod is gone by the next. Only a report from a server that runs again withdraws it.
func (r *Reconciler) recallShutdown(key types.NamespacedName, s *snapshot.Snapshot) {
	current := shutdown{s.Cluster.UID, s.Cluster.Status.CurrentPrimaryGeneration}
	if i := s.Instance(s.Cluster.Status.CurrentPrimary); i != nil {
		switch report := cmp.Or(i.Report, i.LastReport); {
		case report == nil:
		case report.Server.ShutDown:
			r.shutdowns.Put(key, current)
		case report.MySQL != nil:
			r.shutdowns.Delete(key)
		}
	}
	seen, ok := r.shutdowns.Get(key)
	s.PrimaryShutDown = ok && seen == current
}
