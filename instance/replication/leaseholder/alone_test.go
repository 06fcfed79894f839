package leaseholder

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/instance/testing/agenttest"
)

func clusterOf(instances ...string) *api.Cluster {
	return &api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "b", InstanceNames: instances, PrimaryKnows: []string{"b"}}}
}

// single is the holder of a Cluster with one instance. Its watchdog does not run.
type single struct {
	*fixture
	cluster  atomic.Pointer[api.Cluster]
	watchdog agenttest.Switch
}

func newSingle(t *testing.T) *single {
	k := &single{fixture: newFixture(t), watchdog: agenttest.Switch{Broken: true}}
	k.cluster.Store(clusterOf("b"))
	k.holder.o.Switch = &k.watchdog
	k.holder.o.View = func() lease.View { return ViewOf(k.cluster.Load(), "b") }
	return k
}

// stall lets a minute pass in which neither the API server nor mysqld answers in time.
func (k *single) stall() (acquired time.Duration) {
	k.holder.o.Attached = func(context.Context) ([]string, error) { return nil, context.DeadlineExceeded }
	acquired = k.holds()
	k.api.Outage(true, false)
	time.Sleep(time.Minute + time.Millisecond)
	synctest.Wait()
	return acquired
}

func TestASingleInstanceHasNoDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, k := NewWithT(t), newSingle(t)
		k.stall()
		g.Expect(k.holder.Fences()).To(BeZero())
		g.Expect(k.watchdog.Deadline()).To(Equal(lease.Never))
		g.Expect(k.holder.Facts()).To(And(HaveField("InForce", true), HaveField("Unwatched", false)))
	})
}

func TestAScaleUpRestoresTheDeadlineBeforeThePeerIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, k := NewWithT(t), newSingle(t)
		start := k.holds()
		synctest.Wait()
		k.cluster.Store(clusterOf("b", "c"))
		g.Expect(k.holder.Report().Peers).To(ConsistOf("c"))
		g.Expect(k.watchdog.Deadline()).To(Equal(start + leaseTimes.Kill))
		g.Expect(k.holder.Facts()).To(And(HaveField("InForce", true), HaveField("Unwatched", true)))
	})
}

func TestAPeerFromAStallIsReportedOnlyOnceTheServerHasStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, k := NewWithT(t), newSingle(t)
		start := k.stall()
		k.cluster.Store(clusterOf("b", "c"))
		g.Expect(k.holder.Report().Peers).To(BeEmpty())
		g.Expect(k.watchdog.Deadline()).To(Equal(start + leaseTimes.Kill))
		g.Eventually(k.fencer.Gone).Should(BeTrue())
		synctest.Wait()
		g.Expect(k.holder.Report().Peers).To(ConsistOf("c"))
	})
}

func TestASingleInstanceSelfFencesOnEvidenceOfASuccessor(t *testing.T) {
	for name, evidence := range map[string]func(*single){
		"its next Pod has the lease": func(k *single) {
			k.holds()
			k.api.Hold("b/2")
			k.see()
		},
		"an unknown instance replicates": func(k *single) {
			k.voters.Attached = []string{"c"}
			k.holds()
			k.api.Outage(true, false)
		},
		"any new instance could be elected": func(k *single) {
			k.cluster.Load().Status.PrimaryKnows = nil
			k.stall()
		},
		"a transition is recorded": func(k *single) {
			k.cluster.Load().Status.PrimaryTransition = &api.PrimaryTransition{To: "b"}
			k.stall()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := newSingle(t)
				evidence(k)
				NewWithT(t).Eventually(k.holder.Fences, leaseTimes.Kill).ShouldNot(BeZero())
			})
		})
	}
}
