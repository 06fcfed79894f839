package suite

import (
	"strconv"
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The lab has fewer than five nodes, so the anti-affinity is relaxed.
func TestTheProfileIsAddedToAnOlderClusterAndScales(t *testing.T) {
	extended(featureOperator).require(t)
	e, g := environment(t), NewWithT(t)
	removeAllClusters(t, e)
	oldImage := installLastRelease(t, e)
	c := newCluster("profile", 3)
	c.Spec.MinSyncReplicas, c.Spec.MySQL.SemiSync, c.Spec.MinReadySeconds = 0, nil, new(int32(1))
	c.Spec.Backup = &api.BackupConfiguration{Store: newBucket(t, namespace, "profile").Store(), RetentionPolicy: "7d"}
	key := createReady(t, e, c)
	explainFailure(t, e, key)
	must(t, installCheckout(t.Context(), e))

	onPrimary := func(query string) string { return asked(t, e, key, status(t, e, key).Status.CurrentPrimary, query) }
	waits := func() string {
		return onPrimary(map[api.Flavor]string{
			api.FlavorMySQL: "SELECT @@rpl_semi_sync_source_enabled", api.FlavorMariaDB: "SELECT @@rpl_semi_sync_master_enabled",
		}[tested.Name])
	}
	whileWritingWithoutDivergence(t, e, key, func() {
		patch(`{"spec":{"profile":"production","resources":{"limits":{"memory":"1Gi"}},"affinity":{"podAntiAffinityType":"preferred"}}}`)(t, e, key)
		g.Eventually(func() map[string]string { return managerImages(t, e, key) }, readyWithin, "1s").Should(And(HaveLen(3), HaveEach(Not(Equal(oldImage)))))
		rolloutReaches(t, e, key, api.RolloutComplete)
		g.Eventually(waits, "1m", "1s").Should(Equal("1"))
		g.Expect(onPrimary("SELECT CONVERT_TZ('2030-01-01 12:00', 'UTC', 'Asia/Tokyo') = '2030-01-01 21:00'")).To(Equal("1"))
		becomesTrue(t, e, key, api.ConditionRecoverable)
		becomesTrue(t, e, key, api.ConditionContinuousArchiving)
		must(t, e.Client.Get(t.Context(), client.ObjectKey{Namespace: key.Namespace, Name: key.Name + "-profile-daily"}, &api.ScheduledBackup{}))

		for _, n := range []int{1, 2, 5, 3} {
			_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "scale", "mysql", key.Name, "--replicas", strconv.Itoa(n))
			must(t, err)
			ready(t, e, key)
			g.Eventually(waits, "1m", "1s").Should(Equal(strconv.Itoa(min(n-1, 1))), "%d instances", n)
		}
	})
	g.Expect(status(t, e, key).Spec).To(And(HaveField("MinSyncReplicas", BeZero()), HaveField("Backup.ContinuousArchiving", BeNil())), "the stored spec")
}
