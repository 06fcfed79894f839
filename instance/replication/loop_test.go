package replication

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

func TestFirstInstanceBecomesPrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.api.StoredCluster.Status = api.ClusterStatus{InstanceNames: []string{self}}
		w.start()
		w.wantSteps()
		w.transition(api.TransitionBootstrap, "", self)
		w.settle()
		w.wantSteps("open writes")
		s := w.api.Status()
		if s.CurrentPrimary != self || s.CurrentPrimaryGeneration != 1 || s.CurrentPrimaryServerUUID != uuidB || s.PromotionGTIDExecuted != uuidA+":1-100" || s.CurrentPrimaryTimestamp == nil {
			t.Errorf("claimed %+v", s)
		}
		if w.api.Holder() != self+"/1" || !w.server.now().Writable() {
			t.Error("not the holder, or not writable")
		}
	})
}

func TestSwitchoverTargetAppliesWholeHandoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		w.transition(api.TransitionSwitchover, "c-1", self)
		w.settle()
		w.wantSteps() // the old primary holds the lease

		// The old primary hands over two transactions that have not arrived yet.
		w.api.Mu.Lock()
		l := w.api.StoredLease.DeepCopy()
		l.Spec.HolderIdentity = nil
		l.Annotations = map[string]string{api.AnnotationHandoffGTID: uuidA + ":1-102", api.AnnotationHandoffAttempt: "x1"}
		w.api.StoreLease(l)
		w.api.Mu.Unlock()
		w.settle()
		w.wantSteps()
		if w.api.Holder() != self+"/1" {
			t.Fatal("the free lease was not taken")
		}

		w.server.alter(func(m *protocol.MySQL) { m.Replication.Received = gtids(t, uuidA+":50-102") })
		w.settle()
		w.wantSteps("stop receiver")

		applied := w.clock.Now()
		w.server.alter(func(m *protocol.MySQL) { m.Executed = gtids(t, uuidA+":1-102") })
		w.settle()
		w.wantSteps("stop receiver", "open writes", "reset replica")
		if d := w.server.at["open writes"] - applied; d > 30*time.Millisecond {
			t.Errorf("writable %s after the last transaction was applied", d)
		}
		if got := w.api.Status().PromotionGTIDExecuted; got != uuidA+":1-102" {
			t.Errorf("recorded %q", got)
		}
	})
}

// Clients wait for both the peer query and the claim, so they run in parallel.
func TestSwitchoverTargetQueriesPeersDuringClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		const call = 200 * time.Millisecond
		var claimed atomic.Int64
		w.peers.onAsk = func() { time.Sleep(call) }
		w.api.Mu.Lock()
		w.api.Latency = func() time.Duration {
			if w.api.Status().CurrentPrimary != self {
				claimed.Store(int64(w.clock.Now() + call))
			}
			return call
		}
		l := w.api.StoredLease.DeepCopy()
		l.Spec.HolderIdentity = nil
		l.Annotations = map[string]string{api.AnnotationHandoffGTID: uuidA + ":1-100", api.AnnotationHandoffAttempt: "x1"}
		w.api.StoreLease(l)
		w.api.Mu.Unlock()
		w.transition(api.TransitionSwitchover, "c-1", self)
		time.Sleep(5 * time.Second)
		synctest.Wait()
		w.wantSteps("stop receiver", "open writes", "reset replica")
		if len(w.peers.asked) != 1 || int64(w.peers.asked[0]) >= claimed.Load() {
			t.Errorf("asked at %v, the claim was stored at %v", w.peers.asked, time.Duration(claimed.Load()))
		}
	})
}

// Connecting to the API server only after the old primary is read-only would add to the write downtime.
func TestSwitchoverTargetContactsAPIServerBeforeHandoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		var calls atomic.Int32
		w.api.Mu.Lock()
		w.api.Latency = func() time.Duration { calls.Add(1); return 0 }
		w.api.Mu.Unlock()
		w.transition(api.TransitionSwitchover, "c-1", self)
		time.Sleep(550 * time.Millisecond)
		if n := calls.Load(); n != 2 {
			t.Errorf("%d calls, want one for the Cluster and one for the Lease", n)
		}
	})
}

