package reconciler

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/rollout"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/pod/podlayout"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/testing/tier"
)

// resizingManager applies every request that the test has read.
type resizingManager struct{ *served }

func (m resizingManager) Report(key types.NamespacedName, name string) (protocol.Report, time.Duration, bool) {
	report, age, ok := m.served.Report(key, name)
	if s := m.c.Status.Rollout.Step; s != nil && s.Resize != nil {
		report.Server.Reload = &protocol.Reload{Revision: s.Resize.Revision, Resize: s.Resize.ID, Outcome: protocol.ReloadApplied}
	}
	return report, age, ok
}

func (s *served) resizeTo(limit string) *api.RolloutStatus {
	s.r.instances = resizingManager{s}
	return s.change(func(c *api.Cluster) { c.Spec.Resources.Limits = amount(corev1.ResourceMemory, limit) })
}

func (s *served) readPod() *corev1.Pod {
	s.Expect(s.Client.Get(s.t.Context(), client.ObjectKeyFromObject(s.pod), s.pod)).To(Succeed())
	return s.pod
}

func TestResizesOnAnAPIServer(t *testing.T) {
	tier.Slow(t)
	server := apitest.Start(t)
	twoNodes(t, server)

	t.Run("the Pod is up to date only after the kubelet and the manager", func(t *testing.T) {
		s := serve(t, server)
		s.Expect(s.resizeTo("2Gi").Step.Resize).To(BeNil())
		size := s.readPod().Spec.Containers[0].Resources
		s.Expect([]string{size.Requests.Memory().String(), size.Limits.Memory().String()}).To(HaveEach("2Gi"))
		s.Expect(s.pod.Annotations).To(HaveKeyWithValue(api.AnnotationRevision, api.RevisionResizing))

		s.pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: podlayout.ContainerMySQL, Resources: &size}}
		s.Expect(s.Client.Status().Update(t.Context(), s.pod)).To(Succeed())
		s.Expect(s.decided().Step.Resize).NotTo(BeNil())
		s.decided()
		s.Expect(s.readPod().Annotations).To(Equal(objects.Pod(s.c, s.pod.Name, s.r.objects).Annotations))

		upgraded := objects.Options{OperatorImage: "operator:2"}
		s.Expect(objects.ResizedTemplateHash(s.c, s.pod, upgraded)).To(Equal(s.pod.Annotations[api.AnnotationTemplateHash]))
	})

	t.Run("a change of the QoS class is refused", func(t *testing.T) {
		s := serve(t, server)
		pod := objects.Pod(s.c, "c1-2", s.r.objects)
		pod.Spec.InitContainers, pod.Spec.Containers[0].Resources.Limits[corev1.ResourceCPU] = nil, amount(corev1.ResourceCPU, "1")[corev1.ResourceCPU]
		s.Create(t, pod)
		change := &rollout.Resize{Instance: pod.Name, PodUID: string(pod.UID), Size: corev1.ResourceRequirements{Limits: amount(corev1.ResourceCPU, "2")}}
		s.Expect(s.r.tryResize(t.Context(), s.c, change)).NotTo(BeEmpty())
		change.Size.Requests = change.Size.Limits
		s.Expect(s.r.tryResize(t.Context(), s.c, change)).To(BeEmpty())
	})

	for name, limit := range map[string]func(*served){"quota": func(s *served) { s.quota("3Gi") }, "LimitRange": (*served).limitRange} {
		t.Run("a "+name+" leaves the Pod alone", func(t *testing.T) {
			s := serve(t, server)
			limit(s)
			version, r := s.pod.ResourceVersion, s.resizeTo("4Gi")
			s.Expect(r.NotResized).To(ConsistOf(HaveField("Reason", api.ReasonResizeRejected)))
			s.Expect(r).To(And(HaveField("State", api.RolloutBlocked), HaveField("Reason", api.ReasonPodRefused)))
			s.Expect(s.readPod().ResourceVersion).To(Equal(version))
			s.Expect(s.resizeTo("1Gi").State).To(Equal(api.RolloutComplete))
		})
	}
}
