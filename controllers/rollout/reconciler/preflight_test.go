package reconciler

import (
	"context"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// served is a Cluster of one Ready instance with a memory limit of 1Gi on a real API server. Its volume is on the node n1.
type served struct {
	*apitest.Server
	*WithT
	t   *testing.T
	r   *reconciler
	c   *api.Cluster
	pod *corev1.Pod
}

// Report implements Instances.
func (s *served) Report(key types.NamespacedName, name string) (protocol.Report, time.Duration, bool) {
	report, age, ok := (&world{}).Report(key, name)
	report.PodUID = string(s.pod.UID)
	return report, age, ok
}

func amount(name corev1.ResourceName, value string) corev1.ResourceList {
	return corev1.ResourceList{name: resource.MustParse(value)}
}

func serve(t *testing.T, server *apitest.Server) *served {
	t.Helper()
	c := &api.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: server.Namespace(t), Name: "c1"}}
	c.Spec = api.ClusterSpec{Instances: 1, ImageName: "mysql:9.7.0", PrimaryUpdateStrategy: api.UpdateUnsupervised}
	c.Spec.Storage.Size, c.Spec.Resources.Limits = resource.MustParse("1Gi"), amount(corev1.ResourceMemory, "1Gi")
	c.Default()
	s := &served{Server: server, WithT: NewWithT(t), t: t, c: c}
	s.Create(t, c)
	c.Status = api.ClusterStatus{InstanceNames: []string{"c1-1"}, ServerVersion: "9.7.0", TargetPrimary: "c1-1"}
	c.Status.PrimaryTransition = &api.PrimaryTransition{
		Attempt: "a", Kind: api.TransitionBootstrap, To: "c1-1", Generation: 1, StartedAt: metav1.NewMicroTime(time.Now().Add(-time.Hour)),
	}
	s.Expect(s.Client.Status().Update(t.Context(), c)).To(Succeed())
	c.Status.CurrentPrimary, c.Status.CurrentPrimaryGeneration = "c1-1", 1
	s.Expect(s.Client.Status().Update(t.Context(), c)).To(Succeed())

	options, claim := objects.Options{OperatorImage: "operator"}, objects.PVCs(c, "c1-1")[0]
	s.pod = objects.Pod(c, "c1-1", options)
	s.pod.Spec.NodeName, claim.Spec.VolumeName = "n1", "on-n1"
	s.Create(t, s.pod, claim)
	s.pod.Status.Phase, s.pod.Status.Conditions = corev1.PodRunning, []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	s.Expect(s.Client.Status().Update(t.Context(), s.pod)).To(Succeed())
	t.Cleanup(func() { _ = s.Client.Delete(context.WithoutCancel(t.Context()), s.pod, client.GracePeriodSeconds(0)) })

	operator, err := client.New(s.Operator, client.Options{Scheme: s.Scheme})
	s.Expect(err).NotTo(HaveOccurred())
	s.r = &reconciler{client: operator, live: operator, events: &events.FakeRecorder{}, instances: s, objects: options, now: time.Now}
	s.decided()
	return s
}

// decided reconciles as often as a check needs, and returns the state.
func (s *served) decided() *api.RolloutStatus {
	for range 3 {
		s.Expect(s.r.Reconcile(s.t.Context(), ctrl.Request{NamespacedName: client.ObjectKeyFromObject(s.c)})).Error().To(Succeed())
	}
	s.Expect(s.Client.Get(s.t.Context(), client.ObjectKeyFromObject(s.c), s.c)).To(Succeed())
	return s.c.Status.Rollout
}

func (s *served) change(change func(*api.Cluster)) *api.RolloutStatus {
	change(s.c)
	s.Expect(s.Client.Update(s.t.Context(), s.c)).To(Succeed())
	return s.decided()
}

// quota limits the namespace's memory, and waits until the API server enforces that.
func (s *served) quota(hard string) {
	q := &corev1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Namespace: s.c.Namespace, Name: "memory"}}
	q.Spec.Hard = amount(corev1.ResourceLimitsMemory, hard)
	s.Create(s.t, q)
	q.Status = corev1.ResourceQuotaStatus{Hard: q.Spec.Hard, Used: amount(corev1.ResourceLimitsMemory, "1Gi")}
	s.Expect(s.Client.Status().Update(s.t.Context(), q)).To(Succeed())
	s.Eventually(func() error { return s.tryLimits(amount(corev1.ResourceMemory, hard)) }, "30s").Should(MatchError(ContainSubstring("exceeded quota")))
}

