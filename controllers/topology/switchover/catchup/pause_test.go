package catchup_test

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/decide"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
	"cnmsql.co/operator/internal/protocol"
)

// settle ends the load and lets the replicas catch up.
func (c *cluster) settle() *cluster {
	c.rate[0], c.executed[1], c.executed[2] = 0, c.executed[0], c.executed[0]
	c.advance(0)
	return c
}

// commitSlow commits one transaction that the replicas do not finish before settle.
func (c *cluster) commitSlow() {
	c.rate = [3]int64{}
	c.executed[0]++
	c.advance(0)
}

// handOver starts the switchover. A slow transaction then commits, and the target takes the lease.
func (c *cluster) handOver(g Gomega) {
	d, _ := c.settle().wait(time.Hour)
	g.Expect(d.Status.PrimaryTransition).NotTo(BeNil())
	c.commitSlow()
	c.server(1).ReadOnly, c.server(1).SuperReadOnly, c.server(2).Replication.IORunning = true, true, false
	c.Lease.Holder, c.Lease.Handoff, c.Lease.HandoffAttempt = "c1-2/pod-c1-2", new(c.server(1).Executed), d.Status.PrimaryTransition.Attempt
}

// resume returns the instances to their roles, with a pass after each step.
func (c *cluster) resume() {
	c.decide()
	c.server(1).ReadOnly, c.server(1).SuperReadOnly, c.Lease.Holder = false, false, "c1-1/pod-c1-1"
	c.decide()
	c.server(2).Replication.IORunning = true
}

func (c *cluster) after(d time.Duration) plan.Decision {
	c.advance(d)
	return c.decide()
}

func TestOneSlowTransactionIsAppliedBeforeWritesStop(t *testing.T) {
	forEachCause(t, func(g Gomega, c *cluster, _ api.TransitionCause) {
		c.settle().commitSlow()
		d, _ := c.wait(5 * time.Minute)
		g.Expect(d.Status.PrimaryTransition).To(BeNil())

		// The first checkpoint is too old to show anything about the next transaction.
		c.settle().commitSlow()
		d, _ = c.wait(time.Minute)
		g.Expect(d.Status.PrimaryTransition).To(BeNil())
		g.Expect(c.settle().decide().Status.PrimaryTransition).NotTo(BeNil())
	})
}

func TestStreamedReportsDoNotStartAPlannedSwitchover(t *testing.T) {
	NewWithT(t).Expect(decide.Run(loaded(t).request("c1-2").Snapshot).Refresh).To(BeTrue())
}

func TestSwitchoverWaitsForALongWriteButNotForASeriesOfThem(t *testing.T) {
	forEachCause(t, func(g Gomega, c *cluster, _ api.TransitionCause) {
		write := &protocol.LongWrite{Session: 7}
		c.settle().Instances[0].Report.Preflight = &protocol.Preflight{LongWrite: write}
		g.Expect(c.decide().Status.PrimaryTransition).To(BeNil())
		write.Seconds = 600
		g.Expect(c.after(10 * time.Minute).Status.PrimaryTransition).To(BeNil())
		write.Seconds = 1
		g.Expect(c.decide().Status.PrimaryTransition).NotTo(BeNil())
	})
}

func TestAFailedCheckDoesNotMeanThatThereIsNoLongWrite(t *testing.T) {
	forEachCause(t, func(g Gomega, c *cluster, _ api.TransitionCause) {
		r := c.settle().Instances[0].Report
		r.Preflight = nil
		g.Expect(c.decide().Status.PrimaryTransition).To(BeNil())
		g.Expect(c.after(10 * time.Minute).Status.PrimaryTransition).To(BeNil())
		r.Preflight = &protocol.Preflight{}
		g.Expect(c.decide().Status.PrimaryTransition).NotTo(BeNil())
	})
}

func TestOneMissedReportDoesNotEndTheWaitForALongWrite(t *testing.T) {
	c, g := loaded(t).settle().request("c1-2"), NewWithT(t)
	primary := &c.Instances[0]
	primary.Report.Preflight = &protocol.Preflight{LongWrite: &protocol.LongWrite{Session: 7}}
	g.Expect(c.decide().Status.PrimaryTransition).To(BeNil())
	primary.Report.MySQL, primary.Report.Preflight, primary.Report.Server.Busy = nil, nil, true
	g.Expect(c.after(time.Second).Status.PrimaryTransition).To(BeNil())
	primary.Report, primary.Unread = nil, time.Second
	g.Expect(c.after(time.Second).Status.PrimaryTransition).To(BeNil())
	primary.Unread = catchup.RelaxAfter
	g.Expect(c.after(time.Second).Status.PrimaryTransition).NotTo(BeNil())
}

