package replication

import (
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Cluster implements ClusterSource.
func (w *world) Cluster() *api.Cluster { return w.watcher.Cluster() }

func TestPrimaryLeavesBlockedCommitsToARewindUnlessItSwitchesOver(t *testing.T) {
	for name, c := range map[string]struct {
		then  func(*world)
		kills bool
	}{
		"it self-fences": {func(w *world) { w.api.Outage(false, true) }, true},
		"a failover":     {func(w *world) { w.transition(api.TransitionFailover, self, "") }, true},
		"a switchover":   {func(w *world) { w.transition(api.TransitionSwitchover, self, "c-1") }, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.acknowledgedPrimary()
				w.api.StoredCluster.Spec.FailoverPolicy = &api.FailoverPolicy{Rewind: new(true)}
				w.start()
				w.wantSteps("semi-sync", "open writes")
				c.then(w)
				time.Sleep(12 * time.Second) // of synctest's clock
				synctest.Wait()
				if writable := w.server.now().Writable(); writable || w.server.killIfBlocked != c.kills {
					t.Errorf("writable %t, KillIfBlocked %t", writable, w.server.killIfBlocked)
				}
			})
		})
	}
}