func TestFailoverWithoutBacklogIsImmediate(t *testing.T) {
	// The receiver may still be trying to connect to the lost node. Stopping it and querying that node's manager run in
	// parallel.
	for _, stop := range []time.Duration{0, 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t)
			w.replica()
			w.server.takes = map[string]time.Duration{"stop receiver": stop}
			delete(w.peers.reports, "c-1")
			w.peers.silence = time.Second // the lost node does not respond
			w.start()
			w.api.Hold("")
			decided := w.clock.Now()
			w.transition(api.TransitionFailover, "c-1", self)
			time.Sleep(4 * time.Second)
			synctest.Wait()
			w.wantSteps("stop receiver", "open writes", "reset replica")
			if d := w.server.at["open writes"] - decided; d > max(time.Second, stop)+20*time.Millisecond {
				t.Errorf("writable after %s, with one unreachable peer to wait for once, and a receiver that takes %s to stop", d, stop)
			}
		})
	}
}

func TestServerIsWritableOnlyAfterClaimIsStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		var claimed bool
		w.server.onStep = func(step string, _ *protocol.MySQL) {
			if step == "open writes" && !claimed {
				t.Error("writable before the claim")
			}
		}
		w.api.OnUpdate = func(c *api.Cluster) { claimed = claimed || c.Status.CurrentPrimary == self }
		w.start()
		w.api.Hold("")
		w.transition(api.TransitionFailover, "c-1", self)
		w.settle()
		w.wantSteps("stop receiver", "open writes", "reset replica")
	})
}

func TestClaimWithLostResponseIsFoundInCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		w.api.Hold("")
		w.server.onStep = func(step string, _ *protocol.MySQL) {
			if step == "stop receiver" { // the next call that writes is the claim
				w.api.Mu.Lock()
				w.api.Lost = 1
				w.api.Mu.Unlock()
			}
		}
		w.transition(api.TransitionFailover, "c-1", self)
		time.Sleep(time.Second)
		w.settle()
		w.wantSteps("stop receiver", "open writes", "reset replica")
		if s := w.api.Status(); s.CurrentPrimaryGeneration != 4 {
			t.Errorf("generation %d", s.CurrentPrimaryGeneration)
		}
	})
}

func TestClaimSurvivesUnrelatedConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		tries := 0
		w.api.OnWrite = func() {
			if tries++; tries < claimTries {
				w.api.Change(func(s *api.ClusterStatus) { s.PhaseReason = fmt.Sprint(tries) })
			}
		}
		w.start()
		w.api.Hold("")
		w.transition(api.TransitionFailover, "c-1", self)
		w.settle()
		w.wantSteps("stop receiver", "open writes", "reset replica")
		if s := w.api.Status(); s.PhaseReason != fmt.Sprint(claimTries-1) || s.CurrentPrimary != self {
			t.Errorf("status %+v", s)
		}
		if rounds := w.peers.rounds(); rounds != 1 {
			t.Errorf("the peers were asked %d times", rounds)
		}
	})
}

func TestCancelledTransitionIsNotClaimed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.start()
		w.api.Hold("")
		w.server.onStep = func(step string, _ *protocol.MySQL) {
			if step == "stop receiver" { // just before the claim, unseen by the watch
				w.api.Mu.Lock()
				defer w.api.Mu.Unlock()
				w.api.StoredCluster = w.api.StoredCluster.DeepCopy()
				w.api.StoredCluster.Status.PrimaryTransition = nil
				w.api.StoredCluster.ResourceVersion = w.api.Next()
			}
		}
		w.transition(api.TransitionFailover, "c-1", self)
		time.Sleep(2 * time.Second)
		w.settle()
		if s := w.api.Status(); s.CurrentPrimary != "c-1" || s.CurrentPrimaryGeneration != 3 {
			t.Fatalf("claimed %+v", s)
		}
		if w.server.now().Writable() || w.api.Holder() == self+"/1" {
			t.Error("writable, or still the holder")
		}
		w.wantSteps("stop receiver", "start replica") // it follows the old primary again
	})
}

func TestPromotionIsRefusedIfPeerIsAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.replica()
		w.peers.say(t, "c-3", uuidC, 3, uuidA+":1-101")
		w.start()
		w.api.Hold("")
		w.transition(api.TransitionFailover, "c-1", self)
		w.settle()
		r := w.reporter.Report().Role
		if r.PromotionRefusedAttempt != "x1" || !strings.Contains(r.PromotionRefused, "c-3 has 1 transaction") {
			t.Fatalf("role %+v", r)
		}
		if w.api.Holder() != "" {
			t.Error("the lease was not released")
		}
		rounds := w.peers.rounds()
		time.Sleep(time.Minute)
		if w.peers.rounds() != rounds || w.api.Holder() != "" {
			t.Error("the refused attempt was checked again")
		}
		w.peers.say(t, "c-3", uuidC, 3, uuidA+":1-100")
		w.api.Change(func(s *api.ClusterStatus) { s.PrimaryTransition.Attempt = "x2" })
		w.settle()
		if s := w.api.Status(); s.CurrentPrimary != self {
			t.Errorf("another attempt was not taken: %+v", w.reporter.Report().Role)
		}
	})
}

func TestPrimaryHandsOverInOrderAndFollows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.wantSteps("open writes")
		w.server.onStep = func(step string, m *protocol.MySQL) {
			if step == "demote" { // a last commit before it is read-only
				m.Executed = gtids(t, uuidA+":1-100,"+uuidB+":1")
			}
		}
		asked := w.clock.Now()
		w.transition(api.TransitionSwitchover, self, "c-3")
		w.settle()
		w.wantSteps("open writes", "demote")
		a := w.api.Annotations()
		if a[api.AnnotationHandoffGTID] != uuidA+":1-100,"+uuidB+":1" || a[api.AnnotationHandoffAttempt] != "x1" {
			t.Errorf("handoff %v", a)
		}
		if d := w.api.Renewals[len(w.api.Renewals)-1] - asked; w.api.Holder() != "" || d > 10*time.Millisecond {
			t.Errorf("held by %q; the last write of the lease was %s after the switchover was decided", w.api.Holder(), d)
		}
		w.peers.say(t, "c-3", uuidC, 4, uuidA+":1-100,"+uuidB+":1")
		w.api.Change(func(s *api.ClusterStatus) { s.CurrentPrimary, s.CurrentPrimaryGeneration = "c-3", 4 })
		w.settle()
		w.wantSteps("open writes", "demote", "follow c-3.ns.svc")
		// Clients of the primary may be routed here until the operator has finished, and for a moment after that.
		time.Sleep(2 * pace.RoutesLag)
		w.api.Change(func(s *api.ClusterStatus) { s.PrimaryTransition = nil })
		time.Sleep(pace.RoutesLag - 500*time.Millisecond)
		w.wantSteps("open writes", "demote", "follow c-3.ns.svc")
		time.Sleep(2 * pace.LastWait)
		w.wantSteps("open writes", "demote", "follow c-3.ns.svc", "admit clients")
	})
}

func TestAbortedSwitchoverRestoresOldPrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.transition(api.TransitionSwitchover, self, "c-3")
		w.settle()
		w.api.Change(func(s *api.ClusterStatus) { s.PrimaryTransition = nil })
		w.settle()
		w.wantSteps("open writes", "demote", "open writes")
		if s := w.api.Status(); s.CurrentPrimaryGeneration != 3 {
			t.Errorf("generation %d", s.CurrentPrimaryGeneration)
		}
	})
}

func TestPrimaryThatCannotWriteHandsOverAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.volumes = []protocol.Volume{{Name: protocol.VolumeData, SizeBytes: 1 << 30, AvailableBytes: 4096}} // reported as full
		w.primary()
		w.start()
		w.transition(api.TransitionSwitchover, self, "c-3")
		w.settle()
		w.wantSteps("open writes", "demote")
	})
}

func TestCrashedPrimaryReleasesLeaseAndResumes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.server.become(protocol.ServerDown, 0)
		w.settle()
		if w.api.Holder() != "" {
			t.Error("the lease is kept by a server that is not there")
		}
		if r := w.reporter.Report(); r.MySQL != nil || r.Server.State != protocol.ServerDown {
			t.Errorf("report %+v", r)
		}
		w.server.become(protocol.ServerStarting, 9)
		w.settle()
		w.server.become(protocol.ServerRunning, 9)
		w.settle()
		w.wantSteps("open writes", "open writes")
		if s := w.api.Status(); s.CurrentPrimaryGeneration != 3 {
			t.Errorf("generation %d", s.CurrentPrimaryGeneration)
		}
	})
}

