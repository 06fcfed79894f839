package observer

import (
	"context"
	"sync"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/controllers/runtime/queue"
	"cnmsql.co/operator/internal/protocol"
)

// Refresh requests a new report from all instances of a Cluster, and returns those that arrive within a second, by
// name. They also become the instances' last reports. It does not wait for a failed primary.
func (o *Observer) Refresh(ctx context.Context, cluster types.NamespacedName) map[string]*protocol.Report {
	queue.Yield(ctx)
	ctx, cancel := context.WithTimeout(ctx, protocol.RefreshTimeout)
	defer cancel()
	var (
		group   sync.WaitGroup
		mu      sync.Mutex
		answers = map[string]*protocol.Report{}
	)
	for _, w := range o.all(cluster) {
		group.Go(func() {
			ctx, cancel := w.unlessFailed(ctx)
			defer cancel()
			r, err := w.fetch(ctx)
			if err != nil {
				w.log().V(1).Info("status request to an instance failed", "error", err.Error())
				return
			}
			w.store(r)
			mu.Lock()
			defer mu.Unlock()
			answers[w.target.Instance] = r
		})
	}
	group.Wait()
	return answers
}

func (o *Observer) all(cluster types.NamespacedName) []*watcher {
	o.mu.Lock()
	defer o.mu.Unlock()
	g := o.groups[cluster]
	if g == nil {
		return nil
	}
	list := make([]*watcher, 0, len(g.watchers))
	for _, w := range g.watchers {
		list = append(list, w)
	}
	return list
}

// fetch requests one fresh report.
func (w *watcher) fetch(ctx context.Context) (*protocol.Report, error) {
	return w.group.client.Load().Report(ctx, w.pod())
}

func (w *watcher) log() logr.Logger {
	return w.group.observer.o.Log.WithValues("cluster", w.group.key.String(), "instance", w.target.Instance, "podUID", w.target.PodUID)
}
