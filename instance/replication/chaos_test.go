package replication

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/utils/ptr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/leaseholder"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// rival is another instance that becomes the primary whenever the lease rules allow it, and then hands the role back.
type rival struct {
	w      *world
	random *rand.Rand
	taken  int

	mu    sync.Mutex
	state lease.State
}

// vouch answers a confirmation request like an instance that sees each change of the Lease at once.
func (r *rival) vouch(q protocol.VouchQuestion) protocol.VouchAnswer {
	r.mu.Lock()
	defer r.mu.Unlock()
	s, a := r.state.Answer(r.w.clock.Now(), "c-3", lease.Question(q), leaseholder.ViewOf(r.w.api.Present(), "c-3"))
	r.state = s
	return protocol.VouchAnswer(a)
}

// may reports whether the rules allow the rival to acquire the lease now.
func (r *rival) may() (heldBy string, may bool) {
	a := r.w.api
	a.Mu.Lock()
	record := leaseholder.RecordOf(a.StoredLease)
	a.Mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.w.clock.Now()
	r.state = r.state.Observe(now, record)
	return record.Holder, r.state.MayAcquire(now)
}

// run watches the Lease as a candidate does. It suffers no faults, which makes it the worst-case rival.
func (r *rival) run(ctx context.Context) error {
	for ctx.Err() == nil {
		clock.Sleep(ctx, 20*time.Millisecond)
		heldBy, free := r.may()
		wants := r.w.api.Present().Status.CurrentPrimary != "c-3" && (heldBy != "" || r.random.IntN(50) == 0)
		if free && wants {
			r.take(ctx)
		}
	}
	return nil
}

// take acquires the lease, promotes the rival, serves as the primary for a while and hands the role back.
func (r *rival) take(ctx context.Context) {
	a := r.w.api
	a.Hold("c-3/1")
	a.Change(func(s *api.ClusterStatus) {
		s.CurrentPrimary, s.CurrentPrimaryGeneration, s.PrimaryTransition = "c-3", s.CurrentPrimaryGeneration+1, nil
		s.PromotionGTIDExecuted = uuidA + ":1-100"
	})
	r.w.peers.say(r.w.t, "c-3", uuidC, a.Status().CurrentPrimaryGeneration, uuidA+":1-100")
	r.taken++
	for range r.random.IntN(40) {
		if r.w.server.now().Writable() {
			r.w.t.Errorf("two writers at %s", r.w.clock.Now())
		}
		clock.Sleep(ctx, time.Second)
	}
	a.Mu.Lock()
	l := a.StoredLease.DeepCopy()
	l.Spec.HolderIdentity = nil
	a.StoreLease(l)
	a.Mu.Unlock()
	a.Change(func(s *api.ClusterStatus) {
		s.PrimaryTransition = &api.PrimaryTransition{
			Attempt: fmt.Sprint(r.taken), Kind: api.TransitionFailover, From: "c-3", To: self, Generation: s.CurrentPrimaryGeneration + 1,
		}
	})
}

// fault injects a fault and returns the function that clears it.
func (w *world) fault(random *rand.Rand) func() {
	w.voters.Reached.Store(random.IntN(3) > 0)
	switch random.IntN(6) {
	case 0:
		w.api.Outage(true, false)
		return func() { w.api.Outage(false, false) }
	case 1:
		w.api.Outage(false, true)
		return func() { w.api.Outage(false, false) }
	case 2:
		w.api.Mu.Lock()
		w.api.Lost = 1 + random.IntN(3)
		w.api.Mu.Unlock()
		return func() {}
	case 3:
		w.server.mu.Lock()
		w.server.hangs = true
		w.server.mu.Unlock()
		return func() {
			w.server.mu.Lock()
			w.server.hangs = false
			w.server.mu.Unlock()
		}
	case 4:
		w.server.Kill()
		return func() {}
	default:
		w.api.EndWatches()
		return func() {}
	}
}

