package warmup

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// replica is c1-2. The primary has two hot indexes, and each takes a minute to load.
type replica struct {
	mu                 sync.Mutex
	status             api.ClusterStatus
	received, executed gtid.Set
	stopping           bool
	askErr             error
	asks               int
	scanning           bool
	loaded             []string
}

func (r *replica) with(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
}

func (r *replica) start(ctx context.Context) <-chan error {
	r.status.CurrentPrimary = "c1-1"
	w := &Warmer{
		Instance: "c1-2", Load: r.load,
		Cluster: func() (c *api.Cluster) { r.with(func() { c = &api.Cluster{Status: r.status} }); return c },
		Report: func() (report protocol.Report) {
			r.with(func() {
				report.Stopping, report.MySQL = r.stopping, &protocol.MySQL{Executed: r.executed, Replication: &protocol.Replication{Connected: true, Received: r.received}}
			})
			return report
		},
		Ask: func(context.Context, string) ([]Index, error) {
			r.asks++
			return []Index{{Name: "a"}, {Name: "b"}}, r.askErr
		},
	}
	result := make(chan error, 1)
	go func() { result <- w.Run(ctx) }()
	return result
}

func (r *replica) load(ctx context.Context, hot []Index) (int, error) {
	r.with(func() { r.scanning = true })
	defer r.with(func() { r.scanning = false })
	for n, i := range hot {
		select {
		case <-ctx.Done():
			return n, ctx.Err()
		case <-time.After(time.Minute):
			r.loaded = append(r.loaded, i.Name)
		}
	}
	return len(hot), nil
}

func (r *replica) scansAfter(d time.Duration) (scanning bool) {
	<-time.After(d)
	synctest.Wait()
	r.with(func() { scanning = r.scanning })
	return scanning
}

func TestScanYieldsAndResumesWithTheSameIndex(t *testing.T) {
	unapplied, err := gtid.Parse("3e11fa47-71ca-11e1-9e33-c80aa9429562:1")
	must(t, err)
	for name, tc := range map[string]struct {
		disturb func(*replica)
		within  time.Duration
	}{
		"a change of primary": {func(r *replica) { r.status.PrimaryTransition = &api.PrimaryTransition{} }, checkInterval},
		"a failed primary":    {func(r *replica) { r.status.PrimaryFailingSince = new(metav1.NowMicro()) }, checkInterval},
		"a stop":              {func(r *replica) { r.stopping = true }, checkInterval},
		"a blocked applier":   {func(r *replica) { r.received = unapplied }, maxApplyDelay + 2*checkInterval},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, r := NewWithT(t), &replica{}
				result := r.start(t.Context())
				g.Expect(r.scansAfter(90 * time.Second)).To(BeTrue())
				r.with(func() { tc.disturb(r) })
				g.Expect(r.scansAfter(tc.within)).To(BeFalse())
				g.Expect(r.scansAfter(time.Minute)).To(BeFalse())
				r.with(func() {
					r.status, r.stopping, r.executed = api.ClusterStatus{CurrentPrimary: "c1-3"}, false, r.received
				})
				g.Expect(<-result).To(Succeed())
				g.Expect(r.loaded).To(Equal([]string{"a", "b"}))
				g.Expect(r.asks).To(Equal(1))
			})
		})
	}
}

func TestWarmUpEndsWithAPromotion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, r := NewWithT(t), &replica{}
		result := r.start(t.Context())
		g.Expect(r.scansAfter(time.Second)).To(BeTrue())
		r.with(func() { r.status.CurrentPrimary = "c1-2" })
		g.Expect(<-result).To(Succeed())
		g.Expect(r.loaded).To(BeEmpty())
	})
}

func TestPrimaryWithoutAListIsAskedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, r := NewWithT(t), &replica{askErr: errors.New("status 404")}
		g.Expect(<-r.start(t.Context())).To(MatchError(r.askErr))
		g.Expect(r.asks).To(Equal(1))
	})
}