func TestSlowSwitchoverIsRetriedWithBackoffUntilItsDeadline(t *testing.T) {
	forEachCause(t, func(g Gomega, c *cluster, cause api.TransitionCause) {
		began := c.Now
		c.Cluster.Spec.MaxSwitchoverDelay = 60
		for n, at := range []time.Duration{0, 14 * time.Second, 38 * time.Second} {
			c.handOver(g)
			g.Expect(c.Now.Sub(began)).To(Equal(at))
			g.Expect(c.after(catchup.MaxPause - time.Second).Status.PrimaryTransition).NotTo(BeNil())
			d := c.after(time.Second)
			g.Expect(d.Status.PrimaryTransition).To(BeNil())
			g.Expect(d.Actions).NotTo(ContainElement(HaveField("Kind", plan.DeletePod)))
			g.Expect(d.Status.CatchUp).To(And(HaveField("Cause", cause), HaveField("Interruptions", int32(n+1))))
			c.resume()
		}
		d, _ := c.settle().wait(time.Hour)
		g.Expect(c.Now.Sub(began)).To(Equal(time.Minute))
		g.Expect(d.Status).To(And(HaveField("TargetPrimary", "c1-1"), HaveField("CatchUp", BeNil()), HaveField("PrimaryTransition", BeNil())))
	})
}

func TestWhichSlowSwitchoversEnd(t *testing.T) {
	for name, tc := range map[string]struct {
		then func(*cluster)
		ends bool
	}{
		"the old primary is stopping":    {func(c *cluster) { c.Instances[0].Pod.Terminating = true }, false},
		"the old primary is unreachable": {func(c *cluster) { c.Instances[0].Report = nil }, false},
		"the target has everything":      {func(c *cluster) { c.settle() }, false},
		"the target hangs":               {func(c *cluster) { c.Instances[1].Report.MySQL, c.Lease.Holder = nil, "" }, true},
		"a statement rolls back": {func(c *cluster) {
			c.server(1).ReadOnly, c.server(1).Offline, c.Lease.Holder, c.Lease.Handoff = false, true, "c1-1/pod-c1-1", nil
		}, true},
	} {
		c, g := loaded(t).request("c1-2"), NewWithT(t)
		c.handOver(g)
		tc.then(c)
		g.Expect(c.after(catchup.MaxPause).Status.PrimaryTransition == nil).To(Equal(tc.ends), name)
	}
}

func TestSwitchoverWaitsForAnAckerOnlyIfCommitsWouldBlock(t *testing.T) {
	forEachCause(t, func(g Gomega, c *cluster, cause api.TransitionCause) {
		c.Cluster.Spec.MinSyncReplicas, c.Cluster.Spec.MySQL.SemiSync = 1, &api.SemiSyncConfiguration{Enabled: new(true)}
		for _, n := range []int{2, 3} {
			c.server(n).SemiSync.ReplicaEnabled, c.server(n).SemiSync.ReplicaActive = true, true
		}
		c.executed[1] = c.executed[0]
		waits := c.Cluster.Spec.Flavor == api.FlavorMariaDB && (cause == api.CauseCordoned || cause == api.CauseRestart)
		g.Expect(c.after(0).Status.PrimaryTransition == nil).To(Equal(waits))
		c.server(3).Replication.DelaySeconds = 3600
		g.Expect(c.decide().Status.PrimaryTransition).NotTo(BeNil())
	})
}

func TestTargetThatHangsWithTheLeaseAfterAnInterruptionIsStopped(t *testing.T) {
	c, g := loaded(t).request("c1-2"), NewWithT(t)
	c.handOver(g)
	c.after(catchup.MaxPause)
	c.Instances[1].Report.MySQL = nil
	stops := ContainElement(And(HaveField("Kind", plan.DeletePod), HaveField("Instance", "c1-2")))
	g.Expect(c.decide().Actions).NotTo(stops)
	g.Expect(c.after(catchup.MaxPause).Actions).To(stops)
}

func TestNoStatusIsWrittenWhileThePromotionIsAboutToFinish(t *testing.T) {
	c, g := loaded(t).request("c1-2"), NewWithT(t)
	c.handOver(g)
	c.Instances[0].Pod.Role = ""
	g.Expect(c.decide().FirstOnly).To(BeFalse(), "the target has a backlog")
	g.Expect(c.settle().decide().FirstOnly).To(BeTrue())
	g.Expect(c.after(5*time.Second).FirstOnly).To(BeFalse(), "the target takes too long")

	s := &c.Cluster.Status
	s.CurrentPrimary, s.CurrentPrimaryGeneration, s.CurrentPrimaryTimestamp = "c1-2", 2, new(metav1.NewMicroTime(c.Now))
	g.Expect(decide.Run(c.Snapshot).FirstOnly).To(BeTrue(), "the target is not writable yet")
	g.Expect(c.after(2 * time.Second).FirstOnly).To(BeFalse())
}
