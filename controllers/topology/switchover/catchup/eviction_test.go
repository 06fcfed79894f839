package catchup_test

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

func (c *cluster) evict(graceSeconds int64) {
	pod := c.Instances[0].Pod
	pod.Terminating, pod.GraceSeconds, pod.GraceEnds = true, graceSeconds, c.Now.Add(time.Duration(graceSeconds)*time.Second)
}

func TestHowLongAnEvictedPrimaryServes(t *testing.T) {
	for name, tc := range map[string]struct {
		given  func(*cluster)
		serves time.Duration
	}{
		"the replicas never catch up":   {func(*cluster) {}, 25 * time.Second},
		"they have caught up":           {func(c *cluster) { c.settle() }, 0},
		"smartShutdownTimeout is 2 min": {func(c *cluster) { c.Cluster.Spec.SmartShutdownTimeout = new(int32(120)) }, 115 * time.Second},
		"maxSwitchoverDelay is 10 s":    {func(c *cluster) { c.Cluster.Spec.MaxSwitchoverDelay = 10 }, 10 * time.Second},
		"the grace period is short":     {func(c *cluster) { c.evict(10) }, 0},
		"the operator sees it late":     {func(c *cluster) { c.advance(20 * time.Second) }, 5 * time.Second},
		"it is not Ready":               {func(c *cluster) { c.Instances[0].Pod.Ready = false }, 0},
		"a long write has not committed": {func(c *cluster) {
			c.settle().Instances[0].Report.Preflight = &protocol.Preflight{LongWrite: &protocol.LongWrite{Session: 7}}
		}, 0},
	} {
		c, g := loaded(t).settle(), NewWithT(t)
		c.commitSlow()
		c.evict(1800)
		tc.given(c)
		d, took := c.wait(time.Hour)
		g.Expect(d.Status.PrimaryTransition).To(HaveField("Cause", api.CauseStopping), name)
		g.Expect(took).To(BeNumerically("~", tc.serves, time.Second), name)
	}
}

func TestAnEvictedPrimaryThatAnswersLateHasNotFailed(t *testing.T) {
	c, g := loaded(t), NewWithT(t)
	c.evict(1800)
	r := c.Instances[0].Report
	r.MySQL, r.Server.Busy, r.Lease.Held = nil, true, true
	d := c.decide()
	g.Expect(d.Status.Phase).To(Equal(api.PhaseDegraded))
	g.Expect(d.Actions).To(BeEmpty())
}
