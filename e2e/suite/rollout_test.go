package suite

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// The switchover's target is already updated, and the switchover itself restarts nothing.
func rolloutSwitchesOverOnce(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	g.Expect(status(t, e, key).Spec.PrimaryUpdateStrategy).To(Equal(api.UpdateUnsupervised), "the default of a new Cluster")
	pods := podUIDs(t, e, key)
	minReady, err := json.Marshal(status(t, e, key).Spec.MinReadySeconds)
	must(t, err)
	defer patch(fmt.Sprintf(`{"spec":{"minReadySeconds":%s}}`, minReady))(t, e, key)
	var plain, rolling time.Duration
	t.Run("plain switchover", func(t *testing.T) {
		plain = whileWritingWithoutDivergence(t, e, key, func() { plugin(t, e, key, "promote", key.Name, replica(t, e, key), "--wait") })
	})
	g.Expect(podUIDs(t, e, key)).To(Equal(pods))

	before := status(t, e, key).Status
	t.Run("rollout", func(t *testing.T) {
		rolling = whileWritingWithoutDivergence(t, e, key, func() {
			// Any sooner, and kube-proxy would delay the switchover's change of routing behind that of the last replica.
			patch(fmt.Sprintf(`{"spec":{"minReadySeconds":3,"env":[{"name":"ROLLOUT","value":"%d"}]}}`, time.Now().Unix()))(t, e, key)
			rolloutReaches(t, e, key, api.RolloutComplete)
		})
	})
	after := status(t, e, key)
	g.Expect(after.Status.CurrentPrimaryGeneration).To(Equal(before.CurrentPrimaryGeneration+1), "exactly one switchover")
	g.Expect(primaryWhenStopped(pods[before.CurrentPrimary])).To(Equal(after.Status.CurrentPrimary), "the primary when the former one's Pod was deleted")
	g.Expect(recreatedPods(t, e, key, pods)).To(HaveLen(len(pods)))
	rolloutIsOnAllPods(t, e, key)
	t.Logf("longest write gap: %s in the rollout, %s in a plain switchover; ratio %.2f", rolling, plain, rolling.Seconds()/plain.Seconds())
}

// The subtests share one Cluster, and each leaves it up to date.
func TestRolloutGuardsAndStrategies(t *testing.T) {
	extended(featureOperations).parallel(t)
	e := environment(t)
	c := newCluster("rollout", 3)
	c.Spec.MinReadySeconds = new(int32(1))
	key := createReady(t, e, c)
	for _, step := range []struct {
		name string
		test func(*testing.T, *framework.Environment, client.ObjectKey)
	}{
		{"a live parameter restarts nothing", rolloutOfALiveParameter},
		{"bad input touches no instance", rolloutOfBadInput},
		{"a value that fails at start costs one replica", rolloutOfAValueThatFailsAtStart},
		{"a supervised image change waits", rolloutUnderSupervision},
		{"the method restart keeps the primary", rolloutByRestart},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.test(t, e, key) }) {
			return
		}
	}
}

func rolloutOfALiveParameter(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, pods := NewWithT(t), podUIDs(t, e, key)
	withoutRestart(t, e, key, func() {
		patch(`{"spec":{"mysql":{"parameters":{"wait_timeout":"12345"}}}}`)(t, e, key)
		rolloutReaches(t, e, key, api.RolloutComplete)
	})
	for name := range pods {
		g.Expect(asked(t, e, key, name, "SELECT @@global.wait_timeout")).To(Equal("12345"), name)
	}
	g.Expect(podUIDs(t, e, key)).To(Equal(pods))
	rolloutIsOnAllPods(t, e, key)
}

func rolloutOfBadInput(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	pods, servers := podUIDs(t, e, key), rolloutServerPIDs(t, e, key)
	evicted := replica(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		patch(`{"spec":{"mysql":{"parameters":{"no_such_variable":"1"}}}}`)(t, e, key)
		g.Expect(rolloutReaches(t, e, key, api.RolloutHalted).Message).To(ContainSubstring("no_such_variable"))

		patch(`{"spec":{"imageName":"lab.local/busybox:1","mysql":{"parameters":{"no_such_variable":null}}}}`)(t, e, key)
		g.Expect(rolloutReaches(t, e, key, api.RolloutHalted).Reason).To(Equal(api.ReasonTrialFailed))

		missing := "lab.local/no-such-repository/" + tested.Image
		patch(`{"spec":{"imagePullPolicy":"Never","imageName":"`+missing+`"}}`)(t, e, key)
		blocked := rolloutReaches(t, e, key, api.RolloutBlocked)
		g.Expect(blocked.Reason).To(Equal(api.ReasonImagePull))
		g.Expect(blocked.Message).To(ContainSubstring(missing))
		reportsCause(t, e, key, api.ConditionUpToDate, api.ReasonRolloutBlocked)
		g.Expect(podUIDs(t, e, key)).To(Equal(pods))
		g.Expect(rolloutServerPIDs(t, e, key)).To(Equal(servers))

		t.Log("deleting a Pod, which must come back with the stable image")
		must(t, e.Client.Delete(t.Context(), pod(t, e, key, evicted)))
		g.Eventually(func() []string { return recreatedPods(t, e, key, pods) }, readyWithin, "200ms").Should(Equal([]string{evicted}))
		g.Expect(pod(t, e, key, evicted).Spec.Containers[0].Image).To(Equal(tested.Image))

		patch(`{"spec":{"imagePullPolicy":"IfNotPresent","imageName":"`+tested.Image+`"}}`)(t, e, key)
		rolloutReaches(t, e, key, api.RolloutComplete)
	})
	g.Expect(recreatedPods(t, e, key, pods)).To(Equal([]string{evicted}))
	rolloutLeavesNoTrial(t, e, key)
}

