package suite

import (
	"testing"

	. "github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The new replica must clone a primary that still has the old collation, and the primary's restart waits for it.
func TestScalingUpWithAChangedCollationAndRestartingEndsReady(t *testing.T) {
	extended(featureMaintenance).require(t)
	e, g := environment(t), NewWithT(t)
	key := create(t, e, newCluster("collation", 1))
	explainFailure(t, e, key)
	ready(t, e, key)
	rolloutIsManual(t, e, key)

	patch(`{"spec":{"instances":2,"mysql":{"parameters":{"collation_server":"utf8mb4_unicode_ci"}}}}`)(t, e, key)
	g.Eventually(func() []string { return status(t, e, key).Status.InstanceNames }, readyWithin, "200ms").Should(HaveLen(2))
	plugin(t, e, key, "restart", key.Name, "--yes", "--wait")
	ready(t, e, key)

	now := status(t, e, key).Status
	g.Expect(now.Phase).To(Equal(api.PhaseReady))
	for _, name := range now.InstanceNames {
		g.Expect(asked(t, e, key, name, "SELECT @@global.collation_server")).To(Equal("utf8mb4_unicode_ci"), name)
	}
}
