package replication

import (
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

func (p *testPeers) setStopping(name string, stopping, readOnly bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	r := p.reports[name]
	r.Stopping, r.MySQL = stopping, new(*r.MySQL)
	r.MySQL.ReadOnly, r.MySQL.SuperReadOnly = readOnly, readOnly
	p.reports[name] = r
}

func (p *testPeers) refuseFor(name string, outage time.Duration) {
	p.mu.Lock()
	r := p.reports[name]
	delete(p.reports, name)
	p.mu.Unlock()
	time.Sleep(outage)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reports[name] = r
}

// startAcker starts a semi-sync replica of the writable primary c-1.
func startAcker(t *testing.T, primaryStopping bool) *world {
	t.Helper()
	w := newWorld(t)
	w.replica()
	w.api.StoredCluster.Status.SemiSync = &api.SemiSyncStatus{Configured: 1, Effective: 1}
	w.peers.setStopping("c-1", primaryStopping, false)
	w.start()
	return w
}

func TestAStoppingAckerWaitsOnlyForAStoppingPrimary(t *testing.T) {
	for stopping, want := range map[bool]time.Duration{false: signalSpread, true: 4 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			w := startAcker(t, stopping)
			e := w.stop()
			time.Sleep(4 * time.Second)
			w.peers.setStopping("c-1", stopping, true)
			if d := e.took(); d < want || d > want+2*time.Second {
				t.Errorf("took %s, want %s", d, want)
			}
		})
	}
}

func TestAStoppingReplicaAsksAnUnreachablePrimaryAgain(t *testing.T) {
	const unreachableAt, readOnlyAt = time.Second, 8 * time.Second
	for outage, want := range map[time.Duration]time.Duration{2 * peerPoll: readOnlyAt, 6 * time.Second: unreachableAt} {
		synctest.Test(t, func(t *testing.T) {
			w := startAcker(t, true)
			e := w.stop()
			time.Sleep(unreachableAt)
			w.peers.refuseFor("c-1", outage)
			time.Sleep(readOnlyAt - unreachableAt - outage)
			w.peers.setStopping("c-1", true, true)
			if d := e.took(); d < want || d > want+signalSpread+2*time.Second {
				t.Errorf("with an outage of %s: took %s, want %s", outage, d, want)
			}
		})
	}
}

func TestAPrimaryAwaitsNoSwitchoverToStoppingAckers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.start()
		w.peers.setStopping("c-1", true, true)
		e := w.stop()
		time.Sleep(2 * time.Second)
		w.peers.setStopping("c-3", true, true)
		if d := e.took(); d < 2*time.Second || d > 4*time.Second {
			t.Errorf("took %s", d)
		}
	})
}
