package suite

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The Clusters have no profile and no setting of replication, failover or placement.
func TestTheSmallestManifestLosesNothing(t *testing.T) {
	extended(featureFailover).require(t)
	e := environment(t)
	needNodes(t, e, 3)
	t.Run("three instances", func(t *testing.T) {
		primarysNodeIsCutOff(t, e, createReady(t, e, framework.Smallest(newCluster("smallest3", 3))))
	})
	t.Run("two instances", func(t *testing.T) {
		key := createReady(t, e, framework.Smallest(newCluster("smallest2", 2)))
		for _, step := range []struct {
			name string
			run  func(*testing.T, *framework.Environment, client.ObjectKey)
		}{
			{"the primary's node is cut off", primarysNodeIsCutOff},
			{"the replica is lost and then the primary", primaryIsLostWhileAlone},
			{"a rolling restart", bothInstancesRestart},
			{"scaling to one and back", scalesToOneAndBack},
		} {
			passed := t.Run(step.name, func(t *testing.T) {
				step.run(t, e, key)
				awaitProtected(t, e, key)
			})
			if !passed {
				return
			}
		}
	})
}

// awaitProtected waits until commits wait for a replica, and the Cluster is not Degraded.
func awaitProtected(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	NewWithT(t).Eventually(func(g Gomega) {
		s := status(t, e, key).Status
		g.Expect(s.Acknowledgements()).To(Equal(1))
		g.Expect(meta.FindStatusCondition(s.Conditions, api.ConditionSemiSyncReady)).To(HaveField("Reason", api.ReasonHealthy))
		g.Expect(meta.IsStatusConditionFalse(s.Conditions, api.ConditionDegraded)).To(BeTrue(), "Degraded is False")
	}, readyWithin, "200ms").Should(Succeed())
}

// writesGoOn waits until the primary has committed another write of whileWriting.
func writesGoOn(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	primary := status(t, e, key).Status.CurrentPrimary
	written := func() string { return asked(t, e, key, primary, "SELECT COUNT(*) FROM "+tableName(t)) }
	NewWithT(t).Eventually(written, "2m", "100ms").ShouldNot(Equal(written()), "rows on %s", primary)
}

// An application on the primary's node keeps writing to it during the partition. The successor has every write that
// this application saw succeed, and accepts writes before the node returns.
func primarysNodeIsCutOff(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	awaitProtected(t, e, key)
	old, node := awayFromHelpers(t, e, key)
	awaitProtected(t, e, key)
	address := pod(t, e, key, old).Status.PodIP
	db, err := e.Database(t.Context(), key)
	must(t, err)
	local := *db
	local.From, local.Resolve = func(string) string { return node }, func(string) string { return address }
	beside, err := local.StartWriterOn(t.Context(), "beside", old)
	must(t, err)
	defer beside.Stop()
	whileWriting(t, e, key, func() {
		heal := restoreOnce(t, e, "heal", node)
		must(t, e.Lab.Node(t.Context(), "cut", node))
		awaitSuccessor(t, e, key, old)
		writesGoOn(t, e, key)
		beside.Stop()
		heal()
	})
	matchesLedger(t, beside, recoveredKeys(t, e, key, "beside"))
}

// Writes go on without the replica. It then returns without them while the primary is lost, and is not promoted.
func primaryIsLostWhileAlone(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, before := NewWithT(t), status(t, e, key).Status
	now := func() api.ClusterStatus { return status(t, e, key).Status }
	whileWriting(t, e, key, func() {
		replicaReturns := groupIsolate(t, e, key, replica(t, e, key))
		g.Eventually(func() bool { return status(t, e, key).PrimaryIsAlone() }, "2m", "100ms").Should(BeTrue(), "the primary is alone")
		writesGoOn(t, e, key)
		becomesTrue(t, e, key, api.ConditionDegraded)

		primaryReturns := groupIsolate(t, e, key, before.CurrentPrimary)
		replicaReturns()
		blocked := And(HaveField("Phase", api.PhaseBlocked), HaveField("PhaseReason", ContainSubstring("accept-loss")))
		g.Eventually(now, "3m", "200ms").Should(blocked)
		t.Log(now().PhaseReason)
		g.Consistently(now, time.Minute, "500ms").Should(HaveField("CurrentPrimary", before.CurrentPrimary), "for longer than any failover waits")
		g.Expect(now()).To(blocked)
		primaryReturns()
	})
}

func bothInstancesRestart(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	pods := podUIDs(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() { plugin(t, e, key, "restart", key.Name, "--yes", "--wait") })
	NewWithT(t).Expect(recreatedPods(t, e, key, pods)).To(HaveLen(2))
}

func scalesToOneAndBack(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	whileWritingWithoutDivergence(t, e, key, func() {
		patch(`{"spec":{"instances":1}}`)(t, e, key)
		NewWithT(t).Eventually(func() ([]corev1.Pod, error) { return e.Pods(t.Context(), key) }, readyWithin, "200ms").Should(HaveLen(1))
		ready(t, e, key)
		writesGoOn(t, e, key)
		patch(`{"spec":{"instances":2}}`)(t, e, key)
		ready(t, e, key)
		awaitProtected(t, e, key)
	})
}
