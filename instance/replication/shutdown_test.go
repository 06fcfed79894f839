package replication

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// ending is a world that is shutting down.
type ending struct {
	*world
	signals chan os.Signal
	ended   chan time.Duration // how long it took
}

// stop sends the first signal.
func (w *world) stop() *ending {
	w.t.Helper()
	e := w.mayStop()
	e.signals <- syscall.SIGTERM
	w.settle()
	return e
}

// mayStop runs a Shutdown, which waits for a signal or finds that the Pod is being deleted.
func (w *world) mayStop() *ending {
	w.t.Helper()
	e := &ending{world: w, signals: make(chan os.Signal, 2), ended: make(chan time.Duration, 1)}
	s := NewShutdown(ShutdownOptions{
		Name: self, Stopping: w.stopping, Instance: w.instance, Reader: w.server, Keeper: w.keeper, Watcher: w.watcher,
		NoRoom: w.reporter.NoRoom, Grace: w.grace, Peers: w.peers, Wake: func() { w.wake() }, Abandon: func() {}, AwaitStep: w.loop.AwaitStep, Disconnect: func() {}, Log: logr.Discard(),
		Ordered: func(ctx context.Context) (bool, error) { return w.api.PodStopping(ctx, self, "") },
	})
	started := w.clock.Now()
	go func() {
		if err := s.Run(w.t.Context(), e.signals); err != nil {
			w.t.Errorf("shutdown: %v", err)
		}
		e.ended <- w.clock.Now() - started
	}()
	return e
}

func (e *ending) took() time.Duration {
	e.t.Helper()
	select {
	case d := <-e.ended:
		return d
	case <-time.After(time.Hour):
		e.t.Fatal("the shutdown does not end")
		return 0
	}
}

func TestReplicaStopsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		if d := w.stop().took(); d > 100*time.Millisecond {
			t.Errorf("took %s", d)
		}
		w.wantSteps("stop")
	})
}

// A server that gets SIGTERM while it starts replication may wait forever for the thread that it starts.
func TestShutdownWaitsForReplicationStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.server.alter(func(m *protocol.MySQL) { m.Replication.IORunning, m.Replication.SQLRunning = false, false })
		w.server.takes = map[string]time.Duration{"start replica": 3 * time.Second}
		w.start()
		if d := w.stop().took(); d < 2*time.Second || d > 4*time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("start replica", "stop")
	})
}

// The kubelet signals once, and a signal that reaches PID 1 before it has a handler is lost.
func TestDeletionBeforeSignalHandlerStopsServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		w.api.Outage(false, true)
		w.api.SetPodStopping()
		e := w.mayStop()
		time.Sleep(time.Minute)
		if w.instance.Gone() {
			t.Fatal("stopped without a signal or a deletion")
		}
		w.api.Outage(false, false)
		if d := e.took(); d > time.Minute+15*time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("stop")
	})
}

// The signal of the same deletion may still arrive. It must not count as a second signal.
func TestSignalOfKnownDeletionIsNotASecondSignal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.api.SetPodStopping()
		e := w.mayStop()
		time.Sleep(5 * time.Second)
		e.signals <- syscall.SIGTERM
		time.Sleep(5 * time.Second)
		if !w.server.now().Writable() {
			t.Fatal("not writable while the operator has time")
		}
		e.signals <- syscall.SIGTERM
		if d := e.took(); d > 12*time.Second {
			t.Errorf("took %s after a second signal", d)
		}
	})
}

func TestStoppingPrimaryWaitsForSwitchover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		e := w.stop()
		time.Sleep(3 * time.Second)
		if !w.server.now().Writable() {
			t.Fatal("not writable while the operator has time")
		}
		w.transition(api.TransitionSwitchover, self, "c-3")
		if d := e.took(); d > 4*time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "demote", "stop")
		if a := w.api.Annotations(); a[api.AnnotationHandoffAttempt] != "x1" || w.api.Holder() != "" {
			t.Errorf("handoff %v, holder %q", a, w.api.Holder())
		}
	})
}

func TestStoppingPrimaryStepsDownWithoutSwitchover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.api.SetPodStopping()
		if d := w.stop().took(); d < 30*time.Second || d > 32*time.Second {
			t.Errorf("took %s, want the smart shutdown timeout of 30 s", d)
		}
		w.wantSteps("open writes", "demote", "stop")
		if a := w.api.Annotations(); a[api.AnnotationHandoffGTID] != uuidA+":1-100" || w.api.Holder() != "" {
			t.Errorf("handoff %v, holder %q", a, w.api.Holder())
		}
	})
}

