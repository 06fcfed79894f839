package replication

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func closeByHand(m *protocol.MySQL) { m.ReadOnly, m.SuperReadOnly = true, true }

func TestPrimaryKeepsAckCountDespiteLateWatch(t *testing.T) {
	for name, then := range map[string]func(*world){
		"an earlier request arrives": func(w *world) { w.refuses(1) },
		"it becomes writable again":  func(w *world) { w.server.alter(closeByHand) },
		"it starts to wait for acknowledgements again": func(w *world) {
			w.server.alter(func(m *protocol.MySQL) { m.SemiSync.SourceEnabled = false })
			w.refuses(3)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.acknowledgedPrimary()
				w.api.StoredCluster.Status.InstanceNames = []string{w.api.StoredCluster.Status.CurrentPrimary} // no peer has to consent to making it writable
				w.start()
				w.api.Unwatched(func(c *api.Cluster) { c.Status.SemiSync.Raise = &api.SemiSyncRaise{To: 2, ID: "7"} })
				if err := w.loop.SetSemiSync(t.Context(), protocol.SemiSyncSettings{WaitFor: 2, Generation: 3}); err != nil {
					t.Fatal(err)
				}
				then(w)
				w.wantWaitingFor(2)
			})
		})
	}
}

func TestPrimaryEnablesSemiSyncDespiteLateWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.api.StoredCluster.Status.InstanceNames = []string{w.api.StoredCluster.Status.CurrentPrimary}
		w.api.StoredCluster.Spec.MySQL.SemiSync.Enabled = new(false)
		w.start()
		w.wantSteps("open writes")
		w.api.Unwatched(func(c *api.Cluster) { c.Spec.MySQL.SemiSync.Enabled = new(true) })
		w.server.alter(closeByHand)
		w.wantWaitingFor(1)
		w.wantSteps("open writes", "semi-sync", "open writes")
	})
}

func TestStaleDecisionDoesNotDisableSemiSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.start()
		w.wantSteps("semi-sync", "open writes")
		if err := w.loop.runner.Lock(t.Context()); err != nil { // as a request of the operator does
			t.Fatal(err)
		}
		for _, enabled := range []bool{false, true} {
			w.api.Specify(func(s *api.ClusterSpec) { s.MySQL.SemiSync.Enabled = new(enabled) })
			w.settle()
		}
		w.loop.runner.Unlock()
		w.wantWaitingFor(1)
		w.wantSteps("semi-sync", "open writes")
	})
}

func (w *world) refuses(waitFor int) {
	w.t.Helper()
	if err := w.loop.SetSemiSync(w.t.Context(), protocol.SemiSyncSettings{WaitFor: waitFor, Generation: 3}); !errors.Is(err, ErrRefused) {
		w.t.Errorf("asked for %d: %v", waitFor, err)
	}
}

func (w *world) wantWaitingFor(n int) {
	w.t.Helper()
	time.Sleep(10 * time.Second)
	if m := w.server.now(); !m.Writable() || !m.SemiSync.SourceEnabled || m.SemiSync.WaitFor != n {
		w.t.Errorf("writable %t, semi-sync %+v", m.Writable(), m.SemiSync)
	}
}
