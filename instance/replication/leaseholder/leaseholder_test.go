package leaseholder

import (
	"context"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
)

const me = "b/1"

// fixture is a Holder on an API server, which has seen the Lease.
type fixture struct {
	t      *testing.T
	clock  *agenttest.Clock
	api    *agenttest.API
	fencer *testFencer
	voters *agenttest.Voters
	holder *Holder
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	k := &fixture{t: t, clock: agenttest.NewClock()}
	k.api = agenttest.NewAPI(k.clock)
	k.fencer = &testFencer{clock: k.clock}
	k.voters = &agenttest.Voters{Clock: k.clock}
	k.holder = New(Options{
		API: k.api, Clock: k.clock, Instance: "b", Holder: me, Boot: "boot-1", Fencer: k.fencer, Changed: func() {}, Log: logr.Discard(),
		Voters: k.voters, Attached: k.voters.Replicas, View: k.voters.View,
	})
	k.see()
	return k
}

// see passes the stored Lease to the holder.
func (k *fixture) see() {
	k.t.Helper()
	asked := k.clock.Now()
	l, err := k.api.Lease(k.t.Context())
	if err != nil {
		k.t.Fatal(err)
	}
	k.holder.Observe(l, asked)
}

// holds makes the holder acquire the lease now, and starts it.
func (k *fixture) holds() time.Duration {
	k.t.Helper()
	start := k.clock.Now()
	if err := k.holder.Acquire(k.t.Context()); err != nil {
		k.t.Fatal(err)
	}
	agenttest.Background(k.t, k.holder.Run)
	return start
}

func TestHolderRenewsEveryFiveSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		start := k.holds()
		time.Sleep(21 * time.Second)
		synctest.Wait()
		var at []time.Duration
		for _, r := range k.api.Renewals {
			at = append(at, r-start)
		}
		want := []time.Duration{0, 5 * time.Second, 10 * time.Second, 15 * time.Second, 20 * time.Second}
		if len(at) != len(want) {
			t.Fatalf("renewed at %v", at)
		}
		for i := range want {
			if at[i] != want[i] {
				t.Fatalf("renewed at %v", at)
			}
		}
		if ro, killed, _ := k.fencer.seen(); ro != 0 || killed != 0 {
			t.Error("a healthy holder was fenced")
		}
	})
}

// Another client keeps writing the Lease under the holder's name, so every renewal gets a conflict.
func TestConflictingRenewalsFailAndPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.holds()
		var calls atomic.Int32
		k.api.Mu.Lock()
		k.api.Latency = func() time.Duration {
			calls.Add(1)
			k.api.Hold(me)
			return time.Millisecond
		}
		k.api.Mu.Unlock()
		time.Sleep(leaseTimes.Renew + 3*leaseTimes.RenewRetry - 100*time.Millisecond)
		synctest.Wait()
		// Three attempts of two updates each, and a read of the Lease after each update.
		if n := calls.Load(); n != 12 {
			t.Errorf("%d calls", n)
		}
		k.holder.mu.Lock()
		defer k.holder.mu.Unlock()
		if !k.holder.failing {
			t.Error("the failed renewals are not logged")
		}
	})
}

// A healthy holder is one whose calls are answered within their timeout, with one lost now and then. An
// observer sees each change up to a second late and judges by its own clock.
func TestHealthyLeaseNeverLooksExpired(t *testing.T) {
	for seed := range uint64(30) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			k := newFixture(t)
			k.holds()
			lost := 0
			k.api.Mu.Lock()
			k.api.Latency = func() time.Duration {
				if lost == 0 && random.IntN(4) == 0 {
					lost = 3
					return kube.CallTimeout + time.Second
				}
				lost = max(0, lost-1)
				return time.Duration(random.Int64N(int64(kube.CallTimeout / 2)))
			}
			k.api.Mu.Unlock()
			observer := New(Options{API: k.api, Clock: k.clock, Instance: "c", Holder: "c/1", Fencer: k.fencer, Changed: func() {}, Log: logr.Discard()})
			agenttest.Background(t, func(ctx context.Context) error {
				for ctx.Err() == nil {
					k.api.Mu.Lock()
					l := k.api.StoredLease.DeepCopy()
					k.api.Mu.Unlock()
					clock.Sleep(ctx, rand.N(time.Second))
					observer.Observe(l, 0)
				}
				return nil
			})
			time.Sleep(time.Second)
			for range 600 {
				time.Sleep(500 * time.Millisecond)
				if f := observer.Facts(); f.Expired || f.Holder != me {
					t.Fatalf("seed %d: the lease looks expired at %s: %+v", seed, k.clock.Now(), f)
				}
				if !k.holder.Facts().InForce {
					t.Fatalf("seed %d: a healthy holder lost its lease", seed)
				}
			}
		})
	}
}