// The operator, which clears finished transitions, may be down as well.
func TestStoppingPrimaryStepsDownDespiteFinishedTransition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		w.api.Hold("")
		w.transition(api.TransitionFailover, "c-1", self)
		w.settle()
		if s := w.api.Status(); s.CurrentPrimary != self || s.PrimaryTransition == nil {
			t.Fatalf("status %+v", s)
		}
		if d := w.stop().took(); d > 32*time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("stop receiver", "open writes", "reset replica", "demote", "stop")
	})
}

// It cannot become writable again, because its Pod is being stopped.
func TestStoppingReadOnlyPrimaryHandsOverAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.api.SetPodStopping()
		e := w.stop()
		time.Sleep(3 * time.Second)
		w.server.alter(func(m *protocol.MySQL) { m.ReadOnly, m.SuperReadOnly = true, true })
		if d := e.took(); d > 7*time.Second {
			t.Errorf("took %s", d)
		}
		if a := w.api.Annotations(); a[api.AnnotationHandoffGTID] != uuidA+":1-100" || w.api.Holder() != "" {
			t.Errorf("handoff %v, holder %q", a, w.api.Holder())
		}
	})
}

// A node that shuts down stops its Pods within its own time limit, without deleting them.
func TestNodeShutdownIsReportedAndShortensWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		e := w.stop()
		if !w.reporter.Report().Stopping {
			t.Error("the shutdown is not reported")
		}
		if d := e.took(); d < pace.Unannounced || d > pace.Unannounced+2*time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "demote", "stop")
	})
}

// It keeps the role, and a replica receives everything that it committed.
func TestHibernatingPrimaryDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.api.Change(func(s *api.ClusterStatus) {
			s.Conditions = []metav1.Condition{{Type: api.ConditionHibernated, Status: metav1.ConditionTrue}}
		})
		w.api.SetPodStopping()
		if d := w.stop().took(); d > 2*time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "demote", "stop")
		if a := w.api.Annotations(); a[api.AnnotationHandoffGTID] != uuidA+":1-100" || w.api.Holder() != "" {
			t.Errorf("handoff %v, holder %q", a, w.api.Holder())
		}
	})
}

func TestSinglePrimaryDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.api.Change(func(s *api.ClusterStatus) { s.InstanceNames = []string{self} })
		w.start()
		if d := w.stop().took(); d > 500*time.Millisecond {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "demote", "stop")
	})
}

func TestFailedLeaseReleaseDoesNotBlockShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.api.Change(func(s *api.ClusterStatus) { s.InstanceNames = []string{self} })
		w.start()
		w.api.Outage(true, false)
		if d := w.stop().took(); d > releaseBound+pace.HandoffBound+time.Second {
			t.Errorf("took %s", d)
		}
	})
}

func TestPodOfDeletedClusterDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.api.Outage(true, false) // its Lease is gone
		w.api.DeleteCluster()
		synctest.Wait()
		if d := w.stop().took(); d > time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "demote", "stop")
	})
}

func TestSecondSignalEndsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		e := w.stop()
		time.Sleep(2 * time.Second)
		e.signals <- syscall.SIGTERM
		if d := e.took(); d > 3*time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "demote", "stop")
	})
}

func TestStoppingPrimaryWaitsForOneCaughtUpReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.server.onStep = func(step string, m *protocol.MySQL) {
			if step == "demote" {
				m.Executed = gtids(t, uuidA+":1-100,"+uuidB+":1")
			}
		}
		w.start()
		e := w.stop()
		e.signals <- syscall.SIGTERM
		w.settle()
		// The second signal ends this wait, too.
		e.took()

		w = newWorld(t)
		w.primary()
		w.api.StoredCluster.Spec.SmartShutdownTimeout = new(int32(0))
		w.server.onStep = func(step string, m *protocol.MySQL) {
			if step == "demote" {
				m.Executed = gtids(t, uuidA+":1-100,"+uuidB+":1")
			}
		}
		w.start()
		e = w.stop()
		time.Sleep(2 * time.Second)
		w.wantSteps("open writes", "demote")
		w.peers.say(t, "c-3", uuidC, 3, uuidA+":1-100,"+uuidB+":1")
		if d := e.took(); d > 3*time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "demote", "stop")
	})
}

func TestWritableServerIsKilledNotShutDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.server.mu.Lock()
		w.server.errs["demote"] = errors.New("it hangs")
		w.server.mu.Unlock()
		if d := w.stop().took(); d > 30*time.Second+pace.StepDownBound+pace.HandoffBound+time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "kill", "stop")
		if w.api.Holder() != "" {
			t.Errorf("held by %q", w.api.Holder())
		}
	})
}

func TestUnresponsiveServerIsKilledSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.server.mu.Lock()
		w.server.errs["demote"] = errors.New("it hangs")
		w.server.errs["read"] = errors.New("it hangs")
		w.server.mu.Unlock()
		if d := w.stop().took(); d < pace.HangBound || d > pace.HangBound+pace.HandoffBound {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "kill", "stop")
		if w.api.Holder() != "" {
			t.Errorf("held by %q", w.api.Holder())
		}
	})
}

