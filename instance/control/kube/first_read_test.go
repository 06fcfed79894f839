package kube

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/agenttest"
)

// staleWatch is an API server whose watches start from an outdated cache.
type staleWatch struct{ API }

func (staleWatch) Cluster(context.Context) (*api.Cluster, error) {
	return &api.Cluster{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "20"}}, nil
}

func (staleWatch) WatchCluster(context.Context) (watch.Interface, error) {
	w := watch.NewRaceFreeFake()
	w.Add(&api.Cluster{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "10"}})
	return w, nil
}

func TestFirstClusterDoesNotComeFromAStaleWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		changes := 0
		w := NewWatcher(staleWatch{}, agenttest.NewClock(), nil, func() { changes++ }, logr.Discard())
		agenttest.Background(t, w.Run)
		synctest.Wait()
		if version := w.Cluster().ResourceVersion; version != "20" || changes != 1 {
			t.Errorf("version %s after %d changes", version, changes)
		}
	})
}