// limitRange allows 3Gi for a container, which is also the default, and waits until the API server enforces that.
func (s *served) limitRange() {
	r := &corev1.LimitRange{ObjectMeta: metav1.ObjectMeta{Namespace: s.c.Namespace, Name: "memory"}}
	r.Spec.Limits = []corev1.LimitRangeItem{{Type: corev1.LimitTypeContainer, Max: amount(corev1.ResourceMemory, "3Gi")}}
	s.Create(s.t, r)
	s.Eventually(func() error { return s.tryLimits(amount(corev1.ResourceMemory, "4Gi")) }, "30s").Should(Satisfy(apierrors.IsForbidden))
}

func (s *served) tryLimits(limits corev1.ResourceList) error {
	c := s.c.DeepCopy()
	c.Spec.Resources.Limits, c.Status.Rollout = limits, nil
	return s.Client.Create(s.t.Context(), objects.Pod(c, "c1-9", s.r.objects), client.DryRunAll)
}

// placement returns nil if there is no placement Pod, or it is being deleted.
func (s *served) placement() *corev1.Pod {
	pod := &corev1.Pod{}
	err := s.Client.Get(s.t.Context(), client.ObjectKey{Namespace: s.c.Namespace, Name: rollout.PlacementPodName(s.c)}, pod)
	if s.Expect(client.IgnoreNotFound(err)).To(Succeed()); err != nil || pod.DeletionTimestamp != nil {
		return nil
	}
	return pod
}

// withoutQuotas is an operator whose role is from before it listed ResourceQuotas.
type withoutQuotas struct{ client.Reader }

func (r withoutQuotas) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	if _, quotas := list.(*corev1.ResourceQuotaList); quotas {
		return denied
	}
	return r.Reader.List(ctx, list, opts...)
}

// twoNodes creates n1 and n2 with four CPUs each, and a volume on n1.
func twoNodes(t *testing.T, server *apitest.Server) {
	t.Helper()
	for _, name := range []string{"n1", "n2"} {
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"node": name, "zone": "a"}}}
		node.Status.Allocatable = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4"), corev1.ResourceMemory: resource.MustParse("16Gi")}
		server.Create(t, node)
		node.Spec.Taints = nil
		NewWithT(t).Expect(server.Client.Update(t.Context(), node)).To(Succeed())
	}
	server.Create(t, &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "on-n1"}, Spec: corev1.PersistentVolumeSpec{
		Capacity: amount(corev1.ResourceStorage, "1Gi"), AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: "/data"}},
		NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
			MatchExpressions: []corev1.NodeSelectorRequirement{{Key: "node", Operator: corev1.NodeSelectorOpIn, Values: []string{"n1"}}},
		}}}},
	}})
}