// Commits that wait for disk space keep the server from becoming read-only, so waiting does not help.
func TestServerOnFullVolumeIsKilledSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.volumes = []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 1 << 30, AvailableBytes: 4096}} // reported as full
		w.start()
		w.server.mu.Lock()
		w.server.errs["demote"] = errors.New("it waits for disk space")
		w.server.mu.Unlock()
		if d := w.stop().took(); d > pace.HangBound+5*time.Second {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "kill", "stop")
		if w.api.Holder() != "" {
			t.Errorf("the lease is held by %q", w.api.Holder())
		}
	})
}

func TestShutdownStaysWithinGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.api.StoredCluster.Spec.MaxStopDelay = 20
		w.start()
		w.server.mu.Lock()
		w.server.errs["demote"] = errors.New("it hangs")
		w.server.mu.Unlock()
		w.api.Outage(false, true)
		if d := w.stop().took(); d > 20*time.Second {
			t.Errorf("took %s of 20 s", d)
		}
	})
}

func TestGracePeriodComesFromPodNotSpec(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.grace = 20 * time.Second
		w.api.StoredCluster.Spec.MaxStopDelay = 1800 // raised after the Pod was created
		w.start()
		w.server.mu.Lock()
		w.server.errs["demote"] = errors.New("it hangs")
		w.server.mu.Unlock()
		if d := w.stop().took(); d > 20*time.Second {
			t.Errorf("took %s of 20 s", d)
		}
	})
}

func TestStoppingTargetReleasesLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.server.alter(func(m *protocol.MySQL) { m.Replication.Received = gtids(t, uuidA+":50-200") }) // a large backlog
		w.start()
		w.api.Hold("")
		w.transition(api.TransitionFailover, "c-1", self)
		w.settle()
		if w.api.Holder() != self+"/1" {
			t.Fatal("the lease was not taken")
		}
		w.stop().took()
		synctest.Wait()
		if w.api.Holder() != "" {
			t.Errorf("held by %q", w.api.Holder())
		}
		if s := w.api.Status(); s.CurrentPrimary != "c-1" {
			t.Errorf("claimed %+v", s)
		}
	})
}

// A server that fails to start must not hold its Pod for the whole grace period of half an hour.
func TestPodWithoutRunningServerStopsAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.server.become(protocol.ServerDown, 0)
		w.settle()
		if d := w.stop().took(); d > time.Second {
			t.Errorf("took %s", d)
		}
	})
}

// The primary keeps sending committed transactions as long as a replica makes progress.
func TestStoppingPrimaryWaitsWhileReplicaCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.api.StoredCluster.Spec.SmartShutdownTimeout = new(int32(0))
		w.server.onStep = func(step string, m *protocol.MySQL) {
			if step == "demote" {
				m.Executed = gtids(t, uuidA+":1-100,"+uuidB+":1-10")
			}
		}
		w.start()
		e := w.stop()
		for n := range 9 {
			time.Sleep(pace.HandoffBound - time.Second)
			w.peers.say(t, "c-3", uuidC, 3, fmt.Sprintf("%s:1-100,%s:1-%d", uuidA, uuidB, n+1))
		}
		w.wantSteps("open writes", "demote")
		if d := e.took(); d < 9*(pace.HandoffBound-time.Second) || d > 10*pace.HandoffBound {
			t.Errorf("took %s", d)
		}
		w.wantSteps("open writes", "demote", "stop")
	})
}

// The Pod was force-deleted, and the operator never saw it terminating: it waits for the lease and starts no switchover.
func TestStoppingPrimaryReleasesLeaseForWaitingFailover(t *testing.T) {
	for _, reason := range []string{api.ReasonLeaseHeld, api.ReasonPrimaryFailed} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.primary()
			w.start()
			w.api.SetPodStopping()
			e := w.stop()
			w.api.Change(func(s *api.ClusterStatus) {
				s.PrimaryFailingSince = new(metav1.NowMicro())
				s.Conditions = []metav1.Condition{{Type: api.ConditionReady, Status: metav1.ConditionFalse, Reason: reason}}
			})
			if d := e.took(); d > 500*time.Millisecond {
				t.Errorf("%s: took %s, and the kubelet kills it after a second or two", reason, d)
			}
			w.wantSteps("open writes", "demote", "stop")
			if a := w.api.Annotations(); a[api.AnnotationHandoffGTID] != uuidA+":1-100" || w.api.Holder() != "" {
				t.Errorf("%s: handoff %v, holder %q", reason, a, w.api.Holder())
			}
		})
	}
}
