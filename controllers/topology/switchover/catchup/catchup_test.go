package catchup_test

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/snapshot"
	"cnmsql.co/operator/controllers/topology/switchover/catchup"
	"cnmsql.co/operator/internal/protocol"
)

// planned triggers each switchover that can wait, with the code of the rule that starts it.
var planned = map[api.TransitionCause]struct {
	code    string
	trigger func(*cluster)
}{
	api.CauseAsked:    {"SwitchoverRequested", func(c *cluster) { c.request("c1-2") }},
	api.CauseCordoned: {"PrimaryCordoned", func(c *cluster) { c.Instances[0].Pod.Cordoned = true }},
	api.CauseRestart:  {"PrimaryRestart", func(c *cluster) { c.Cluster.Annotations = map[string]string{api.AnnotationRestart: "c1-1@now"} }},
	api.CausePreferred: {"Failback", func(c *cluster) {
		c.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: []string{"c1-2"}}
	}},
}

// forEachCause runs a test on a Cluster whose replicas are 15 s behind, once for each planned switchover.
func forEachCause(t *testing.T, test func(g Gomega, c *cluster, cause api.TransitionCause)) {
	t.Helper()
	for cause, p := range planned {
		for _, flavor := range []api.Flavor{api.FlavorMySQL, api.FlavorMariaDB} {
			t.Run(string(flavor)+"/"+string(cause), func(t *testing.T) {
				c := loadedWith(t, flavor).lag(15*time.Second, 2, 3)
				p.trigger(c)
				test(NewWithT(t), c, cause)
			})
		}
	}
}

func TestPlannedSwitchoverStopsWritesOnlyOnceTheTargetHasCaughtUp(t *testing.T) {
	forEachCause(t, func(g Gomega, c *cluster, cause api.TransitionCause) {
		d, _ := c.wait(catchup.FirstUpdate)
		g.Expect(d.Status.Phase).To(Equal(api.PhaseReady))
		g.Expect(d.Status.CatchUp).To(And(
			HaveField("Instance", "c1-2"), HaveField("Cause", cause), HaveField("Transactions", int64(12*commitRate)),
			HaveField("SecondsBehind", new(int64(12))), HaveField("SecondsLeft", new(int64(12))),
			HaveField("ApplyRate", new(int64(2*commitRate))), HaveField("CommitRate", new(int64(commitRate)))))

		d, took := c.wait(time.Hour)
		g.Expect(took).To(Equal(11800*time.Millisecond), "after 11.5 s, 250 transactions are left to the checkpoint")
		g.Expect(d.Code).To(Equal(planned[cause].code))
		g.Expect(d.Status.PrimaryTransition).To(And(HaveField("To", "c1-2"), HaveField("Cause", cause)))
		g.Expect(d.Status.CatchUp).To(BeNil())
		g.Expect(c.events).To(Equal([]string{api.EventSwitchoverWaiting, api.EventSwitchoverStarted}))
	})
}

func TestSwitchoverIsAbortedIfTheGapDoesNotClose(t *testing.T) {
	forEachCause(t, func(g Gomega, c *cluster, cause api.TransitionCause) {
		c.rate[1], c.rate[2], c.Cluster.Spec.MaxSwitchoverDelay = 400, 400, 300
		d, _ := c.wait(time.Minute)
		g.Expect(d.Status.CatchUp).To(And(
			HaveField("ApplyRate", new(int64(400))), HaveField("CommitRate", new(int64(commitRate))), HaveField("SecondsLeft", BeNil())))

		d, took := c.wait(time.Hour)
		g.Expect(took).To(Equal(4 * time.Minute))
		g.Expect(c.writes).To(BeNumerically("<=", 15))
		g.Expect(c.events).To(Equal([]string{api.EventSwitchoverWaiting, api.ReasonReplicasStale, api.EventSwitchoverAborted}))
		g.Expect(d.Status).To(And(HaveField("TargetPrimary", "c1-1"), HaveField("CatchUp", BeNil()), HaveField("PrimaryTransition", BeNil())))
		g.Expect(d.Status.Failback != nil).To(Equal(cause != api.CauseAsked), "an automatic switchover pauses")
		g.Expect(c.decide().Status.CatchUp).To(BeNil())
	})
}

func TestATargetInOneLongTransactionHasNoRate(t *testing.T) {
	c := loaded(t).lag(15*time.Second, 2, 3).request("c1-2")
	c.rate[1] = 0
	d, _ := c.wait(catchup.FirstUpdate)
	NewWithT(t).Expect(d.Status.PhaseReason).To(And(ContainSubstring("it has finished none"), Not(ContainSubstring("cnmsql status")), Not(ContainSubstring("per second"))))
}