func TestExpiryUsesLocalClock(t *testing.T) {
	for name, renewTime := range map[string]time.Duration{"hours ago": -9 * time.Hour, "in hours": 9 * time.Hour} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newFixture(t)
				at := metav1.NewMicroTime(time.Now().Add(renewTime))
				k.api.Hold("a/1")
				k.api.StoredLease.Spec.RenewTime = &at
				k.see()
				time.Sleep(leaseTimes.TTL - time.Second)
				if k.holder.Facts().Expired {
					t.Fatal("expired although it was not watched for a whole TTL")
				}
				if left := k.holder.UntilAcquirable(); left != time.Second {
					t.Errorf("%s left", left)
				}
				k.api.Hold("a/1") // a renewal restarts the expiry timer
				k.see()
				time.Sleep(leaseTimes.TTL - time.Millisecond)
				if k.holder.Facts().Expired {
					t.Fatal("expired although it was renewed")
				}
				time.Sleep(time.Millisecond)
				if !k.holder.Facts().Expired {
					t.Error("not expired after a whole TTL without a renewal")
				}
			})
		})
	}
}

func TestAcquireFollowsLeaseRules(t *testing.T) {
	cases := []struct {
		name   string
		holder string
		watch  time.Duration
		free   bool
	}{
		{"free", "", 0, true},
		{"this Pod's, from before a restart", me, 0, true},
		{"another's", "a/1", 0, false},
		{"another's, almost expired", "a/1", leaseTimes.TTL - time.Millisecond, false},
		{"another's, expired", "a/1", leaseTimes.TTL, true},
		{"held by the previous Pod", "b/0", time.Second, false},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newFixture(t)
				k.api.Hold(c.holder)
				k.see()
				time.Sleep(c.watch)
				err := k.holder.Acquire(t.Context())
				if (err == nil) != c.free {
					t.Fatalf("error %v", err)
				}
				if c.free != (k.api.Holder() == me) {
					t.Errorf("held by %q", k.api.Holder())
				}
				if f := k.holder.Facts(); f.InForce != c.free {
					t.Errorf("facts %+v", f)
				}
			})
		})
	}
}

func TestAcquireRecordsManagerProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.holds()
		time.Sleep(6 * time.Second)
		if boot := k.api.Annotations()[api.AnnotationLeaseBoot]; boot != "boot-1" {
			t.Errorf("taken by %q", boot)
		}
	})
}

func TestUnseenRenewalPreventsAcquire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.api.Hold("a/1")
		k.see()
		time.Sleep(leaseTimes.TTL)
		k.api.Hold("a/1") // the watch is late
		if err := k.holder.Acquire(t.Context()); err == nil {
			t.Fatal("taken from a healthy holder")
		}
		if f := k.holder.Facts(); f.Expired {
			t.Error("still called expired after the conflict")
		}
		if k.api.Holder() != "a/1" {
			t.Errorf("held by %q", k.api.Holder())
		}
	})
}

func TestReleaseRecordsHandoffAndKeepsLeaseObject(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.holds()
		executed, err := gtid.Parse("aaaaaaaa-0000-0000-0000-000000000001:1-9")
		if err != nil {
			t.Fatal(err)
		}
		if err := k.holder.Release(t.Context(), &executed, "x1"); err != nil {
			t.Fatal(err)
		}
		if k.api.Holder() != "" {
			t.Errorf("held by %q", k.api.Holder())
		}
		a := k.api.Annotations()
		if a[api.AnnotationHandoffGTID] != executed.String() || a[api.AnnotationHandoffAttempt] != "x1" {
			t.Errorf("handoff %v", a)
		}
		if f := k.holder.Facts(); f.Handoff == nil || !f.Handoff.Equal(executed) || f.HandoffAttempt != "x1" {
			t.Errorf("facts %+v", f)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if k.api.Holder() != "" {
			t.Error("a lease that was released is renewed")
		}
		if ro, killed, _ := k.fencer.seen(); ro != 0 || killed != 0 {
			t.Error("fenced after a release")
		}
		// The next holder keeps the handoff, and a release without one keeps it too.
		if err := k.holder.Acquire(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := k.holder.Release(t.Context(), nil, ""); err != nil {
			t.Fatal(err)
		}
		if a := k.api.Annotations(); a[api.AnnotationHandoffAttempt] != "x1" {
			t.Errorf("handoff %v", a)
		}
	})
}

func TestReleaseSeenBeforeResponseIsNoLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.holds()
		k.api.Mu.Lock()
		k.api.OnLease = func() {
			go k.holder.Observe(k.api.StoredLease.DeepCopy(), 0) // the watch is faster
			time.Sleep(time.Millisecond)
		}
		k.api.Mu.Unlock()
		if err := k.holder.Release(t.Context(), nil, ""); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if ro, killed, _ := k.fencer.seen(); ro != 0 || killed != 0 {
			t.Error("fenced because of its own release")
		}
	})
}