func TestPrimaryThatLostTransactionsDoesNotResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.peers.say(t, "c-3", uuidC, 3, uuidA+":1-100,"+uuidB+":1-2")
		w.start()
		w.wantSteps("demote")
		r := w.reporter.Report().Role
		if !strings.Contains(r.ResumeRefused, "c-3 has 2 transactions") || w.api.Holder() != "" {
			t.Fatalf("role %+v, holder %q", r, w.api.Holder())
		}
		rounds := w.peers.rounds()
		time.Sleep(35 * time.Second)
		synctest.Wait()
		if n := w.peers.rounds() - rounds; n < 2 || n > 4 {
			t.Errorf("checked %d more times in 35 s, want every 10 s", n)
		}
		w.wantSteps("demote")
	})
}

func TestPrimaryResumesAfterSelfFencing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		w.api.Outage(false, true)
		time.Sleep(15 * time.Second)
		synctest.Wait()
		if w.server.now().Writable() {
			t.Fatal("writable without a lease")
		}
		if !w.server.now().Offline {
			t.Error("a self-fenced server admits readers")
		}
		if r := w.reporter.Report(); !r.Lease.Fenced || r.Lease.Held {
			t.Errorf("lease %+v", r.Lease)
		}
		w.api.Outage(false, false)
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if !w.server.now().Writable() {
			t.Errorf("not writable again: %s", w.reporter.Report().Role.Doing)
		}
		if r := w.reporter.Report(); r.Lease.Fenced || !r.Lease.Held {
			t.Errorf("lease %+v", r.Lease)
		}
	})
}

func TestExpiringLeaseKeepsServerReadOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.server.errs["open writes"] = errors.New("not now")
		w.start()
		w.api.Outage(false, true)
		time.Sleep(8500 * time.Millisecond) // 1.5 s are left
		w.server.mu.Lock()
		delete(w.server.errs, "open writes")
		w.server.mu.Unlock()
		if err := w.loop.open(context.Background(), false); !errors.Is(err, errStale) {
			t.Errorf("error %v", err)
		}
		time.Sleep(10 * time.Second)
		synctest.Wait()
		if w.server.now().Writable() {
			t.Error("made writable without a lease")
		}
	})
}

func TestClusterIsRereadBeforeServerBecomesWritable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.peers.onAsk = func() { // the operator moves the role, and the watch is late
			w.api.Mu.Lock()
			defer w.api.Mu.Unlock()
			w.api.StoredCluster = w.api.StoredCluster.DeepCopy()
			w.api.StoredCluster.Status.PrimaryTransition = &api.PrimaryTransition{Attempt: "x1", Kind: api.TransitionSwitchover, From: self, To: "c-3", Generation: 4}
			w.api.StoredCluster.ResourceVersion = w.api.Next()
		}
		w.start()
		w.wantSteps("demote")
		if w.api.Holder() != "" {
			t.Error("the lease was not handed over")
		}
	})
}

func TestPeerResponsesFromBeforeLeaseAreNotReused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.keeper.Observe(w.api.Hold(""), 0)
		w.loop.peers, w.loop.asked = &role.Peers{}, w.clock.Now()
		time.Sleep(time.Second)
		if err := w.keeper.Acquire(t.Context()); err != nil {
			t.Fatal(err)
		}
		if w.loop.answers(w.clock.Now()).SinceLease {
			t.Error("asked before the lease was taken")
		}
		w.loop.asked = w.clock.Now()
		if !w.loop.answers(w.clock.Now()).SinceLease {
			t.Error("asked after the lease was taken")
		}
		time.Sleep(pace.AnswersLast + time.Second)
		if w.loop.answers(w.clock.Now()) != nil {
			t.Error("old answers are kept")
		}
	})
}

