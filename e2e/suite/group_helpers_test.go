package suite

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
	"cnmsql.co/operator/internal/protocol"
)

// newGroup is a small Cluster in the mode groupReplication. It skips the test on other flavors than MySQL.
func newGroup(t *testing.T, name string, instances int32) *api.Cluster {
	t.Helper()
	onlyMySQL(t, "it has no Group Replication")
	c := framework.AsGroup(newCluster(name, instances))
	c.Spec.MinReadySeconds = new(int32(1))
	return c
}

// groupIncarnation changes with every bootstrap of the group.
func groupIncarnation(t *testing.T, e *framework.Environment, key client.ObjectKey) string {
	t.Helper()
	return protocol.ViewID(groupStatus(t, e, key).ViewID).Incarnation()
}

// groupSurvives does something under writes, and requires that the group needs no bootstrap, and that the primary
// changes exactly so often.
func groupSurvives(t *testing.T, e *framework.Environment, key client.ObjectKey, promotions int64, do func()) {
	t.Helper()
	g := NewWithT(t)
	incarnation, generation := groupIncarnation(t, e, key), status(t, e, key).Status.CurrentPrimaryGeneration
	whileWritingWithoutDivergence(t, e, key, do)
	g.Expect(groupIncarnation(t, e, key)).To(And(Not(BeEmpty()), Equal(incarnation)), "the group is not bootstrapped again")
	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(generation+promotions), "currentPrimaryGeneration")
	groupRoutes(t, e, key)
}

// groupRoutes waits until -rw routes to the primary and -ro to the secondaries.
func groupRoutes(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	c := status(t, e, key)
	for role, want := range map[string][]string{"rw": {c.Status.CurrentPrimary}, "ro": replicasOf(c), "r": c.Status.InstanceNames} {
		NewWithT(t).Eventually(func() []string { return endpoints(t, e, named(key, c.ServiceName(role))) }, "60s", "200ms").
			Should(ConsistOf(want), "Service %s", role)
	}
}

// groupStep is a subtest on a Cluster that is healthy before and after.
type groupStep struct {
	name string
	test func(*testing.T, *framework.Environment, client.ObjectKey)
}

// groupSteps runs steps in order. After a failure it continues only if the group recovers.
func groupSteps(t *testing.T, e *framework.Environment, key client.ObjectKey, steps ...groupStep) {
	t.Helper()
	for _, step := range steps {
		if !t.Run(step.name, func(t *testing.T) { step.test(t, e, key) }) {
			logStatus(t, e, key)
			must(t, e.AwaitWholeGroup(t.Context(), key, time.Minute))
		}
	}
}
