package kube

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/agenttest"
)

func TestOlderClusterNeverReplacesNewer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := agenttest.NewClock()
		changes := 0
		w := NewWatcher(agenttest.NewAPI(now), now, nil, func() { changes++ }, logr.Discard())
		if w.Age() >= 0 {
			t.Errorf("age %s of nothing", w.Age())
		}
		at := func(version, primary string) *api.Cluster {
			return &api.Cluster{ObjectMeta: metav1.ObjectMeta{ResourceVersion: version}, Status: api.ClusterStatus{CurrentPrimary: primary}}
		}
		w.Accept(at("100", "c-1"), now.Now())
		w.Accept(at("105", "c-2"), 0)
		w.Accept(at("99", "c-9"), 0) // a late watch event; 99 sorts after 105 only as text
		if got := w.Cluster().Status.CurrentPrimary; got != "c-2" {
			t.Errorf("primary %q", got)
		}
		w.Accept(at("105", "c-2"), 0)
		if changes != 2 {
			t.Errorf("%d changes were reported, want 2", changes)
		}
		time.Sleep(time.Minute)
		if w.Age() != time.Minute {
			t.Errorf("age %s", w.Age())
		}
		// A consistent read that began after the cached one wins, whatever its version: etcd may have been restored.
		w.Accept(at("50", "c-3"), now.Now())
		if got := w.Cluster().Status.CurrentPrimary; got != "c-3" || w.Age() != 0 {
			t.Errorf("primary %q, age %s", got, w.Age())
		}
	})
}

// A watch request that is lost in the network must time out.
func TestWatchThatDoesNotStartIsReopened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatching(t)
		w.api.Outage(false, true)
		w.start()
		time.Sleep(time.Second)
		w.api.Outage(false, false) // requests that already hang keep hanging
		time.Sleep(openTimeout + maxRewatch)
		synctest.Wait()
		if w.watcher.Cluster() == nil || w.lease.Load() == nil {
			t.Error("the Cluster or its Lease is not seen")
		}
	})
}

func TestShortLivedWatchesBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatching(t)
		var watches atomic.Int32
		w.api.OnWatch = func(stream *watch.RaceFreeFakeWatcher) { watches.Add(1); stream.Stop() }
		w.start()
		time.Sleep(10 * time.Minute)
		opened := int(watches.Load())
		if least := int(2 * 10 * time.Minute / (maxRewatch * 3 / 2)); opened < least || opened > 3*least+20 {
			t.Errorf("%d watches were opened in ten minutes, want about %d", opened, 2*least)
		}
	})
}

// A hung API server, or a proxy in front of it, keeps the connection open and sends nothing.
func TestIdleWatchIsReopened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWatching(t)
		w.start()
		time.Sleep(time.Second)
		w.api.Mu.Lock()
		c := w.api.StoredCluster.DeepCopy()
		c.ResourceVersion, c.Status.CurrentPrimary = w.api.Next(), "c-9"
		w.api.StoredCluster = c
		w.api.Mu.Unlock()
		time.Sleep(idleTimeout + maxRewatch)
		synctest.Wait()
		if got := w.watcher.Cluster().Status.CurrentPrimary; got != "c-9" {
			t.Errorf("primary %q", got)
		}
	})
}

// lastLease is a LeaseObserver that keeps the last Lease.
type lastLease struct {
	atomic.Pointer[coordinationv1.Lease]
}

func (o *lastLease) Observe(l *coordinationv1.Lease, _ time.Duration) { o.Store(l) }

// watching is a Watcher on a fake API server.
type watching struct {
	t       *testing.T
	api     *agenttest.API
	lease   lastLease
	watcher *Watcher
}

func newWatching(t *testing.T) *watching {
	now := agenttest.NewClock()
	w := &watching{t: t, api: agenttest.NewAPI(now)}
	w.watcher = NewWatcher(w.api, now, &w.lease, func() {}, logr.Discard())
	return w
}

func (w *watching) start() {
	agenttest.Background(w.t, w.watcher.Run)
	synctest.Wait()
}
