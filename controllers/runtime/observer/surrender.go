package observer

import (
	"time"

	"k8s.io/apimachinery/pkg/types"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

// Holder identifies a manager process as the Lease does.
type Holder struct {
	// Identity is the instance and its Pod; see api.LeaseHolder.
	Identity string
	Boot     string
}

// retire stops the watcher of a deleted Pod. A force-deleted Pod's manager keeps running for a moment. If it may hold
// the lease, its open stream is read until it closes or the lease has expired.
func (w *watcher) retire() {
	w.retired.Store(true)
	if r := w.sight().Report; r != nil && (r.Lease.Held || r.Stopping) {
		time.AfterFunc(api.PrimaryLeaseTTL, w.stop)
		return
	}
	w.stop()
}

func (w *watcher) noteSurrender(r *protocol.Report) {
	o := w.group.observer
	o.mu.Lock()
	defer o.mu.Unlock()
	w.group.surrendered = Holder{Identity: api.LeaseHolder(w.target.Instance, w.target.PodUID), Boot: r.Boot}
}

func (o *Observer) surrendered(cluster types.NamespacedName) Holder {
	o.mu.Lock()
	defer o.mu.Unlock()
	if g := o.groups[cluster]; g != nil {
		return g.surrendered
	}
	return Holder{}
}