func TestWaitKeepsItsDeadlineThroughAnOperatorRestart(t *testing.T) {
	forEachCause(t, func(g Gomega, c *cluster, _ api.TransitionCause) {
		d, _ := c.wait(5 * time.Second)
		since := d.Status.CatchUp.Since
		// The new operator gets the instances' reports one after another.
		var reports [3]*protocol.Report
		for n := range c.Instances {
			reports[n], c.Instances[n].Report, c.Instances[n].Asked = c.Instances[n].Report, nil, false
		}
		for _, n := range []int{1, 0, 2} {
			g.Expect(c.decide().Status.CatchUp).To(HaveField("Since", since))
			c.Instances[n].Report, c.Instances[n].Asked = reports[n], true
		}
		g.Expect(c.decide().Status.CatchUp).To(HaveField("Since", since))
	})
}

func TestAutomaticWaitEndsWithItsCause(t *testing.T) {
	c := loaded(t).lag(15*time.Second, 2, 3)
	c.Instances[0].Pod.Cordoned = true
	g := NewWithT(t)
	g.Expect(c.decide().Status.CatchUp).NotTo(BeNil())
	c.Instances[0].Pod.Cordoned = false
	g.Expect(c.decide().Status.CatchUp).To(BeNil())
}

func TestSeveralCausesShareOneWait(t *testing.T) {
	c := loaded(t).lag(15*time.Second, 2, 3)
	c.Instances[0].Pod.Cordoned = true
	c.Cluster.Spec.FailoverPolicy = &api.FailoverPolicy{PreferredPrimary: []string{"c1-3"}}
	d, _ := c.wait(2 * time.Second)
	NewWithT(t).Expect(d.Status.CatchUp.Cause).To(Equal(api.CauseCordoned))
	NewWithT(t).Expect(c.writes).To(Equal(1))
}

func TestWhichTargetsStartPromptly(t *testing.T) {
	// stale makes the target's report older than the primary's.
	stale := func(c *cluster, by time.Duration) {
		c.executed[0] += commitRate * by.Milliseconds() / 1000
		c.server(1).Executed, c.Instances[1].Age = c.upTo(c.executed[0]), by
	}
	for name, tc := range map[string]struct {
		given  func(*cluster)
		starts bool
	}{
		"it has everything":          {func(*cluster) {}, true},
		"it keeps up":                {func(c *cluster) { c.lag(150*time.Millisecond, 2) }, true},
		"its report is 2 s old":      {func(c *cluster) { c.lag(100*time.Millisecond, 2); stale(c, 2*time.Second) }, true},
		"its report is 5 s old":      {func(c *cluster) { stale(c, 5*time.Second) }, false},
		"it is 1 s behind":           {func(c *cluster) { c.lag(time.Second, 2) }, false},
		"its receiver is 5 s late":   {func(c *cluster) { stale(c, 5*time.Second); c.Instances[1].Age = 0 }, false},
		"the primary is terminating": {func(c *cluster) { c.lag(time.Minute, 2, 3).Instances[0].Pod.Terminating = true }, true},
		"the primary is unroutable":  {func(c *cluster) { c.lag(time.Minute, 2).Instances[0].Pod.Ready = false }, true},
		"the primary's disk is full": {func(c *cluster) {
			c.lag(time.Minute, 2).Instances[0].Report.Volumes = []protocol.Volume{{Name: protocol.VolumeData, Full: true}}
		}, true},
		"it applies one large transaction": {func(c *cluster) {
			c.lag(2*time.Millisecond, 2).server(2).Replication.SecondsBehind = new(int64(8))
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := loaded(t).request("c1-2")
			tc.given(c)
			d := c.decide()
			if d.Status.CatchUp != nil && d.Status.CatchUp.Checkpoint != nil {
				d, _ = c.wait(2 * time.Second)
			}
			NewWithT(t).Expect(d.Status.PrimaryTransition != nil).To(Equal(tc.starts), d.Code)
			NewWithT(t).Expect(d.Code == "SwitchoverWaiting").To(Equal(!tc.starts), d.Code)
		})
	}
}

func TestTargetThatKeepsUpNeedsOneSecondIfNoRateIsKnown(t *testing.T) {
	c := loaded(t)
	c.advance(time.Minute)
	c.decide() // records the GTID sets
	c.rate[1] = commitRate
	d, took := c.lag(100*time.Millisecond, 2).request("c1-2").wait(time.Minute)
	g := NewWithT(t)
	g.Expect(d.Status.PrimaryTransition).NotTo(BeNil())
	g.Expect(took).To(BeNumerically("<=", 1100*time.Millisecond))
	g.Expect(c.events).To(Equal([]string{api.EventSwitchoverStarted}))
}

func TestTargetWithASmallConstantLagIsAcceptedAfterAMinute(t *testing.T) {
	for lag, starts := range map[time.Duration]bool{time.Second: true, 5 * time.Second: false} {
		c := loaded(t).lag(lag, 2).request("c1-2")
		c.rate[1] = commitRate
		d, took := c.wait(5 * time.Minute)
		NewWithT(t).Expect(d.Status.PrimaryTransition != nil).To(Equal(starts))
		NewWithT(t).Expect(took).To(BeNumerically(">=", catchup.RelaxAfter))
	}
}

