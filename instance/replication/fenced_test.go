package replication

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// fence fences or unfences this instance.
func (w *world) fence(on bool) {
	w.api.Change(func(s *api.ClusterStatus) {
		s.FencedInstances = nil
		if on {
			s.FencedInstances = []string{self}
		}
	})
	w.settle()
}

func TestFencedPrimaryHandsOverAndStops(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.wantSteps("open writes")
		w.fence(true)
		w.wantSteps("open writes", "demote", "prepare stop", "hold 30m0s")
		w.api.Mu.Lock()
		handoff := w.api.StoredLease.Annotations[api.AnnotationHandoffGTID]
		w.api.Mu.Unlock()
		if w.api.Holder() != "" || handoff != uuidA+":1-100" {
			t.Errorf("the lease is held by %q, with the handoff %q", w.api.Holder(), handoff)
		}
		if r := w.reporter.Report(); r.Server.State != protocol.ServerFenced || r.Role.Doing != "fenced: mysqld is stopped" {
			t.Errorf("report %+v, %+v", r.Server, r.Role)
		}
		if s := w.api.Status(); s.CurrentPrimary != self || s.CurrentPrimaryGeneration != 3 {
			t.Errorf("status %+v", s)
		}

		// No other instance was promoted meanwhile, so it resumes as the primary.
		w.fence(false)
		w.wantSteps("open writes", "demote", "prepare stop", "hold 30m0s", "release", "open writes")
		if w.api.Holder() != self+"/1" {
			t.Errorf("the lease is held by %q", w.api.Holder())
		}
	})
}

func TestFencedPrimaryWaitsBrieflyForCaughtUpReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.server.alter(func(m *protocol.MySQL) { m.Executed = gtids(t, uuidA+":1-100,"+uuidB+":1-2") })
		w.fence(true)
		w.wantSteps("open writes", "demote")
		if w.api.Holder() != "" {
			t.Error("it keeps the lease while it waits")
		}
		began := w.clock.Now()
		time.Sleep(pace.HandoffBound + 2*time.Second)
		synctest.Wait()
		w.wantSteps("open writes", "demote", "prepare stop", "hold 30m0s")
		if waited := w.server.at["prepare stop"] - began; waited < pace.HandoffBound-100*time.Millisecond || waited > pace.HandoffBound+1100*time.Millisecond {
			t.Errorf("it waited %s", waited)
		}
	})
}

func TestHungFencedServerIsKilled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.server.mu.Lock()
		w.server.hangs = true
		w.server.mu.Unlock()
		w.fence(true)
		time.Sleep(time.Minute)
		synctest.Wait()
		if steps := w.server.done(); !slices.Contains(steps, "hold 0s") {
			t.Errorf("steps %q", steps)
		}
		if w.api.Holder() != "" {
			t.Errorf("the lease is held by %q", w.api.Holder())
		}
	})
}

// A commit that waits for disk space keeps the server from becoming read-only, and no replica can be promoted
// meanwhile.
func TestFencedServerThatStaysWritableIsKilled(t *testing.T) {
	for _, full := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.primary()
			bound := pace.StepDownBound
			if full {
				w.volumes, bound = []protocol.Volume{{Name: protocol.VolumeData, AvailableBytes: 4096}}, pace.HangBound
			}
			w.server.takes = map[string]time.Duration{"demote": time.Hour} // a commit is in progress
			w.start()
			began := w.clock.Now()
			w.fence(true)
			for w.server.State().Pid != 0 && w.clock.Now()-began < 5*time.Minute {
				w.settle()
			}
			w.settle()
			if took := w.clock.Now() - began; took < bound || took > bound+10*time.Second {
				t.Errorf("full %t: it took %s", full, took)
			}
			w.wantSteps("open writes", "hold 0s")
			if w.api.Holder() != "" {
				t.Errorf("the lease is held by %q", w.api.Holder())
			}
		})
	}
}

// A hung disk keeps the server from becoming read-only, and the killed process from exiting.
func TestLeaseIsLeftToOthersIfKilledServerLingers(t *testing.T) {
	for name, end := range map[string]func(*world){
		"it is fenced":       func(w *world) { w.fence(true) },
		"its Pod is stopped": func(w *world) { w.stop() },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.primary()
				w.volumes = []protocol.Volume{{Name: protocol.VolumeData, AvailableBytes: 4096}}
				w.server.takes, w.server.lingers = map[string]time.Duration{"demote": time.Hour}, make(chan struct{})
				w.start()
				began := w.clock.Now()
				end(w)
				killed := time.Duration(0)
				for w.api.Holder() != "" && w.clock.Now()-began < 5*time.Minute {
					if killed == 0 && w.server.State().Killed {
						killed = w.clock.Now()
					}
					w.settle()
				}
				if took := w.clock.Now() - began; took > pace.HangBound+leaseTimes.Killed()+3*time.Second || killed == 0 || w.clock.Now()-killed < leaseTimes.Killed() {
					t.Errorf("held by %q after %s, killed after %s", w.api.Holder(), took, killed-began)
				}
				close(w.server.lingers)
			})
		})
	}
}

// A mysqld that runs during provisioning is not the instance's server yet.
func TestFencingDoesNotStopProvisioningServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		w.instance.mu.Lock()
		w.instance.ready = false
		w.instance.mu.Unlock()
		w.fence(true)
		w.wantSteps()
		w.instance.Provisioned()
		w.settle()
		w.wantSteps("prepare stop", "hold 30m0s")
	})
}
