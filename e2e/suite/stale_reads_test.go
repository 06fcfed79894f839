package suite

import (
	"context"
	"slices"
	"sync"
	"testing"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// servedBy returns the sorted instances that answer 30 new connections to a Service.
func servedBy(ctx context.Context, db *framework.Database, c *api.Cluster, service string) ([]string, error) {
	pool, err := db.Open(c.ServiceName(service))
	if err != nil {
		return nil, err
	}
	defer pool.Close()
	pool.SetMaxIdleConns(0)
	var names []string
	for range 30 {
		var id int32
		if err := pool.QueryRowContext(ctx, "SELECT @@server_id").Scan(&id); err != nil {
			return nil, err
		}
		names = append(names, c.InstanceName(id))
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// A report's table lock stops the applier of one replica, and then of both. The Cluster has no maxReadyLag.
func TestReadsAvoidStaleReplicas(t *testing.T) {
	extended(featureCluster).parallel(t)
	e, g := environment(t), NewWithT(t)
	key := create(t, e, newCluster("stale", 3))
	ready(t, e, key)
	c := status(t, e, key)
	if c.UsesGroup() {
		t.Skip("a group measures no lag")
	}
	db, err := e.Database(t.Context(), key)
	must(t, err)
	primary, replicas := c.Status.CurrentPrimary, replicasOf(c)
	expectReads := func(service string, want ...string) {
		t.Helper()
		read := func() ([]string, error) { return servedBy(t.Context(), db, c, service) }
		g.Eventually(read, "2m", "1s").Should(ConsistOf(want), "reads through -%s", service)
		// No instance that must be avoided comes back, and no connection is refused.
		g.Consistently(read, "5s", "1s").Should(HaveEach(BeElementOf(want)), "reads through -%s", service)
	}
	degraded := func() *metav1.Condition {
		return meta.FindStatusCondition(status(t, e, key).Status.Conditions, api.ConditionDegraded)
	}

	whileWriting(t, e, key, func() {
		resumeFirst := sync.OnceValue(blockApplier(t, e, key, replicas[0]))
		defer resumeFirst()
		expectReads("ro", replicas[1])
		expectReads("r", primary, replicas[1])
		g.Expect(degraded()).To(HaveField("Status", metav1.ConditionFalse))

		resumeSecond := sync.OnceValue(blockApplier(t, e, key, replicas[1]))
		defer resumeSecond()
		expectReads("r", primary)
		expectReads("ro", replicas...)
		g.Expect(degraded()).To(And(HaveField("Reason", api.ReasonReplicasStale),
			HaveField("Message", And(ContainSubstring(replicas[0]), ContainSubstring(replicas[1])))))
		g.Expect(status(t, e, key).Status.ReadyInstances).To(BeEquivalentTo(3))

		must(t, resumeFirst())
		must(t, resumeSecond())
		expectReads("r", c.Status.InstanceNames...)
		g.Eventually(degraded, "1m", "1s").Should(HaveField("Status", metav1.ConditionFalse))
	})
}
