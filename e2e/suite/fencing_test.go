package suite

import (
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// halted checks that a fenced instance's container runs and is not Ready, that its mysqld has exited, and that nothing
// listens there.
func halted(t *testing.T, e *framework.Environment, key client.ObjectKey, name string) bool {
	t.Helper()
	p := pod(t, e, key, name)
	if p.Status.Phase != corev1.PodRunning || framework.PodReady(p) || p.DeletionTimestamp != nil || len(p.Status.ContainerStatuses) == 0 {
		return false
	}
	// It is past its startup probe, so that the kubelet leaves it alone.
	if started := p.Status.ContainerStatuses[0].Started; started == nil || !*started {
		return false
	}
	// A slow or starting server does not respond either.
	if !slices.Contains(status(t, e, key).Status.StoppedInstances, name) {
		return false
	}
	db, err := e.Database(t.Context(), key)
	must(t, err)
	direct, err := db.Open(name)
	must(t, err)
	defer func() { must(t, direct.Close()) }()
	return direct.PingContext(t.Context()) != nil
}

func aFencedReplicaIsOutOfServiceUntilTheFenceEnds(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	c := status(t, e, key)
	name := replica(t, e, key)
	restarts := pod(t, e, key, name).Status.ContainerStatuses[0].RestartCount
	g := NewWithT(t)
	whileWriting(t, e, key, func() {
		// Annotate the Pod. The operator moves the annotation to the Cluster.
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "annotate", "pod", name, api.AnnotationFencing+"=true")
		must(t, err)
		for _, service := range []string{"ro", "r", "rw"} {
			g.Eventually(func() []string { return endpoints(t, e, named(key, c.ServiceName(service))) }, "60s", "100ms").ShouldNot(ContainElement(name), "Service %s", service)
		}
		g.Eventually(func() bool { return halted(t, e, key, name) }, readyWithin, "200ms").Should(BeTrue(), "the server of %s has stopped", name)
		if p := pod(t, e, key, name); p.Annotations[api.AnnotationFencing] != "" || p.Status.ContainerStatuses[0].RestartCount != restarts {
			t.Errorf("annotation %q, %d restarts, before %d", p.Annotations[api.AnnotationFencing], p.Status.ContainerStatuses[0].RestartCount, restarts)
		}

		// The fence outlives the Pod.
		old := pod(t, e, key, name).UID
		_, err = e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pod", name)
		must(t, err)
		g.Eventually(func() bool {
			p := &corev1.Pod{}
			err := e.Client.Get(t.Context(), named(key, name), p)
			return err == nil && p.UID != old && halted(t, e, key, name)
		}, readyWithin, "200ms").Should(BeTrue(), "the next Pod of %s is fenced, too", name)
		if st := status(t, e, key).Status; !slices.Equal(st.FencedInstances, []string{name}) || slices.Contains(st.FailedInstances, name) {
			t.Errorf("fenced %q, failed %q", st.FencedInstances, st.FailedInstances)
		}

		// The fence can be lifted while the Pod is gone.
		_, err = e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pod", name, "--wait=false")
		must(t, err)
		plugin(t, e, key, "fence", "off", key.Name, name, "--wait")
		ready(t, e, key)
	})
	if st := status(t, e, key).Status; len(st.DivergedInstances) > 0 || st.CurrentPrimaryGeneration != c.Status.CurrentPrimaryGeneration {
		t.Errorf("diverged %q, generation %d, before %d", st.DivergedInstances, st.CurrentPrimaryGeneration, c.Status.CurrentPrimaryGeneration)
	}
}

// The primary, its successor and the last instance are fenced in turn, and later all at once. The first instance to
// return lacks writes that were acknowledged after it was fenced, and is not promoted.
func fencesOfAllInstancesLoseNothing(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	c := status(t, e, key)
	g := NewWithT(t)
	allFenced := func() {
		g.Eventually(func() []string { return status(t, e, key).Status.StoppedInstances }, readyWithin, "200ms").Should(ConsistOf(c.Status.InstanceNames))
		for _, service := range []string{"rw", "ro", "r"} {
			g.Eventually(func() []string { return endpoints(t, e, named(key, c.ServiceName(service))) }, "60s", "100ms").Should(BeEmpty(), "Service %s", service)
		}
	}
	whileWriting(t, e, key, func() {
		fence := func(name string) { plugin(t, e, key, "fence", "on", key.Name, name, "--wait", "--yes") }
		earliest := c.Status.CurrentPrimary
		fence(earliest)
		middle, err := e.AwaitPrimary(t.Context(), key, earliest, readyWithin)
		must(t, err)
		last := slices.DeleteFunc(replicasOf(c), func(name string) bool { return name == middle })[0]
		written := func() string { return asked(t, e, key, middle, "SELECT COUNT(*) FROM "+tableName(t)) }
		g.Eventually(written, "60s", "100ms").ShouldNot(Equal(written()), "%s takes writes", middle)
		fence(middle)
		fence(last)
		allFenced()

		plugin(t, e, key, "fence", "off", key.Name, earliest)
		g.Eventually(func() api.ClusterStatus { return status(t, e, key).Status }, readyWithin, "200ms").Should(And(
			HaveField("Phase", api.PhaseBlocked), HaveField("StoppedInstances", ConsistOf(middle, last)),
			HaveField("PhaseReason", And(ContainSubstring(last), ContainSubstring("accept-loss "+key.Name+" "+earliest)))))
		plugin(t, e, key, "fence", "off", key.Name, last)
		plugin(t, e, key, "fence", "off", key.Name, middle)
	})
	whileWriting(t, e, key, func() {
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "annotate", "mysql", key.Name, api.AnnotationFencing+"="+strings.Join(c.Status.InstanceNames, ","))
		must(t, err)
		allFenced()
		_, err = e.Kubectl(t.Context(), "-n", key.Namespace, "annotate", "mysql", key.Name, api.AnnotationFencing+"-")
		must(t, err)
	})
}

func aFencedPrimaryFailsOverAndKeepsItsPod(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	c := status(t, e, key)
	before := c.Status
	old := before.CurrentPrimary
	kept := pod(t, e, key, old)
	g := NewWithT(t)
	wasReleased, err := e.WatchLease(t.Context(), c)
	must(t, err)
	whileWriting(t, e, key, func() {
		plugin(t, e, key, "fence", "on", key.Name, old, "--wait")
		_, err := e.AwaitPrimary(t.Context(), key, old, readyWithin)
		must(t, err)
		if !wasReleased() {
			t.Error("the lease was not released: it had to expire")
		}
		g.Eventually(func() bool { return halted(t, e, key, old) }, readyWithin, "200ms").Should(BeTrue(), "the server of %s has stopped", old)
		if p := pod(t, e, key, old); p.UID != kept.UID || p.Status.ContainerStatuses[0].RestartCount != kept.Status.ContainerStatuses[0].RestartCount {
			t.Errorf("its Pod or its container was replaced")
		}
		plugin(t, e, key, "fence", "off", key.Name, old, "--wait")
		ready(t, e, key)
	})
	after := status(t, e, key).Status
	if after.CurrentPrimary == old || after.CurrentPrimaryGeneration != before.CurrentPrimaryGeneration+1 || len(after.DivergedInstances) > 0 {
		t.Errorf("primary %s in generation %d, before %d; diverged %q", after.CurrentPrimary, after.CurrentPrimaryGeneration, before.CurrentPrimaryGeneration, after.DivergedInstances)
	}
}
