package suite

import (
	"context"
	"slices"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// fencedByAcknowledgements gives a Cluster that is not created yet that fencing, and a node for each instance.
func fencedByAcknowledgements(c *api.Cluster) *api.Cluster {
	c.Spec.Affinity.PodAntiAffinityType = "required"
	return framework.WithFencing(c, api.FencingAcknowledgements)
}

// These tests fail nodes, so they do not run in parallel with others.
func TestFencingByAcknowledgements(t *testing.T) {
	extended(featureFailover).require(t)
	e := environment(t)
	needNodes(t, e, 3)
	c := fencedByAcknowledgements(newCluster("revoked", 3))
	c.Spec.MySQL.SemiSync.DataDurability = api.DurabilityRequired
	key := createReady(t, e, c)
	for _, step := range []groupStep{
		{"a partitioned primary answers nothing and is rewound", partitionedPrimaryIsRevokedAndRewound},
		{"no replica is promoted while another is unreachable", unreachableReplicaPreventsEarlyPromotion},
		{"the standby fails over when the leader is lost with the primary", leaderIsLostWithThePrimary},
	} {
		recovered, err := e.RememberHealth(t.Context())
		must(t, err)
		passed := t.Run(step.name, func(t *testing.T) { step.test(t, e, key) })
		must(t, recovered(t.Context()))
		if !passed {
			return
		}
	}
}

func revokes(t *api.PrimaryTransition) bool { return t.Revocation != nil }

func partitionedPrimaryIsRevokedAndRewound(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, ctx := NewWithT(t), t.Context()
	old := expendablePrimary(t, e, key)
	volume, transitions := claimUID(t, e, key, old.Name), watchTransitions(t, e, key)
	commit, answer := clientBeside(t, e, key, old)
	reader := connectionBeside(t, e, key, old)
	whileWritingWithoutDivergence(t, e, key, func() {
		heal := restoreOnce(t, e, "heal", old.Spec.NodeName)
		must(t, e.Lab.Node(ctx, "cut", old.Spec.NodeName))
		go commit()
		awaitSuccessor(t, e, key, old.Name)
		bounded, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		_, err := reader.ExecContext(bounded, "SELECT 1")
		g.Expect(err).To(HaveOccurred(), "a read on the replaced primary")
		heal()
	})
	g.Expect(transitions()).To(ContainElement(Satisfy(revokes)))
	g.Eventually(answer, "1m").Should(Receive(HaveOccurred()), "the commit on the partitioned primary")
	g.Expect(claimUID(t, e, key, old.Name)).To(Equal(volume), "its volume")
	g.Expect(asked(t, e, key, old.Name, "SELECT COUNT(*) FROM partitioned")).To(Equal("0"))
	if tested.Name != api.FlavorMySQL {
		return // MariaDB truncates its binary log by itself, and saves nothing
	}
	ofOld := func(r api.RewindStatus) bool { return r.Instance == old.Name }
	g.Eventually(func() []api.RewindStatus { return status(t, e, key).Status.Rewinds }, "60s", "200ms").Should(ContainElement(Satisfy(ofOld)))
	rewinds := status(t, e, key).Status.Rewinds
	rewind := rewinds[slices.IndexFunc(rewinds, ofOld)]
	g.Expect(rewind.GTIDSet).NotTo(BeEmpty())
	_, err := e.Kubectl(ctx, "-n", key.Namespace, "exec", old.Name, "-c", "mysql", "--", "sh", "-c", `grep -q partitioned "$1"`, "sh", rewind.File)
	g.Expect(err).NotTo(HaveOccurred(), "the saved binary log has the commit")
	g.Eventually(func() string { return events(t, e, key) }, "60s", "200ms").Should(And(ContainSubstring(api.EventRewound+": "), ContainSubstring(rewind.File)))
}

// The unreachable replica could still acknowledge the primary's commits, so the failover must wait for the lease. It
// could also hold commits that the other lacks, so with required durability the failover then waits for its return.
func unreachableReplicaPreventsEarlyPromotion(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	old := expendablePrimary(t, e, key)
	generation := func() int64 { return status(t, e, key).Status.CurrentPrimaryGeneration }
	before, transitions := generation(), watchTransitions(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		reconnect := groupIsolate(t, e, key, replica(t, e, key))
		heal := restoreOnce(t, e, "heal", old.Spec.NodeName)
		must(t, e.Lab.Node(t.Context(), "cut", old.Spec.NodeName))
		NewWithT(t).Consistently(generation, api.PrimaryLeaseTTL, "100ms").Should(Equal(before))
		t.Log(status(t, e, key).Status.PhaseReason)
		NewWithT(t).Expect(transitions()).NotTo(ContainElement(HaveField("To", Not(BeEmpty()))), "no replica is elected")
		reconnect()
		_, err := e.AwaitPrimary(t.Context(), key, old.Name, readyWithin)
		must(t, err)
		heal()
	})
	NewWithT(t).Expect(generation()).To(Equal(before + 1))
}

func leaderIsLostWithThePrimary(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	old, err := e.BesideLeader(t.Context(), key)
	must(t, err)
	makePrimary(t, e, key, old.Name)
	transitions := watchTransitions(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		p, err := e.Placement(t.Context())
		must(t, err)
		NewWithT(t).Expect(p.LeadsOnlyFrom(old.Spec.NodeName)).To(BeTrue(), "the leader is on the primary's node")
		must(t, e.Lab.PowerOff(t.Context(), old.Spec.NodeName))
		start := restoreOnce(t, e, "start", old.Spec.NodeName)
		awaitSuccessor(t, e, key, old.Name)
		start()
	})
	NewWithT(t).Expect(transitions()).To(ContainElement(Satisfy(revokes)))
}

// A leader that hangs loses its lease. It continues as the standby in the same process, and can lead again.
func TestALeaderThatLosesItsLeaseBecomesTheStandby(t *testing.T) {
	extended(featureOperator).require(t)
	e, key := shared(t)
	g, ctx := NewWithT(t), t.Context()
	leader := func() *corev1.Pod {
		p, err := e.OperatorLeader(ctx)
		must(t, err)
		return p
	}
	depose := func(p *corev1.Pod) {
		_, err := e.Lab.Signal(ctx, framework.OperatorContainer(p), framework.First, "STOP")
		must(t, err)
		defer func() {
			_, err := e.Lab.Signal(context.WithoutCancel(ctx), framework.OperatorContainer(p), framework.First, "CONT")
			must(t, err)
		}()
		g.Eventually(leader, "1m", "200ms").ShouldNot(HaveField("Name", p.Name))
	}
	must(t, e.OperatorReady(ctx))
	former := leader()
	depose(former)
	depose(leader())
	g.Expect(leader().UID).To(Equal(former.UID))
	plugin(t, e, key, "promote", key.Name, replica(t, e, key), "--wait")
	ready(t, e, key)
	g.Expect(leader().Status.ContainerStatuses[0].RestartCount).To(Equal(former.Status.ContainerStatuses[0].RestartCount))
}
