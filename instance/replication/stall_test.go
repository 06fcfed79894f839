package replication

import (
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// awaitsTwo makes the instance a writable primary whose commits wait for two replicas, and subscribes to its reports.
func (w *world) awaitsTwo() *listener {
	w.t.Helper()
	w.acknowledgedPrimary()
	w.api.Change(func(s *api.ClusterStatus) { s.SemiSync = &api.SemiSyncStatus{Configured: 2, Effective: 2} })
	w.start()
	w.server.alter(func(m *protocol.MySQL) { m.SemiSync.SourceActive = true })
	time.Sleep(2 * time.Second)
	return w.listen()
}

func (l *listener) stalled() bool {
	lines := l.lines()
	return lines[len(lines)-1].MySQL.SemiSync.Stalled
}

// A lost replica must be excluded within a second. The operator needs the other half.
func TestStalledCommitsAreReportedWithinHalfASecond(t *testing.T) {
	for offset := time.Duration(0); offset < 100*time.Millisecond; offset += 30 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			l := w.awaitsTwo()
			time.Sleep(offset)
			w.server.commits(0, 1)
			time.Sleep(protocol.StalledAfter - 10*time.Millisecond)
			synctest.Wait()
			if l.stalled() {
				t.Error("reported too early")
			}
			time.Sleep(500*time.Millisecond - protocol.StalledAfter)
			synctest.Wait()
			if !l.stalled() {
				t.Error("not told")
			}
			w.server.commits(1, 0)
			time.Sleep(150 * time.Millisecond)
			synctest.Wait()
			if l.stalled() {
				t.Error("the end of the stall is not reported")
			}
		})
	}
}

func TestWaitingCommitsUnderLoadAreNoStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		l := w.awaitsTwo()
		for range 100 {
			w.server.commits(1, 40)
			time.Sleep(protocol.StalledAfter * 2 / 3)
			if l.stalled() {
				t.Fatal("a stall is reported although acknowledgements arrive")
			}
		}
	})
}

func TestNoStallPollingWithOneAck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		l := w.awaitsTwo()
		w.server.alter(func(m *protocol.MySQL) { m.SemiSync.WaitFor = 1 })
		time.Sleep(2 * time.Second)
		w.server.commits(0, 1)
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if l.stalled() {
			t.Error("a stall is reported although the count cannot be lowered")
		}
	})
}

// A changed timeout takes effect without a restart, and before either side of semi-sync is enabled.
func TestChangedAckTimeoutReachesRunningServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.server.alter(func(m *protocol.MySQL) { m.SemiSync.RelayLogUnsynced = true })
		w.start()
		w.wantSteps("tune semi-sync", "semi-sync", "open writes")
		w.api.Specify(func(s *api.ClusterSpec) { s.MySQL.SemiSync.TimeoutMillis = 1000 })
		time.Sleep(10 * time.Second)
		w.wantSteps("tune semi-sync", "semi-sync", "open writes", "tune semi-sync")
		if s := w.server.now().SemiSync; s.TimeoutMillis != 1000 || s.RelayLogUnsynced {
			t.Errorf("%+v", s)
		}
	})
}

// mysqld would keep them waiting for the timeout that applied when they began, and all other commits behind them.
func TestWaitingCommitsObeyNewTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.start()
		w.server.alter(func(m *protocol.MySQL) { m.SemiSync.SourceActive, m.SemiSync.Waiting = true, 1 })
		time.Sleep(time.Minute)
		w.wantSteps("semi-sync", "open writes")
		w.api.Specify(func(s *api.ClusterSpec) { s.MySQL.SemiSync.TimeoutMillis = 90_000 })
		time.Sleep(20 * time.Second)
		w.wantSteps("semi-sync", "open writes", "tune semi-sync")
		time.Sleep(20 * time.Second)
		w.wantSteps("semi-sync", "open writes", "tune semi-sync", "semi-sync", "semi-sync")
		if s := w.server.now().SemiSync; !s.SourceEnabled {
			t.Errorf("the next commits wait for no replica: %+v", s)
		}
	})
}

// Their clients saw them succeed, and the server waits for acknowledgements again at once. A later failover must know
// of them.
func TestUnacknowledgedCommitsAreReportedUntilRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.start()
		w.server.alter(func(m *protocol.MySQL) { m.SemiSync.SourceActive, m.SemiSync.Waiting = true, 1 })
		l := w.listen()
		active := func() bool { synctest.Wait(); return l.lines()[len(l.lines())-1].MySQL.SemiSync.SourceActive }
		time.Sleep(time.Minute)
		if !active() {
			t.Error("commits that wait are no lapse")
		}
		w.api.Specify(func(s *api.ClusterSpec) { s.MySQL.SemiSync.TimeoutMillis = 1000 })
		time.Sleep(10 * time.Second)
		w.server.alter(func(m *protocol.MySQL) { m.SemiSync.SourceActive, m.SemiSync.Waiting = true, 0 })
		time.Sleep(time.Hour)
		if active() {
			t.Error("it is forgotten before it is recorded")
		}
		generation := w.api.StoredCluster.Status.CurrentPrimaryGeneration
		w.api.Change(func(s *api.ClusterStatus) { s.SemiSync.Lapse = &api.SemiSyncLapse{Generation: generation} })
		time.Sleep(5 * time.Second)
		if !active() {
			t.Error("it is reported again although it is recorded")
		}
	})
}

// This happens when a user disables and enables semi-sync, or the plugin falls back to asynchronous replication by
// itself.
func TestBriefSemiSyncFallbackIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.start()
		w.server.alter(func(m *protocol.MySQL) { m.SemiSync.SourceActive = true })
		l := w.listen()
		active := func() bool { synctest.Wait(); return l.lines()[len(l.lines())-1].MySQL.SemiSync.SourceActive }
		time.Sleep(10 * time.Second)
		if !active() {
			t.Error("it was never off")
		}
		w.server.alter(func(m *protocol.MySQL) { m.SemiSync.Lapses++ })
		time.Sleep(10 * time.Second)
		if active() {
			t.Error("the lapse is not reported")
		}
	})
}

func TestAcknowledgedCommitsAreNotOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.api.StoredCluster.Spec.MySQL.SemiSync.TimeoutMillis = 1000
		w.start()
		steps := len(w.server.done())
		for range 100 {
			w.server.alter(func(m *protocol.MySQL) {
				m.SemiSync.SourceActive, m.SemiSync.Waiting, m.SemiSync.Done = true, 3, m.SemiSync.Done+1
			})
			time.Sleep(700 * time.Millisecond)
		}
		if got := w.server.done(); len(got) != steps {
			t.Errorf("steps %q", got)
		}
	})
}

func TestClientsDoNotBlockPromotion(t *testing.T) {
	for name, locked := range map[string]bool{"a table that a client has locked": true, "a large transaction": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.replica()
				w.start()
				w.server.alter(func(m *protocol.MySQL) { m.Replication.Received = gtids(t, uuidA+":50-102") })
				w.server.mu.Lock()
				w.server.locked = locked
				w.server.mu.Unlock()
				w.api.Hold("")
				w.transition(api.TransitionFailover, "c-1", self)
				time.Sleep(pace.ApplierBound - time.Second)
				synctest.Wait()
				w.wantSteps("stop receiver")
				time.Sleep(time.Minute)
				synctest.Wait()
				if locked {
					w.wantSteps("stop receiver", "end sessions", "open writes", "reset replica")
				} else {
					w.wantSteps("stop receiver")
				}
			})
		})
	}
}