// supervise restarts a server that has exited, as mysqld.Supervisor does.
func (w *world) supervise(ctx context.Context) error {
	for ctx.Err() == nil {
		st, changed := w.server.Watch()
		if st.Pid == 0 {
			clock.Sleep(ctx, 2*time.Second)
			w.server.mu.Lock()
			w.server.hangs = false // a new process
			w.server.mu.Unlock()
			w.server.become(protocol.ServerRunning, 10)
			continue
		}
		select {
		case <-ctx.Done():
		case <-changed:
		}
	}
	return nil
}

// vouched counts the checks at which only peer confirmations kept a server writable.
var vouched int

// Under any fault, the server is never writable while a rival may be. After a period without faults, an instance
// accepts writes.
func TestRandomFaultsNeverCauseTwoWritersAndWritesResume(t *testing.T) {
	tier.Slow(t)
	served, taken, asked := 0, 0, 0
	for seed := range uint64(25) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 7))
			w := newWorld(t)
			w.primary()
			slow := random.IntN(2) == 0
			w.api.Latency = func() time.Duration {
				if slow {
					return 300 * time.Millisecond
				}
				return time.Millisecond
			}
			r := &rival{w: w, random: rand.New(rand.NewPCG(seed, 8)), state: lease.New("c-3/1", leaseTimes)}
			w.voters.Live = func(instance string, q protocol.VouchQuestion) (protocol.VouchAnswer, bool) {
				switch {
				case !w.voters.Reached.Load():
					return protocol.VouchAnswer{}, false
				case instance == "c-3":
					return r.vouch(q), true
				}
				return protocol.VouchAnswer{From: instance, Vouches: true}, true
			}
			w.start()
			agenttest.Background(t, w.supervise, r.run)
			for range 40 {
				end := w.fault(random)
				for range random.IntN(250) {
					time.Sleep(100 * time.Millisecond)
					w.watch(seed)
				}
				end()
				for range random.IntN(400) {
					time.Sleep(100 * time.Millisecond)
					w.watch(seed)
				}
			}
			for range 1200 {
				time.Sleep(100 * time.Millisecond)
				w.watch(seed)
				if w.server.now().Writable() {
					served++
					break
				}
			}
			synctest.Wait()
			if !w.server.now().Writable() {
				t.Errorf("seed %d: no instance is writable two minutes after the last fault: %+v; %s", seed, w.api.Status(), w.reporter.Report().Role.Doing)
			}
			taken += r.taken
			asked += len(w.voters.Asked)
		})
	}
	if served == 0 || taken == 0 {
		t.Errorf("served %d times, taken by the rival %d times: nothing was tried", served, taken)
	}
	t.Logf("the rival took the role %d times, peers were queried %d times, a server was writable %d times on peer confirmations alone", taken, asked, vouched)
	if vouched == 0 {
		t.Error("no server was ever writable on peer confirmations alone")
	}
}

// watch asserts the invariants of a writable server.
func (w *world) watch(seed uint64) {
	w.t.Helper()
	if !w.server.now().Writable() {
		return
	}
	w.api.Mu.Lock()
	defer w.api.Mu.Unlock()
	age := w.clock.Now() - w.api.Renewals[len(w.api.Renewals)-1]
	word := w.keeper.State().Vouched
	if word {
		vouched++
	}
	switch {
	case ptr.Deref(w.api.StoredLease.Spec.HolderIdentity, "") != self+"/1":
		w.t.Fatalf("seed %d: writable while %q holds the lease", seed, ptr.Deref(w.api.StoredLease.Spec.HolderIdentity, ""))
	case age > leaseTimes.Kill+200*time.Millisecond && !word:
		w.t.Fatalf("seed %d: writable %s after the last renewal", seed, age)
	case w.api.StoredCluster.Status.CurrentPrimary != self:
		w.t.Fatalf("seed %d: writable while %q is the primary", seed, w.api.StoredCluster.Status.CurrentPrimary)
	}
}
