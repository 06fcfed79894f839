package observer

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/types"

	"cnmsql.co/operator/instance/protocol"
)

// Refresh requests a new report from all instances of a Cluster, and returns those that arrive within a second, by
// name. They also become the instances' last reports.
func (o *Observer) Refresh(ctx context.Context, cluster types.NamespacedName) map[string]*protocol.Report {
	ctx, cancel := context.WithTimeout(ctx, protocol.RefreshTimeout)
	defer cancel()
	var (
		group   sync.WaitGroup
		mu      sync.Mutex
		answers = map[string]*protocol.Report{}
	)
	for _, w := range o.all(cluster) {
		group.Go(func() {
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

// SetSemiSync sets the number of acknowledgements on an instance. It fails if the instance is not observed, is
// unreachable, or refuses.
func (o *Observer) SetSemiSync(ctx context.Context, cluster types.NamespacedName, instance string, s protocol.SemiSyncSettings) error {
	w := o.watcher(cluster, instance)
	if w == nil {
		return fmt.Errorf("instance %s of %s is not observed", instance, cluster)
	}
	body, err := json.Marshal(s)
	if err != nil {
		return fmt.Errorf("encoding the semi-sync settings: %w", err)
	}
	response, err := w.group.client.Load().Do(ctx, instance, http.MethodPut, protocol.PathSemiSync, body)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	return nil
}

// fetch requests one fresh report.
func (w *watcher) fetch(ctx context.Context) (*protocol.Report, error) {
	return w.group.client.Load().Report(ctx, w.pod())
}

func (w *watcher) log() logr.Logger {
	return w.group.observer.o.Log.WithValues("cluster", w.group.key.String(), "instance", w.target.Instance, "podUID", w.target.PodUID)
}
