package monitoring

import (
	"context"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/source"
	"sigs.k8s.io/yaml"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

const awaitTimeout = 2 * time.Minute

// manager plays one instance manager.
type manager struct {
	mu          sync.Mutex
	set         protocol.QuerySet
	sent, asked int
}

func (m *manager) Report(types.NamespacedName, string) (protocol.Report, time.Duration, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.asked++
	return protocol.Report{Queries: &protocol.Queries{Hash: m.set.Hash(), Ran: true}}, 0, true
}

func (m *manager) SetQueries(_ context.Context, _ types.NamespacedName, _ string, set protocol.QuerySet) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.set = set
	m.sent++
	return nil
}

func (m *manager) names() (names []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, q := range m.set.Queries {
		names = append(names, q.Name)
	}
	return names
}

func (m *manager) counts() (sent, asked int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.sent, m.asked
}

const podMonitorCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: podmonitors.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: PodMonitor, plural: podmonitors}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
`

type bench struct {
	*apitest.Server
	manager *manager
	cluster *api.Cluster
	pod     *corev1.Pod
}

// newBench runs the reconciler for a Cluster with one Pod, which has a sidecar and must pass the restricted level.
func newBench(t *testing.T) *bench {
	t.Helper()
	b := &bench{Server: apitest.Start(t), manager: &manager{}}
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: b.Namespace(t), Name: "c1"}, Spec: api.ClusterSpec{
		Instances: 1, Storage: api.StorageConfiguration{Size: resource.MustParse("1Gi")},
		Sidecars: []corev1.Container{{Name: "shipper", Image: "busybox", Command: []string{"tail"}}},
		Monitoring: &api.MonitoringConfiguration{
			EnablePodMonitor:       true,
			CustomQueriesConfigMap: []api.ConfigMapKeySelector{{Name: "queries", Key: "k"}},
			CustomQueriesSecret:    []api.SecretKeySelector{{Name: "queries", Key: "k"}},
		},
	}}
	b.Create(t, c)
	c.Status.InstanceNames = []string{"c1-1"}
	NewWithT(t).Expect(b.Client.Status().Update(t.Context(), c)).To(Succeed())
	c.Default()
	b.cluster, b.pod = c, objects.Pod(c, "c1-1", objects.Options{OperatorImage: "operator"})
	b.Create(t, b.pod)
	b.Run(t, func(mgr ctrl.Manager) error {
		never := source.Channel(make(chan event.GenericEvent), &handler.EnqueueRequestForObject{})
		return setup(mgr, Options{Instances: b.manager, Changes: never}, 100*time.Millisecond)
	})
	return b
}

func TestMonitoringFollowsTheSpecAndTheFiles(t *testing.T) {
	tier.Slow(t)
	g, b, ctx := NewWithT(t), newBench(t), t.Context()
	get := func(o client.Object) error { return b.Client.Get(ctx, client.ObjectKeyFromObject(o), o) }
	patch := func(o client.Object, text string) {
		g.Expect(b.Client.Patch(ctx, o, client.RawPatch(types.MergePatchType, []byte(text)))).To(Succeed())
	}
	condition := func() (metav1.Condition, error) {
		c := &api.Cluster{}
		err := b.Client.Get(ctx, client.ObjectKeyFromObject(b.cluster), c)
		if found := meta.FindStatusCondition(c.Status.Conditions, api.ConditionMonitoringReady); found != nil {
			return *found, err
		}
		return metav1.Condition{}, err
	}
	labels := func() (map[string]string, error) {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: b.pod.Namespace, Name: b.pod.Name}}
		err := get(pod)
		return pod.Labels, err
	}

	g.Eventually(condition, awaitTimeout).Should(And(HaveField("Reason", api.ReasonPodMonitorUnavailable),
		HaveField("Message", And(ContainSubstring("is not installed"), ContainSubstring("the ConfigMap does not exist")))))
	g.Expect(labels()).NotTo(HaveKey(api.LabelOwnScrape), "the shared PodMonitor must keep scraping")

	named := metav1.ObjectMeta{Namespace: b.cluster.Namespace, Name: "queries"}
	crd, configMap := &unstructured.Unstructured{}, &corev1.ConfigMap{ObjectMeta: named, Data: map[string]string{"k": queryText("a")}}
	g.Expect(yaml.Unmarshal([]byte(podMonitorCRD), &crd.Object)).To(Succeed())
	b.Create(t, crd, configMap, &corev1.Secret{ObjectMeta: named, StringData: map[string]string{"k": queryText("b")}})
	g.Eventually(condition, awaitTimeout).Should(HaveField("Status", metav1.ConditionTrue))
	g.Eventually(labels, awaitTimeout).Should(HaveKey(api.LabelOwnScrape))
	g.Expect(b.manager.names()).To(Equal([]string{"a", "b"}))

	podMonitor := objects.PodMonitor(b.cluster)
	state := func() []any {
		sent, _ := b.manager.counts()
		g.Expect([]error{get(b.cluster), get(b.pod), get(podMonitor)}).To(HaveEach(Succeed()))
		return []any{sent, b.cluster.ResourceVersion, b.pod.ResourceVersion, podMonitor.GetResourceVersion()}
	}
	passes := func() int { _, asked := b.manager.counts(); return asked }
	// A pass on a stale cache may repeat the last write, so rest begins some passes later.
	g.Eventually(func(at Gomega) {
		before := state()
		at.Eventually(passes, awaitTimeout).Should(BeNumerically(">", passes()+5))
		at.Expect(state()).To(Equal(before), "nothing is written or sent at rest")
	}, awaitTimeout).Should(Succeed())

	patch(configMap, `{"data":{"k":"["}}`)
	g.Eventually(condition, awaitTimeout).Should(HaveField("Reason", api.ReasonQueryInvalid))
	g.Expect(b.manager.names()).To(Equal([]string{"b"}))

	g.Expect(b.manager.SetQueries(ctx, types.NamespacedName{}, "", protocol.QuerySet{})).To(Succeed())
	g.Eventually(b.manager.names, awaitTimeout).Should(Equal([]string{"b"}), "a restarted manager gets them again")

	patch(b.cluster, `{"spec":{"monitoring":{"tls":{"enabled":true}}}}`)
	g.Eventually(func() (any, error) { err := get(podMonitor); return podMonitor.Object["spec"], err }, awaitTimeout).Should(
		HaveKeyWithValue("podMetricsEndpoints", ConsistOf(HaveKeyWithValue("scheme", "https"))))

	patch(b.cluster, `{"spec":{"monitoring":null}}`)
	g.Eventually(condition, awaitTimeout).Should(BeZero())
	g.Eventually(labels, awaitTimeout).ShouldNot(HaveKey(api.LabelOwnScrape))
	g.Expect(get(podMonitor)).To(MatchError(apierrors.IsNotFound, "IsNotFound"))
	g.Expect(b.manager.names()).To(BeEmpty())
}