// The first failing Pod stops the rollout, with the server's error.
func rolloutOfAValueThatFailsAtStart(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, bad := NewWithT(t), expected().failsAtStart
	serverError, _, _ := strings.Cut(bad.pattern, "; ") // without the remedy
	before, pods := status(t, e, key).Status, podUIDs(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		// The variable needs a new Pod, so that no server can reject the value beforehand.
		patch(`{"spec":{"env":[{"name":"ROLLOUT","value":"bad"}],"mysql":{"parameters":{"`+bad.parameter+`":"`+bad.value+`"}}}}`)(t, e, key)
		g.Expect(rolloutReaches(t, e, key, api.RolloutHalted).Message).To(MatchRegexp(serverError))
		reportsCause(t, e, key, api.ConditionUpToDate, api.ReasonRolloutHalted)
		g.Eventually(func() string { return events(t, e, key) }, readyWithin, "500ms").Should(ContainSubstring(api.EventInstanceRestored))
	})
	touched, restored := recreatedPods(t, e, key, pods), podUIDs(t, e, key)
	g.Expect(touched).To(And(HaveLen(1), Not(ContainElement(before.CurrentPrimary))))
	g.Expect(operatorMetrics(t, e)).To(ContainSubstring(`cnmsql_rollout_state{cluster="%s",namespace="%s",state="Halted"} 1`, key.Name, key.Namespace))

	patch(`{"spec":{"env":null,"mysql":{"parameters":{"`+bad.parameter+`":null}}}}`)(t, e, key)
	rolloutReaches(t, e, key, api.RolloutComplete)
	g.Expect(podUIDs(t, e, key)).To(Equal(restored), "the revert restarts nothing")
	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(before.CurrentPrimaryGeneration))
	rolloutIsOnAllPods(t, e, key)
}

// The image is the same under its full name, which is enough for a trial.
func rolloutUnderSupervision(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	before, pods := status(t, e, key).Status, podUIDs(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		patch(`{"spec":{"primaryUpdateStrategy":"supervised","imageName":"docker.io/library/`+tested.Image+`"}}`)(t, e, key)
		g.Expect(rolloutReaches(t, e, key, api.RolloutWaitingForUser).Version).NotTo(BeEmpty(), "the trial's result")
		g.Eventually(func() api.Phase { return status(t, e, key).Status.Phase }, readyWithin, "200ms").Should(Equal(api.PhaseWaitingForUser))
		g.Consistently(func() []string { return recreatedPods(t, e, key, pods) }, "3s", "500ms").Should(And(HaveLen(2), Not(ContainElement(before.CurrentPrimary))))
		g.Expect(status(t, e, key).Status.CurrentPrimary).To(Equal(before.CurrentPrimary))

		plugin(t, e, key, "promote", key.Name, replica(t, e, key), "--wait")
		rolloutReaches(t, e, key, api.RolloutComplete)
	})
	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(before.CurrentPrimaryGeneration + 1))
	rolloutIsOnAllPods(t, e, key)
	rolloutLeavesNoTrial(t, e, key)
}

func rolloutByRestart(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	before, pods := status(t, e, key).Status, podUIDs(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		patch(`{"spec":{"primaryUpdateStrategy":"unsupervised","primaryUpdateMethod":"restart","env":[{"name":"ROLLOUT","value":"restart"}]}}`)(t, e, key)
		rolloutReaches(t, e, key, api.RolloutComplete)
	})
	after := status(t, e, key).Status
	g.Expect(after.CurrentPrimary).To(Equal(before.CurrentPrimary))
	g.Expect(after.CurrentPrimaryGeneration).To(Equal(before.CurrentPrimaryGeneration), "no switchover and no failover")
	g.Expect(recreatedPods(t, e, key, pods)).To(HaveLen(len(pods)))
	rolloutIsOnAllPods(t, e, key)
}

func rolloutIsOnAllPods(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	becomesTrue(t, e, key, api.ConditionUpToDate)
	c := status(t, e, key)
	for _, name := range c.Status.InstanceNames {
		NewWithT(t).Expect(pod(t, e, key, name).Annotations).To(HaveKeyWithValue(api.AnnotationRevision, c.Revision()), name)
	}
}

func rolloutLeavesNoTrial(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	NewWithT(t).Eventually(func() error { return e.Client.Get(t.Context(), named(key, key.Name+"-trial"), &corev1.Pod{}) }, "2m", "200ms").
		Should(MatchError(apierrors.IsNotFound, "IsNotFound"))
}

// rolloutServerPIDs maps each instance to the process ID of its server on the node.
func rolloutServerPIDs(t *testing.T, e *framework.Environment, key client.ObjectKey) map[string]string {
	t.Helper()
	ids := map[string]string{}
	for _, name := range status(t, e, key).Status.InstanceNames {
		container := framework.Container{Node: pod(t, e, key, name).Spec.NodeName, Namespace: key.Namespace, Name: "mysql", Pod: name}
		// A second mysqld runs while the manager validates a configuration.
		NewWithT(t).Eventually(func() (string, error) {
			out, err := e.Lab.Signal(t.Context(), container, framework.Server, "0") // signal 0 only finds the process
			ids[name] = strings.TrimSpace(out)
			return ids[name], err
		}, "1m", "200ms").Should(MatchRegexp(`^process \d+$`))
	}
	return ids
}

// rolloutIsManual turns rollouts off until the test ends, for tests of a requested restart.
func rolloutIsManual(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	t.Helper()
	patch(`{"spec":{"primaryUpdateStrategy":"manual"}}`)(t, e, key)
	t.Cleanup(func() { patch(`{"spec":{"primaryUpdateStrategy":"unsupervised"}}`)(t, e, key) })
}
