package replication

import (
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/leaseholder"
	"cnmsql.co/operator/internal/protocol"
)

// revocablePrimary starts a writable primary with fencing by acknowledgements.
func revocablePrimary(t *testing.T) *world {
	t.Helper()
	var w *world
	w = newWorld(t, func(o *leaseholder.Options) { o.Blocked = func() bool { return w.reporter.Blocked() } })
	w.acknowledgedPrimary()
	w.api.StoredCluster.Spec.FailoverPolicy = &api.FailoverPolicy{Fencing: api.FencingAcknowledgements}
	w.server.alter(func(m *protocol.MySQL) { m.SemiSync.Clients = 2 })
	w.start()
	w.wantSteps("semi-sync", "open writes")
	return w
}

// A successor acknowledges a write no sooner than the failure timeout after the partition. All times are synctest's.
func TestIdlePrimaryRefusesReadersWithinFourSecondsOfItsSuccessor(t *testing.T) {
	for phase := time.Duration(0); phase < 5*time.Second; phase += 230 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			w := revocablePrimary(t)
			time.Sleep(phase)
			for range 3 {
				time.Sleep(api.DefaultHeartbeatInterval)
				w.server.commits(1, 0)
			}
			// The partition begins just after an acknowledgement, so the next heartbeat write waits as late as it can.
			w.api.Outage(false, true)
			time.Sleep(api.DefaultHeartbeatInterval)
			w.server.commits(0, 1)
			time.Sleep(api.DefaultFailureTimeout + 4*time.Second - api.DefaultHeartbeatInterval - 300*time.Millisecond)
			synctest.Wait()
			if m := w.server.now(); !m.Offline || m.Writable() {
				t.Errorf("phase %s: refuses clients %t, writable %t; want a read-only server that refuses them", phase, m.Offline, m.Writable())
			}
		})
	}
}

func TestSlowCommitRefusesNoClientWhileTheLeaseIsRenewed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := revocablePrimary(t)
		w.api.Latency = func() time.Duration { return 2 * time.Second }
		w.server.commits(0, 1)
		time.Sleep(time.Minute)
		synctest.Wait()
		if !w.reporter.Blocked() || w.keeper.Fences() != 0 {
			t.Errorf("blocked %t, %d fences; want blocked commits and no fence", w.reporter.Blocked(), w.keeper.Fences())
		}
	})
}

func TestSelfFencedPrimaryRefusesClientsUntilItsLeaseIsBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		expect := func(when string, after time.Duration, refuses bool) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			if m := w.server.now(); m.Offline != refuses || m.Writable() == refuses {
				t.Fatalf("%s: refuses clients %t, writable %t", when, m.Offline, m.Writable())
			}
		}
		w.api.Outage(false, true)
		expect("after the deadline", 11*time.Second, true)
		w.server.alter(func(m *protocol.MySQL) { m.Offline = false })
		expect("after a late step has admitted them", 10*time.Second, true)
		w.api.Outage(false, false)
		expect("with the lease", time.Minute, false)
	})
}
