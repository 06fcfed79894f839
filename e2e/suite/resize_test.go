package suite

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

func TestResizeInPlace(t *testing.T) {
	extended(featureOperations).parallel(t)
	e := environment(t)
	key := createReady(t, e, resizable(newCluster("resize", 2)))
	_ = t.Run("up", func(t *testing.T) { withoutRestart(t, e, key, func() { resizeTo(t, e, key, "150m", "2.1Gi", 768) }) }) &&
		t.Run("down", func(t *testing.T) { withoutRestart(t, e, key, func() { resizeTo(t, e, key, "100m", "1536Mi", 512) }) }) &&
		t.Run("a size that fits no node", func(t *testing.T) { withoutRestart(t, e, key, func() { resizeBeyondAllNodes(t, e, key) }) }) &&
		t.Run("fallback", func(t *testing.T) { resizeWithAStaticParameter(t, e, key) })
}

func TestGroupResize(t *testing.T) {
	extended(featureGroup).parallel(t)
	e := environment(t)
	key := createReady(t, e, resizable(newGroup(t, "resize-group", 3)))
	withoutRestart(t, e, key, func() {
		resizeTo(t, e, key, "150m", "2Gi", 768)
		resizeTo(t, e, key, "100m", "1536Mi", 512)
	})
}

// resizable gives a Cluster a memory limit from which its buffer pool is derived.
func resizable(c *api.Cluster) *api.Cluster {
	delete(c.Spec.MySQL.Parameters, "innodb_buffer_pool_size")
	c.Spec.MinReadySeconds = new(int32(1))
	c.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("100m")}
	c.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("1280Mi")}
	return c
}

// withoutRestart checks that a change under writes keeps every server, its sessions and the primary.
func withoutRestart(t *testing.T, e *framework.Environment, key client.ObjectKey, change func()) {
	t.Helper()
	g, ctx := NewWithT(t), t.Context()
	servers, generation := rolloutServerPIDs(t, e, key), status(t, e, key).Status.CurrentPrimaryGeneration
	db, err := e.Database(ctx, key)
	must(t, err)
	db.Patience = time.Minute
	var pings []func() error
	for name := range servers {
		server, err := db.Open(name)
		must(t, err)
		t.Cleanup(func() { _ = server.Close() })
		session, err := server.Conn(ctx)
		must(t, err)
		t.Cleanup(func() { _ = session.Close() })
		pings = append(pings, func() error { return session.PingContext(ctx) })
	}
	whileWritingWithoutDivergence(t, e, key, change)
	for _, ping := range pings {
		g.Expect(ping()).To(Succeed(), "a session from before the change")
	}
	g.Expect(rolloutServerPIDs(t, e, key)).To(Equal(servers))
	g.Expect(status(t, e, key).Status.CurrentPrimaryGeneration).To(Equal(generation))
}

// resizeTo sets the CPU request and the memory limit, and expects a buffer pool of that many MiB.
func resizeTo(t *testing.T, e *framework.Environment, key client.ObjectKey, cpu, memory string, pool int) {
	t.Helper()
	g, limit := NewWithT(t), resource.MustParse(memory)
	patch(fmt.Sprintf(`{"spec":{"resources":{"requests":{"cpu":%q},"limits":{"memory":%q}}}}`, cpu, memory))(t, e, key)
	rolloutReaches(t, e, key, api.RolloutComplete)
	for _, name := range status(t, e, key).Status.InstanceNames {
		actual := pod(t, e, key, name).Status.ContainerStatuses[0].Resources
		g.Expect(actual.Requests.Cpu().String()).To(Equal(cpu), name)
		g.Expect(actual.Limits.Memory().Value()).To(Equal(limit.Value()), name)
		g.Expect(asked(t, e, key, name, "SELECT @@global.innodb_buffer_pool_size")).To(Equal(strconv.Itoa(pool<<20)), name)
	}
	rolloutIsOnAllPods(t, e, key)
}

func resizeBeyondAllNodes(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g := NewWithT(t)
	patch(`{"spec":{"resources":{"limits":{"memory":"64Ti"}}}}`)(t, e, key)
	blocked := rolloutReaches(t, e, key, api.RolloutBlocked)
	t.Log(blocked.NotResized)
	g.Expect(blocked.Reason).To(Equal(api.ReasonPodUnschedulable))
	g.Expect(blocked.NotResized).To(ConsistOf(HaveField("Instance", replica(t, e, key))))
	reportsCause(t, e, key, api.ConditionUpToDate, api.ReasonRolloutBlocked)
	g.Expect(events(t, e, key)).To(ContainSubstring(api.EventResizeFallback))
	resizeTo(t, e, key, "100m", "1536Mi", 512)
}

func resizeWithAStaticParameter(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	g, pods := NewWithT(t), podUIDs(t, e, key)
	whileWritingWithoutDivergence(t, e, key, func() {
		patch(`{"spec":{"resources":{"limits":{"memory":"2Gi"}},"mysql":{"parameters":{"ft_min_word_len":"5"}}}}`)(t, e, key)
		g.Eventually(func() []api.ResizeFallback { return status(t, e, key).Status.Rollout.NotResized }, readyWithin, "200ms").
			Should(ContainElement(HaveField("Reason", api.ReasonResizeNeedsRestart)))
		resizeTo(t, e, key, "100m", "2Gi", 768)
	})
	g.Expect(recreatedPods(t, e, key, pods)).To(HaveLen(len(pods)))
}