func TestAckCountIsSetOnlyOnWritablePrimary(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		ask := func(n int, generation int64) error {
			return w.loop.SetSemiSync(t.Context(), protocol.SemiSyncSettings{WaitFor: n, Generation: generation})
		}
		if err := ask(2, 3); !errors.Is(err, ErrRefused) {
			t.Errorf("before anything is known: %v", err)
		}
		w.start()
		w.wantSteps("semi-sync", "open writes")
		for _, c := range []struct {
			n          int
			generation int64
		}{{2, 2}, {2, 4}, {0, 3}} {
			if err := ask(c.n, c.generation); !errors.Is(err, ErrRefused) {
				t.Errorf("%+v: %v", c, err)
			}
		}
		if err := ask(2, 3); err != nil {
			t.Fatal(err)
		}
		if s := w.server.now().SemiSync; !s.SourceEnabled || s.WaitFor != 2 {
			t.Errorf("semi-sync %+v", s)
		}
		time.Sleep(10 * time.Second)
		if s := w.server.now().SemiSync; s.WaitFor != 2 {
			t.Error("the role loop has put the count back")
		}
		w.api.Change(func(s *api.ClusterStatus) { s.SemiSync.Effective = 2 })
		if err := ask(1, 3); !errors.Is(err, ErrRefused) {
			t.Errorf("a late request of a stalled operator: %v", err)
		}
		w.api.Change(func(s *api.ClusterStatus) { s.SemiSync.Effective = 1 })
		if err := ask(1, 3); err != nil {
			t.Error(err)
		}
		w.server.alter(func(m *protocol.MySQL) { m.ReadOnly, m.SuperReadOnly = true, true })
		if err := ask(1, 3); !errors.Is(err, ErrRefused) {
			t.Errorf("while read-only: %v", err)
		}
	})
}

// On the operator's request the primary releases blocked commits. It then becomes writable again without the consent of
// its peers.
func TestPrimaryReleasesBlockedCommitsOnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.start()
		w.wantSteps("semi-sync", "open writes")
		ask := func() {
			t.Helper()
			if err := w.loop.SetSemiSync(t.Context(), protocol.SemiSyncSettings{WaitFor: 1, Generation: 3, LetGo: true}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(10 * time.Second)
		}
		ask()
		w.wantSteps("semi-sync", "open writes", "semi-sync") // no commit waits, so only the count is set
		w.server.alter(func(m *protocol.MySQL) { m.SemiSync.SourceActive, m.SemiSync.Waiting = true, 2 })
		time.Sleep(10 * time.Second)
		w.wantSteps("semi-sync", "open writes", "semi-sync") // the request has expired
		ask()
		w.wantSteps("semi-sync", "open writes", "semi-sync", "semi-sync", "demote", "semi-sync", "open writes")
		if w.loop.Reasserts() != 0 {
			t.Error("it is counted as a reassert")
		}
		if m := w.server.now(); !m.Writable() || m.Offline || !m.SemiSync.SourceEnabled {
			t.Errorf("%+v", m)
		}
	})
}

// A failed step-down leaves the server writable. If it becomes read-only later, that is still an external change.
func TestFailedStepDownDoesNotHideExternalReadOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.acknowledgedPrimary()
		w.start()
		w.server.alter(func(m *protocol.MySQL) { m.SemiSync.SourceActive, m.SemiSync.Waiting = true, 2 })
		w.server.errs["demote"] = errors.New("a session holds the lock")
		if err := w.loop.SetSemiSync(t.Context(), protocol.SemiSyncSettings{WaitFor: 1, Generation: 3, LetGo: true}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		if m := w.server.now(); !m.Writable() {
			t.Fatalf("%+v", m)
		}
		w.server.alter(func(m *protocol.MySQL) { m.ReadOnly, m.SuperReadOnly, m.SemiSync.Waiting = true, true, 0 })
		w.loop.Wake()
		time.Sleep(3 * time.Second)
		if n := w.loop.Reasserts(); n != 1 {
			t.Errorf("%d reasserts; doing: %s", n, w.reporter.Report().Role.Doing)
		}
	})
}

// While a large statement is rolled back, SET GLOBAL super_read_only waits for up to an hour, and clients are refused.
func TestStepDownIsAbortedWithItsTransition(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.primary()
		w.start()
		time.Sleep(5 * time.Second)
		w.server.mu.Lock()
		w.server.busy = true
		w.server.mu.Unlock()
		w.transition(api.TransitionSwitchover, self, "c-3")
		time.Sleep(5 * time.Second)
		if !w.server.now().Offline {
			t.Fatal("it does not step down")
		}
		w.api.Change(func(s *api.ClusterStatus) { s.PrimaryTransition = nil })
		time.Sleep(time.Second)
		synctest.Wait()
		if m := w.server.now(); m.Offline || !m.Writable() {
			t.Errorf("clients are refused although it stays the primary: %+v", m)
		}
	})
}
