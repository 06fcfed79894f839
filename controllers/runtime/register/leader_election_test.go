package register

import (
	"context"
	"encoding/json"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// storedLease is the Lease in the API server. Version 0 means that it does not exist.
type storedLease struct {
	mu      sync.Mutex
	record  resourcelock.LeaderElectionRecord
	version int
}

// operator is one candidate, and its connection to the Lease.
type operator struct {
	name  string
	lease *storedLease
	seen  int
	// away makes its requests fail. partitioned means that it reaches no instance.
	away, partitioned atomic.Bool
	gate              *Gate
	stop              func()
	terms             atomic.Int32
	resigned          atomic.Int32
}

var errAway = errors.New("connection refused")

func (o *operator) Get(context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	o.lease.mu.Lock()
	defer o.lease.mu.Unlock()
	if o.away.Load() {
		return nil, nil, errAway
	}
	if o.seen = o.lease.version; o.seen == 0 {
		return nil, nil, apierrors.NewNotFound(schema.GroupResource{}, "lease")
	}
	record := o.lease.record
	raw, err := json.Marshal(record)
	return &record, raw, err
}

func (o *operator) Create(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	return o.Update(ctx, r)
}

func (o *operator) Update(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	o.lease.mu.Lock()
	defer o.lease.mu.Unlock()
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case o.away.Load():
		return errAway
	case o.seen != o.lease.version:
		return apierrors.NewConflict(schema.GroupResource{}, "lease", errors.New("changed"))
	}
	o.seen++
	o.lease.record, o.lease.version = r, o.seen
	return nil
}

func (*operator) RecordEvent(string) {}
func (o *operator) Identity() string { return o.name }
func (*operator) Describe() string   { return "lease" }

// start runs an operator until the test ends, and lets it make its first attempt.
func start(t *testing.T, lease *storedLease, name string) *operator {
	t.Helper()
	o := &operator{name: name, lease: lease, gate: NewGate()}
	o.gate.OnResign(func() { o.resigned.Add(1) })
	o.gate.YieldWhen(o.partitioned.Load)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { o.gate.EachTerm(ctx, func(context.Context) { o.terms.Add(1) }) })
	running.Go(func() {
		if err := (&election{name: name, lock: o, gate: o.gate, log: logr.Discard()}).Start(ctx); err != nil {
			t.Error(err)
		}
	})
	o.stop = func() { cancel(); running.Wait() }
	t.Cleanup(o.stop)
	synctest.Wait()
	return o
}

// pass advances synthetic time.
func pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// longestPoll is the longest interval between a standby's reads.
const longestPoll = retryPeriod * 22 / 10

// mayWrite reports whether a write would start without waiting.
func (o *operator) mayWrite(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	cancel()
	return o.gate.Confirm(ctx) == nil
}

func TestStandbyTakesOverOnlyAfterTheLeaderStopsWriting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lease := &storedLease{}
		a, b := start(t, lease, "a"), start(t, lease, "b")
		if pass(time.Minute); !a.mayWrite(t.Context()) || b.terms.Load() != 0 {
			t.Fatal("the first operator does not lead alone")
		}
		work, leave, _ := a.gate.Enter(t.Context())
		a.away.Store(true)
		for lost := time.Now(); !b.gate.Leads(); pass(10 * time.Millisecond) {
			if time.Since(lost) > leaseDuration+2*longestPoll {
				t.Fatal("no takeover")
			}
		}
		if a.mayWrite(t.Context()) || !b.mayWrite(t.Context()) {
			t.Error("the new leader is not the only one that may write")
		}

		// The old leader resumes with a write pending.
		write := make(chan error, 1)
		go func() { write <- a.gate.Confirm(t.Context()) }()
		a.away.Store(false)
		if pass(retryPeriod); work.Err() == nil || !errors.Is(<-write, ErrStandby) {
			t.Error("the deposed leader's work continues")
		}
		if a.resigned.Load() != 0 {
			t.Error("it resigned before its work had returned")
		}
		leave()

		b.stop()
		if pass(longestPoll); !a.mayWrite(t.Context()) || a.terms.Load() != 2 || a.resigned.Load() != 1 {
			t.Errorf("after a clean stop of its successor: %d terms, resigned %d times", a.terms.Load(), a.resigned.Load())
		}
	})
}

func TestSingleOperatorOutlastsAnOutage(t *testing.T) {
	for outage, terms := range map[time.Duration]int32{8 * time.Second: 1, time.Minute: 2} {
		synctest.Test(t, func(t *testing.T) {
			a := start(t, &storedLease{}, "a")
			a.away.Store(true)
			pass(outage)
			if a.mayWrite(t.Context()) || a.gate.Leads() != (terms == 1) {
				t.Errorf("after %s without a renewal: leads %t", outage, a.gate.Leads())
			}
			write := make(chan error, 1)
			go func() { write <- a.gate.Confirm(t.Context()) }()
			synctest.Wait()
			a.away.Store(false)
			if pass(longestPoll); !a.mayWrite(t.Context()) || a.terms.Load() != terms {
				t.Errorf("%d terms after an outage of %s", a.terms.Load(), outage)
			}
			if err := <-write; (err == nil) != (terms == 1) {
				t.Errorf("a write during an outage of %s: %v", outage, err)
			}
		})
	}
}

func TestLeaseIsReleasedOnlyByItsHolderAfterItsWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lease := &storedLease{}
		a, b, c := start(t, lease, "a"), start(t, lease, "b"), start(t, lease, "c")
		c.stop()
		_, leave, _ := a.gate.Enter(t.Context())
		go a.stop()
		if pass(2 * longestPoll); b.gate.Leads() {
			t.Error("the standby leads while the leader still works")
		}
		leave()
		if pass(longestPoll); !b.gate.Leads() {
			t.Error("the Lease was not released")
		}
	})
}

// Released operators store 15 s, and work for up to 10 s without a renewal.
func TestLongerLeaseOfAnOlderLeaderIsObeyed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := start(t, &storedLease{version: 1, record: resourcelock.LeaderElectionRecord{HolderIdentity: "old", LeaseDurationSeconds: 15}}, "a")
		if pass(14 * time.Second); a.gate.Leads() {
			t.Error("it leads too early")
		}
		if pass(time.Second + longestPoll); !a.gate.Leads() {
			t.Error("it does not lead")
		}
	})
}

// unreachable panics on every request.
type unreachable struct{ client.Client }

func (unreachable) SubResource(string) client.SubResourceClient { return nil }

func TestStandbyClientWritesNothing(t *testing.T) {
	ctx, c, pod := t.Context(), gatedClient{Client: unreachable{}, gate: NewGate()}, &corev1.Pod{}
	for n, err := range []error{
		c.Create(ctx, pod), c.Update(ctx, pod), c.Patch(ctx, pod, nil), c.Apply(ctx, nil), c.Delete(ctx, pod), c.DeleteAllOf(ctx, pod),
		c.Status().Create(ctx, pod, pod), c.Status().Update(ctx, pod), c.Status().Patch(ctx, pod, nil), c.Status().Apply(ctx, nil),
	} {
		if !errors.Is(err, ErrStandby) {
			t.Errorf("write %d returned %v", n, err)
		}
	}
}