func TestARolloutStopsNoServerWhoseReplacementWouldFail(t *testing.T) {
	tier.Slow(t)
	server := apitest.Start(t)
	twoNodes(t, server)
	memory := func(limit string) func(*api.Cluster) {
		return func(c *api.Cluster) { c.Spec.Resources.Limits = amount(corev1.ResourceMemory, limit) }
	}
	cpu := func(request string) func(*api.Cluster) {
		return func(c *api.Cluster) { c.Spec.Resources.Requests = amount(corev1.ResourceCPU, request) }
	}
	onNode := func(name string) func(*api.Cluster) {
		return func(c *api.Cluster) { c.Spec.Affinity.NodeSelector = map[string]string{"node": name} }
	}
	envFrom := func(c *api.Cluster) {
		c.Spec.EnvFrom = []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "settings"}}}}
	}
	absent := corev1.LocalObjectReference{Name: "absent"}
	nearTo := func(key, value string) func(*api.Cluster) {
		return func(c *api.Cluster) {
			c.Spec.Affinity.AdditionalPodAffinity = &corev1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{
				{TopologyKey: "node", LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{key: value}}},
			}}
		}
	}
	apartBy := func(key string) func(*api.Cluster) {
		return func(c *api.Cluster) {
			c.Spec.Affinity.AdditionalPodAntiAffinity = &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{
				{TopologyKey: key, LabelSelector: &metav1.LabelSelector{}},
			}}
		}
	}
	shopOn := func(node string) func(*served) {
		return func(s *served) {
			pod := objects.Pod(s.c, "shop", s.r.objects)
			pod.Labels, pod.Spec.NodeName = map[string]string{"app": "shop"}, node
			s.Create(s.t, pod)
		}
	}
	quota, nothing := func(s *served) { s.quota("1536Mi") }, func(*served) {}
	for _, tc := range []struct {
		name    string
		prepare func(*served)
		change  func(*api.Cluster)
		// blocked is the reason; empty if the rollout starts.
		blocked string
	}{
		{"beyond the quota", quota, memory("2Gi"), api.ReasonPodRefused},
		{"within the quota once the present Pod is gone", quota, func(c *api.Cluster) { memory("1536Mi")(c); onNode("n1")(c) }, ""},
		{"beyond a quota that cannot be listed", func(s *served) { quota(s); s.r.live = withoutQuotas{s.r.live} }, memory("2Gi"), api.ReasonPodRefused},
		{"beyond the LimitRange", (*served).limitRange, memory("4Gi"), api.ReasonPodRefused},
		{"the default of a LimitRange is beyond the quota", func(s *served) { s.limitRange(); quota(s) }, func(c *api.Cluster) { c.Spec.Resources.Limits = nil }, api.ReasonPodRefused},
		{"500 CPUs", nothing, cpu("500"), api.ReasonPodUnschedulable},
		{"500 CPUs under a quota", quota, cpu("500"), api.ReasonPodUnschedulable},
		{"half a CPU", nothing, cpu("500m"), ""},
		{"a node selector that matches nothing", nothing, onNode("n3"), api.ReasonPodUnschedulable},
		{"a node selector that leaves the volume behind", nothing, onNode("n2"), api.ReasonPodUnschedulable},
		{"a node selector for the volume's node", nothing, onNode("n1"), ""},
		{"a scheduler that does not run", nothing, func(c *api.Cluster) { c.Spec.SchedulerName = "other" }, api.ReasonPodUnschedulable},
		{"the check is skipped", func(s *served) { s.c.Annotations = map[string]string{api.AnnotationSkipSchedulingCheck: "true"} }, cpu("500"), ""},
		{"affinity to no Pod", nothing, nearTo("app", "shop"), api.ReasonPodUnschedulable},
		{"affinity to a Pod on the volume's node", shopOn("n1"), nearTo("app", "shop"), ""},
		{"affinity to its own Cluster", nothing, nearTo(api.LabelCluster, "c1"), ""},
		{"anti-affinity within the only zone", shopOn("n2"), apartBy("zone"), api.ReasonPodUnschedulable},
		{"anti-affinity to another node", shopOn("n2"), apartBy("node"), ""},
		{"a missing Secret for root", nothing, func(c *api.Cluster) { c.Spec.RootPasswordSecret = &absent }, api.ReasonSecretMissing},
		{"a missing Secret for a sidecar", nothing, func(c *api.Cluster) {
			c.Spec.Sidecars = []corev1.Container{{Name: "logs", Image: "logs", EnvFrom: []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: absent}}}}}
		}, api.ReasonSecretMissing},
		{"a missing Secret in a projected volume", nothing, func(c *api.Cluster) {
			source := &corev1.ProjectedVolumeSource{Sources: []corev1.VolumeProjection{{Secret: &corev1.SecretProjection{LocalObjectReference: absent}}}}
			c.Spec.Volumes = []corev1.Volume{{Name: "keys", VolumeSource: corev1.VolumeSource{Projected: source}}}
			c.Spec.VolumeMounts = []corev1.VolumeMount{{Name: "keys", MountPath: "/keys"}}
		}, api.ReasonSecretMissing},
		{"a missing Secret", nothing, envFrom, api.ReasonSecretMissing},
		{"an existing Secret", func(s *served) {
			s.Create(s.t, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: s.c.Namespace, Name: "settings"}})
		}, envFrom, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			s := serve(t, server)
			before := s.c.Spec.DeepCopy()
			tc.prepare(s)
			got := s.change(tc.change)
			if t.Log(got.Message); tc.blocked == "" {
				s.Expect(got.Step).To(HaveField("Recreate", true))
				return
			}
			s.Expect(got).To(And(HaveField("State", api.RolloutBlocked), HaveField("Reason", tc.blocked), HaveField("Step", BeNil())))
			s.Expect(s.change(func(c *api.Cluster) { c.Spec = *before }).State).To(Equal(api.RolloutComplete))
			s.Expect(s.placement()).To(BeNil())
		})
	}

	t.Run("an autoscaler adds a node for the placement Pod", func(t *testing.T) {
		s := serve(t, server)
		s.Expect(s.change(cpu("8")).State).To(Equal(api.RolloutBlocked))
		pod := s.placement()
		s.Expect(pod.Spec.Containers[0].Resources.Requests.Cpu().String()).To(Equal("8"))
		s.Expect(pod.Spec.Affinity.NodeAffinity).NotTo(BeNil(), "the volume's affinity")
		binding := &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Name: pod.Name}, Target: corev1.ObjectReference{Kind: "Node", Name: "added"}}
		s.Expect(s.Client.SubResource("binding").Create(t.Context(), pod, binding)).To(Succeed())
		s.Expect(s.decided().Step).To(HaveField("Recreate", true))
		s.Expect(s.placement()).To(BeNil())
	})
}