func TestWhatInterruptsAWaitingRequest(t *testing.T) {
	const aborted, refused = api.EventSwitchoverAborted, api.EventSwitchoverRefused
	for name, tc := range map[string]struct {
		then                func(*cluster)
		code, target, event string
	}{
		"it is cancelled":            {func(c *cluster) { c.request("c1-1") }, "PrimaryHealthy", "c1-1", aborted},
		"it is changed":              {func(c *cluster) { c.request("c1-3") }, "SwitchoverRequested", "c1-3", aborted},
		"the primary dies":           {(*cluster).killPrimary, "PrimaryFailed", "c1-3", aborted},
		"the primary's Pod stops":    {func(c *cluster) { c.Instances[0].Pod.Terminating = true }, "PrimaryStopping", "c1-3", aborted},
		"the primary is fenced":      {func(c *cluster) { c.Cluster.Status.FencedInstances = []string{"c1-1"} }, "PrimaryFenced", "c1-1", aborted},
		"the target's Pod is gone":   {func(c *cluster) { c.Instances[1] = snapshot.Instance{Name: "c1-2", Ordinal: 2} }, "SwitchoverRequested", "c1-1", refused},
		"the target's applier fails": {func(c *cluster) { r := c.server(2).Replication; r.SQLRunning, r.SQLErrno = false, 1062 }, "SwitchoverRequested", "c1-1", refused},
		"-rw stops routing for long": {func(c *cluster) {
			c.Instances[0].Pod.Ready, c.rate[1] = false, 0
			c.decide()
			c.advance(api.PrimaryLeaseTTL)
		}, "PrimaryUnroutable", "c1-3", aborted},
	} {
		t.Run(name, func(t *testing.T) {
			c := loaded(t).lag(15*time.Second, 2).request("c1-2")
			c.wait(time.Second)
			tc.then(c)
			d, g := c.decide(), NewWithT(t)
			g.Expect(d.Code).To(Equal(tc.code))
			g.Expect(d.Status).To(And(HaveField("TargetPrimary", tc.target), HaveField("CatchUp", BeNil())))
			g.Expect(c.events).To(ContainElement(tc.event))
		})
	}
}

func TestWhatDoesNotInterruptAWaitingRequest(t *testing.T) {
	for code, then := range map[string]func(*cluster){
		"SwitchoverWaiting": func(c *cluster) { // c1-3 could take over at once
			c.Instances[0].Pod.Cordoned, c.server(2).Replication.SQLRunning = true, false
		},
		"PrimaryUnreachable":   func(c *cluster) { c.Instances[0].Report = nil },
		"PrimaryStorageFailed": func(c *cluster) { c.Instances[0].Report.Volumes = []protocol.Volume{{Full: true}} },
	} {
		c := loaded(t).lag(15*time.Second, 2).request("c1-2")
		c.wait(time.Second)
		then(c)
		d, g := c.decide(), NewWithT(t)
		g.Expect(d.Code).To(Equal(code))
		g.Expect(d.Status).To(And(HaveField("TargetPrimary", "c1-2"), HaveField("PrimaryTransition", BeNil()), HaveField("CatchUp.Instance", "c1-2")))
	}
}

func TestFailoverShowsTheBacklogOfTheElectedReplica(t *testing.T) {
	c, g := loaded(t).lag(20*time.Second, 2, 3), NewWithT(t)
	c.killPrimary()
	d := c.decide()
	g.Expect(d.Status.CatchUp).To(And(
		HaveField("Instance", d.Status.PrimaryTransition.To), HaveField("Cause", BeEmpty()),
		HaveField("Transactions", int64(10_000)), HaveField("SecondsLeft", BeNil())))

	c.Lease.Holder = "c1-2/pod-c1-2"
	c.advance(time.Second)
	g.Expect(c.decide().Status.CatchUp).To(Equal(d.Status.CatchUp))
	c.advance(2 * time.Second)
	d = c.decide()
	g.Expect(d.Code).To(Equal("FailoverRunning"))
	g.Expect(d.Status.CatchUp).To(And(
		HaveField("Transactions", int64(7000)), HaveField("ApplyRate", new(int64(1000))),
		HaveField("CommitRate", BeNil()), HaveField("SecondsLeft", new(int64(7)))))

	c.Cluster.Status.CurrentPrimary, c.Cluster.Status.CurrentPrimaryGeneration = "c1-2", 2
	g.Expect(c.decide().Status.CatchUp).To(BeNil())
}

func TestPrimaryThatHasNotResumedAfterAFullDiskFailsOver(t *testing.T) {
	for stalled, code := range map[bool]string{true: "PrimaryFailed", false: "PrimaryHealthy"} {
		c := loaded(t)
		volume := func(v protocol.Volume) { c.Instances[0].Report.Volumes = []protocol.Volume{v} }
		volume(protocol.Volume{Full: true})
		c.decide()
		c.advance(6 * time.Second)
		volume(protocol.Volume{Stalled: stalled})
		c.Instances[0].Report.Heartbeat = &protocol.Heartbeat{WaitingMillis: 60_000} // alone, this may be a user's lock
		c.decide()
		c.advance(9 * time.Second)
		NewWithT(t).Expect(c.decide().Code).To(Equal(code))
	}
}
