package replication

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/leaseholder"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/protocol"
)

// The previous manager's deadlines and its server ended with it. A Lease that still names the Pod starts no new
// deadlines.
func TestRestartDuringPartitionDoesNotExtendLease(t *testing.T) {
	for name, c := range map[string]struct{ seen, vouched bool }{
		"it reaches no peer":                       {},
		"it has just seen the Lease with its name": {seen: true},
		"and the peers would confirm the lease":    {seen: true, vouched: true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.primary()
				w.api.Hold(self + "/1")
				if c.vouched {
					w.voters.Confirm("c-1", "c-3")
				}
				w.api.Outage(false, !c.seen)
				agenttest.Background(t, w.watcher.Run)
				w.settle()
				w.api.Outage(false, true)
				w.instance.Provisioned()
				agenttest.Background(t, w.keeper.Run, w.loop.Run, w.reporter.Run)
				for second := range 60 {
					time.Sleep(time.Second)
					if f := w.keeper.Facts(); f.InForce || f.Mine != c.seen {
						t.Fatalf("after %d s: %+v", second+1, f)
					}
				}
				w.wantSteps()

				w.api.Outage(false, false)
				time.Sleep(time.Minute)
				synctest.Wait()
				w.wantSteps("open writes")
			})
		})
	}
}

func TestPrimaryWithoutWatchdogStepsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &agenttest.Switch{}
		w := newWorld(t, func(o *leaseholder.Options) { o.Switch = s })
		w.primary()
		w.start()
		time.Sleep(time.Second)
		if !w.server.now().Writable() {
			t.Fatal(w.reporter.Report().Role.Doing)
		}
		s.Mu.Lock()
		s.Broken = true
		s.Mu.Unlock()
		time.Sleep(10 * time.Second)
		r := w.reporter.Report()
		if w.server.now().Writable() || w.api.Holder() != "" || r.Role.ResumeRefused == "" {
			t.Fatalf("held by %q, role %+v", w.api.Holder(), r.Role)
		}
		s.Mu.Lock()
		s.Broken = false
		s.Mu.Unlock()
		if !w.opensWithin(15 * time.Second) {
			t.Errorf("%s", w.reporter.Report().Role.Doing)
		}
		if n := w.reporter.Report().Role.Reasserts; n != 0 || !w.reporter.Report().MySQL.Writable() {
			t.Errorf("%d re-asserts", n)
		}
	})
}

// The operator elects once an instance that the holder depends on reports that it is not confirming the lease. The
// holder's round of requests has ended before that.
func TestReportShowsActiveLeaseConfirmation(t *testing.T) {
	if leaseTimes.Word < leaseTimes.Promise+protocol.RefreshTimeout {
		t.Errorf("a confirmation is valid for %s, and a report may be %s old", leaseTimes.Word, protocol.RefreshTimeout)
	}
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		w.transition(api.TransitionSwitchover, "a", "c-3")
		l := w.listen()
		time.Sleep(time.Minute)
		synctest.Wait()
		if known := l.lines()[len(l.lines())-1].Role.Attempt; known != w.api.Present().Status.PrimaryTransition.Attempt {
			t.Errorf("knows of the attempt %v", known)
		}
		w.api.Change(func(s *api.ClusterStatus) { s.PrimaryTransition = nil })
		synctest.Wait()
		at := w.clock.Now()
		if a := w.keeper.Vouch(protocol.VouchQuestion{Instance: "c-1", Holder: w.api.Holder(), Generation: 3}); !a.Vouches {
			t.Fatal(a.Why)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		var word time.Duration
		for i, r := range l.lines() {
			if l.at()[i] >= at && r.Lease.Vouching {
				word = l.at()[i] - at
			}
		}
		if word < leaseTimes.Word-protocol.WatchHeartbeat || word > leaseTimes.Word {
			t.Errorf("it reports the confirmation for %s", word)
		}
	})
}

// With all its parts running, the instance stays writable through the outage and reports why.
func TestPrimaryStaysWritableDuringAPIOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.voters.Confirm("c-1", "c-3")
		w.start()
		time.Sleep(time.Second)
		w.api.Outage(false, true)
		for range 300 {
			time.Sleep(time.Second)
			if !w.server.now().Writable() {
				t.Fatalf("not writable at %s: %s", w.clock.Now(), w.reporter.Report().Role.Doing)
			}
		}
		r := w.reporter.Report()
		if !r.Lease.Held || !r.Lease.Vouched || !slices.Equal(r.Lease.Peers, []string{"c-1", "c-3"}) {
			t.Errorf("reports %+v", r.Lease)
		}
		w.voters.Confirm("c-1")
		time.Sleep(15 * time.Second)
		if w.server.now().Writable() {
			t.Error("writable although an instance is unreachable")
		}
		w.api.Outage(false, false)
		time.Sleep(10 * time.Second)
		if !w.server.now().Writable() {
			t.Errorf("not writable after the outage: %s", w.reporter.Report().Role.Doing)
		}
	})
}

// An instance that has seen a primary transition refuses to confirm the lease, so the holder's lease runs out.
func TestKnownTransitionRefusesLeaseConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		q := protocol.VouchQuestion{Instance: "c-1", Holder: "c-1/1", Generation: 3}
		if a := w.keeper.Vouch(q); !a.Vouches {
			t.Fatalf("%+v", a)
		}
		w.transition(api.TransitionFailover, "c-1", "c-3")
		w.settle()
		if a := w.keeper.Vouch(q); a.Vouches || a.Newer {
			t.Errorf("%+v", a)
		}
		w.api.Change(func(s *api.ClusterStatus) { s.CurrentPrimary, s.CurrentPrimaryGeneration = "c-3", 4 })
		w.settle()
		if a := w.keeper.Vouch(q); a.Vouches || !a.Newer {
			t.Errorf("%+v", a)
		}
	})
}

func TestTargetWaitsForItsConfirmationToExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.server.alter(func(m *protocol.MySQL) { m.Replication.IORunning = false })
		w.start()
		time.Sleep(14 * time.Second)
		if a := w.keeper.Vouch(protocol.VouchQuestion{Instance: "c-1", Holder: "c-1/1", Generation: 3}); !a.Vouches {
			t.Fatalf("%+v", a)
		}
		promised := w.clock.Now()
		w.transition(api.TransitionFailover, "c-1", self)
		time.Sleep(14 * time.Second)
		if holder := w.api.Holder(); holder != "c-1/1" {
			t.Errorf("held by %q before the confirmation has expired", holder)
		}
		time.Sleep(1500 * time.Millisecond)
		synctest.Wait()
		at, writes := w.server.at["open writes"]
		if !writes || at-promised < 15*time.Second {
			t.Errorf("writable %s after the confirmation: %s", at-promised, w.reporter.Report().Role.Doing)
		}
	})
}