func TestLeaseCanBeReacquiredAfterFailedRelease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.holds()
		k.api.Outage(true, false)
		if err := k.holder.Release(t.Context(), nil, ""); err == nil {
			t.Fatal("released without an API server")
		}
		if f := k.holder.Facts(); !f.Mine || f.InForce {
			t.Errorf("facts %+v", f)
		}
		k.api.Outage(false, false)
		if err := k.holder.Acquire(t.Context()); err != nil || !k.holder.Facts().InForce {
			t.Errorf("%v, facts %+v", err, k.holder.Facts())
		}
	})
}

func TestReleaseLeavesOtherHolderAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.holds()
		k.api.Hold("c/1")
		if err := k.holder.Release(t.Context(), nil, ""); err != nil {
			t.Fatal(err)
		}
		if k.api.Holder() != "c/1" {
			t.Errorf("held by %q", k.api.Holder())
		}
	})
}

func TestRenewalWithLostResponseBlocksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.holds()
		k.api.Mu.Lock()
		k.api.Lost = 1
		k.api.Mu.Unlock()
		time.Sleep(5*time.Second + 10*time.Millisecond) // the renewal was stored, but its response was lost
		synctest.Wait()
		if err := k.holder.Release(t.Context(), nil, ""); err != nil {
			t.Fatal(err)
		}
		if k.api.Holder() != "" {
			t.Errorf("held by %q", k.api.Holder())
		}
	})
}

func TestReleaseWaitsForRunningRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		k.holds()
		k.api.Mu.Lock()
		k.api.Latency = func() time.Duration { return time.Second }
		k.api.Mu.Unlock()
		time.Sleep(5*time.Second + 500*time.Millisecond) // a renewal is in flight
		if err := k.holder.Release(t.Context(), nil, ""); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		synctest.Wait()
		if k.api.Holder() != "" {
			t.Errorf("held by %q after the release", k.api.Holder())
		}
	})
}

func TestOlderLeaseNeverReplacesNewer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		old := k.api.Hold("")
		k.see()
		k.holds()
		k.holder.Observe(old, 0) // a watch that is behind
		if f := k.holder.Facts(); !f.Mine || !f.InForce {
			t.Errorf("facts %+v", f)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		if ro, _, _ := k.fencer.seen(); ro != 0 {
			t.Error("fenced because of an old event")
		}
	})
}

// A single instance that keeps its lease writes it once. When the Cluster is scaled up, it renews before any new
// instance could consider the lease expired.
func TestKeptLeaseIsNotRenewedUntilScaleUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newFixture(t)
		c := &api.Cluster{Spec: api.ClusterSpec{EnablePrimaryLease: new(false)}, Status: api.ClusterStatus{InstanceNames: []string{"b"}, CurrentPrimary: "b"}}
		var seen atomic.Pointer[api.Cluster]
		seen.Store(c)
		k.holder.o.View = func() lease.View { return ViewOf(seen.Load(), "b") }
		k.holds()
		time.Sleep(9 * time.Second)
		k.api.Outage(true, true)
		time.Sleep(time.Hour)
		if ro, killed, _ := k.fencer.seen(); ro != 0 || killed != 0 || len(k.api.Renewals) != 1 || k.api.Annotations()[api.AnnotationLeaseKept] != "true" {
			t.Errorf("fenced %d times, killed %d times, written at %v, %v", ro, killed, k.api.Renewals, k.api.Annotations())
		}
		k.api.Outage(false, false)
		c = c.DeepCopy()
		c.Spec.EnablePrimaryLease = new(true)
		seen.Store(c)
		time.Sleep(6 * time.Second)
		synctest.Wait()
		if _, kept := k.api.Annotations()[api.AnnotationLeaseKept]; kept || len(k.api.Renewals) < 2 {
			t.Errorf("written at %v, %v", k.api.Renewals, k.api.Annotations())
		}
	})
}

func TestLeaseIsKeptOnlyWithoutPeers(t *testing.T) {
	for _, tc := range []struct {
		enabled *bool
		names   []string
		want    bool
	}{{nil, []string{"b"}, false}, {new(true), []string{"b"}, false}, {new(false), []string{"b"}, true}, {new(false), []string{"b", "c"}, false}} {
		c := &api.Cluster{Spec: api.ClusterSpec{EnablePrimaryLease: tc.enabled}, Status: api.ClusterStatus{InstanceNames: tc.names}}
		if got := ViewOf(c, "b").Kept; got != tc.want {
			t.Errorf("%v: kept %t", tc.names, got)
		}
	}
}
