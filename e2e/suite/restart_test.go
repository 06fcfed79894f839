package suite

import (
	"testing"

	. "github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// A requested restart waits for a spec that the servers can start with. A mistake that mysqld's validation detects
// affects no instance. One that only shows at startup affects one replica, while the primary keeps taking writes, and
// correcting the spec is enough to continue. There is one switchover, before the primary's Pod is deleted.
func restartWaitsForValidSpec(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	rolloutIsManual(t, e, key)
	generation := status(t, e, key).Status.CurrentPrimaryGeneration
	g := NewWithT(t)
	before := podUIDs(t, e, key)
	set := func(parameters string) { patch(`{"spec":{"mysql":{"parameters":`+parameters+`}}}`)(t, e, key) }
	// This setting stays after the test. It is harmless, and leaves no Pod outdated.
	set(`{"max_connections":"123"}`)
	g.Eventually(func() string { return conditionMessage(status(t, e, key), api.ConditionUpToDate) }, "60s", "200ms").ShouldNot(BeEmpty(), "the status reports that a restart is needed")
	whileWritingWithoutDivergence(t, e, key, func() {
		set(`{"no_such_variable":"1"}`)
		plugin(t, e, key, "restart", key.Name, "--yes")
		const unknown = "unknown variable 'no_such_variable=1'; correct spec.mysql.parameters"
		g.Eventually(func() string { return events(t, e, key) }, readyWithin, "200ms").Should(ContainSubstring(unknown))
		g.Eventually(func() string { return plugin(t, e, key, "status", key.Name) }, "60s", "2s").Should(And(
			ContainSubstring("ConfigurationRefused: "), ContainSubstring("RestartWaits: "), ContainSubstring(unknown)))
		g.Consistently(func() []string { return recreatedPods(t, e, key, before) }, "3s", "500ms").Should(BeEmpty())

		bad := expected().failsAtStart
		set(`{"no_such_variable":null,"` + bad.parameter + `":"` + bad.value + `"}`)
		g.Eventually(func() string { return status(t, e, key).Status.PhaseReason }, readyWithin, "200ms").Should(
			MatchRegexp(`the server does not start: ` + bad.pattern))
		stopped, now := recreatedPods(t, e, key, before), status(t, e, key).Status
		g.Expect(stopped).To(HaveLen(1))
		g.Expect(stopped).NotTo(ContainElement(now.CurrentPrimary))
		g.Expect(now.FailedInstances).To(Equal(stopped))
		g.Expect(now.CurrentPrimaryGeneration).To(Equal(generation))
		g.Expect(restartReason(t, e, key)).To(Equal(api.ReasonRestartWaits))
		g.Consistently(func() []string { return recreatedPods(t, e, key, before) }, "3s", "500ms").Should(Equal(stopped), "no other Pod is recreated")

		set(`{"` + bad.parameter + `":null}`)
		g.Eventually(func() []string { return recreatedPods(t, e, key, before) }, readyWithin, "200ms").Should(HaveLen(2), "it goes on with the next Pod")
		g.Eventually(func() string { return restartReason(t, e, key) }, 2*readyWithin, "500ms").Should(Equal(api.ReasonRestarted))
	})
	ready(t, e, key)
	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(generation+1), "there is one switchover")
	g.Expect(recreatedPods(t, e, key, before)).To(HaveLen(len(before)))
	for name := range before {
		g.Expect(asked(t, e, key, name, "SELECT @@global.max_connections")).To(Equal("123"), name)
	}
}

// A parameter that needs a restart only needs the request. The replica restarts first, and the primary's Pod is deleted
// once the replica is the primary.
func restartSwitchesOverFirst(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	rolloutIsManual(t, e, key)
	before, pods := status(t, e, key).Status, podUIDs(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		patch(`{"spec":{"mysql":{"parameters":{"max_connections":"123"}}}}`)(t, e, key)
		plugin(t, e, key, "restart", key.Name, "--yes", "--wait")
	})
	after := status(t, e, key).Status
	if after.CurrentPrimary == before.CurrentPrimary || after.CurrentPrimaryGeneration != before.CurrentPrimaryGeneration+1 {
		t.Errorf("primary %s in generation %d, before %s in %d", after.CurrentPrimary, after.CurrentPrimaryGeneration, before.CurrentPrimary, before.CurrentPrimaryGeneration)
	}
	if got := primaryWhenStopped(pods[before.CurrentPrimary]); got != after.CurrentPrimary {
		t.Errorf("when the Pod of %s was deleted, the primary was %q", before.CurrentPrimary, got)
	}
	for name := range pods {
		if got := asked(t, e, key, name, "SELECT @@global.max_connections"); got != "123" {
			t.Errorf("%s has max_connections %s", name, got)
		}
	}
}

// restartReason returns the progress of a requested restart, or "" if none was requested.
func restartReason(t *testing.T, e *framework.Environment, key client.ObjectKey) string {
	t.Helper()
	conditionMessage := meta.FindStatusCondition(status(t, e, key).Status.Conditions, api.ConditionRestartFollowed)
	if conditionMessage == nil {
		return ""
	}
	return conditionMessage.Reason
}
