package suite

import (
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// This continues with a Cluster of two whose former primary kept writing while partitioned, so each instance has
// transactions that the other lacks. Without the primary, no instance is promoted until the user accepts the loss of
// its transactions. They stay on its volume.
func acceptedLossAllowsFailover(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	before := status(t, e, key).Status
	old, chosen := before.CurrentPrimary, replica(t, e, key)
	run := func(name, statement string) error { return e.SQL(t.Context(), named(key, name), key.Name, statement) }
	diverged := func() []string { return status(t, e, key).Status.DivergedInstances }
	g.Eventually(diverged, readyWithin, "200ms").Should(ConsistOf(chosen))
	must(t, run(old, "CREATE DATABASE given_up"))
	_, err := e.Plugin(t.Context(), key.Namespace, "accept-loss", key.Name, chosen, "--yes")
	g.Expect(err).To(MatchError(ContainSubstring("the primary is writable")))

	plugin(t, e, key, "fence", "on", key.Name, old, "--wait", "--yes")
	g.Eventually(func() api.Phase { return status(t, e, key).Status.Phase }, readyWithin, "200ms").Should(Equal(api.PhaseBlocked))
	out := plugin(t, e, key, "accept-loss", key.Name, chosen, "--yes", "--wait")
	t.Log(out)
	g.Expect(out).To(And(
		ContainSubstring("Promoting "+chosen+" loses "), ContainSubstring(before.CurrentPrimaryServerUUID),
		ContainSubstring("The primary "+old+" is unreachable"), ContainSubstring(chosen+" is the primary")))
	plugin(t, e, key, "fence", "off", key.Name, old)
	must(t, run(chosen, "CREATE DATABASE afterwards"))

	g.Eventually(diverged, readyWithin, "200ms").Should(ConsistOf(old))
	must(t, run(old, "USE given_up"))
	g.Expect(run(chosen, "USE given_up")).To(MatchError(ContainSubstring("Unknown database")))
	g.Expect(run(old, "USE afterwards")).To(MatchError(ContainSubstring("Unknown database")))
	c := status(t, e, key)
	g.Expect(c.Annotations).NotTo(HaveKey(api.AnnotationAcceptLoss))
	g.Expect(c.Status.CurrentPrimaryGeneration).To(Equal(before.CurrentPrimaryGeneration + 1))
	g.Expect(events(t, e, key)).To(ContainSubstring(api.EventLossAccepted + ": " + chosen))
}
