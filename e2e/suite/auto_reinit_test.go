package suite

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

const createErrant = "CREATE DATABASE IF NOT EXISTS errant"

func divergedReplicaIsReclonedAutomatically(t *testing.T) {
	e := environment(t)
	reclonesAutomatically(t, e, newCluster("auto", 3), func(key client.ObjectKey, name string) error {
		return expected().writeOnReplica(t.Context(), e, named(key, name), key.Name, createErrant)
	})
}

func divergedMemberIsReclonedAutomatically(t *testing.T) {
	e := environment(t)
	reclonesAutomatically(t, e, newGroup(t, "auto-group", 3), func(key client.ObjectKey, name string) error {
		return e.SQL(t.Context(), named(key, name), key.Name,
			"STOP GROUP_REPLICATION; SET GLOBAL super_read_only = OFF; "+createErrant+"; SET GLOBAL super_read_only = ON")
	})
}

// reclonesAutomatically gives a replica an errant transaction under writes. The operator must save it, and re-clone that
// replica once and nothing else.
func reclonesAutomatically(t *testing.T, e *framework.Environment, c *api.Cluster, diverge func(key client.ObjectKey, name string) error) {
	t.Helper()
	g := NewWithT(t)
	key := createReady(t, e, framework.WithAutoReinit(c, 5*time.Second))
	before, name := status(t, e, key).Status, replica(t, e, key)
	volume, primarys := claimUID(t, e, key, name), claimUID(t, e, key, before.CurrentPrimary)
	whileWritingWithoutDivergence(t, e, key, func() {
		g.Eventually(func() error { return diverge(key, name) }, "60s", "200ms").Should(Succeed())
		g.Eventually(func() []api.Repair { return status(t, e, key).Status.Repairs() }, readyWithin, "200ms").Should(ConsistOf(
			And(HaveField("Instance", name), HaveField("Cause", api.ReinitDiverged), HaveField("Attempts", HaveLen(1)))))
		must(t, e.AwaitSelfHealed(t.Context(), key, readyWithin))
	})
	g.Expect(claimUID(t, e, key, name)).NotTo(Equal(volume), "the replica's volume")
	g.Expect(claimUID(t, e, key, before.CurrentPrimary)).To(Equal(primarys), "the primary's volume")
	g.Expect(e.SQL(t.Context(), named(key, name), key.Name, "USE errant")).To(MatchError(ContainSubstring("Unknown database")))
	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(before.CurrentPrimaryGeneration))
	g.Expect(events(t, e, key)).To(ContainSubstring(api.EventErrantSaved + ": "))
}
