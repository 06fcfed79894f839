package admission

import (
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/requests"
)

// primaryPod creates a Cluster with a current primary, and the Ready Pod shop-1 with the primary label. A finalizer keeps
// the Pod readable.
func (u *user) primaryPod(current string) *corev1.Pod {
	u.t.Helper()
	c := u.cluster(`{instances: 2}`)
	must(u.t, u.Create(u.t.Context(), c))
	must(u.t, u.Status().Patch(u.t.Context(), c, mergePatch(u.t,
		`{status: {instanceNames: [shop-1, shop-2], currentPrimaryGeneration: 1, currentPrimary: `+current+`}}`)))
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: u.namespace, Name: "shop-1", Finalizers: []string{"example.com/keep"},
			Labels: map[string]string{api.LabelCluster: "shop", api.LabelRole: api.RolePrimary},
		},
		Spec: corev1.PodSpec{NodeName: "n1", Containers: []corev1.Container{{Name: "mysql", Image: "mysql", SecurityContext: &corev1.SecurityContext{
			RunAsNonRoot: new(true), AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		}}}},
	}
	must(u.t, u.Create(u.t.Context(), pod))
	must(u.t, u.Status().Patch(u.t.Context(), pod, mergePatch(u.t, `{status: {phase: Running, conditions: [{type: Ready, status: "True"}]}}`)))
	return pod
}

func (u *user) reread(pod *corev1.Pod) *corev1.Pod {
	u.t.Helper()
	now := &corev1.Pod{}
	must(u.t, u.Get(u.t.Context(), client.ObjectKeyFromObject(pod), now))
	return now
}

func (u *user) evict(pod *corev1.Pod, options metav1.DeleteOptions) error {
	return u.SubResource("eviction").Create(u.t.Context(), pod, &policyv1.Eviction{DeleteOptions: &options})
}

func withUID(pod *corev1.Pod) *metav1.Preconditions { return &metav1.Preconditions{UID: &pod.UID} }

// The test plays the topology reconciler, which moves the label after shop-2 has been promoted.
func deletingThePrimaryWaitsForASwitchover(t *testing.T, s *apitest.Server) {
	for name, remove := range map[string]func(*user, *corev1.Pod) error{
		"deletion": func(u *user, pod *corev1.Pod) error { return u.Delete(u.t.Context(), pod) },
		"eviction": func(u *user, pod *corev1.Pod) error {
			return u.evict(pod, metav1.DeleteOptions{Preconditions: withUID(pod)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			g, u := NewWithT(t), newUser(t, s)
			pod := u.primaryPod("shop-2")
			done := make(chan error, 1)
			go func() { done <- remove(u, pod.DeepCopy()) }()
			g.Eventually(func() bool {
				pod = u.reread(pod)
				return pod.DeletionTimestamp != nil || pod.Annotations[requests.DeletionAnnotation] != ""
			}, time.Minute, "10ms").Should(BeTrue())
			g.Expect(pod.DeletionTimestamp).To(BeNil(), "the Pod terminates before the switchover")
			must(t, u.patch(pod, `{metadata: {labels: {`+api.LabelRole+`: replica}}}`))
			must(t, <-done)
			g.Expect(u.reread(pod).DeletionTimestamp).NotTo(BeNil())
		})
	}
}

func deletionsNeedNoSwitchover(t *testing.T, s *apitest.Server) {
	for name, tc := range map[string]struct {
		remove    func(*user, *corev1.Pod) error
		requested bool
	}{
		"none begins": {func(u *user, pod *corev1.Pod) error { return u.Delete(u.t.Context(), pod) }, true},
		"by the operator or the garbage collector": {func(u *user, pod *corev1.Pod) error {
			return u.Delete(u.t.Context(), pod, client.Preconditions(*withUID(pod)))
		}, false},
		"forced": {func(u *user, pod *corev1.Pod) error {
			return u.Delete(u.t.Context(), pod, client.GracePeriodSeconds(0))
		}, false},
		"with the namespace": {func(u *user, _ *corev1.Pod) error {
			return u.DeleteAllOf(u.t.Context(), &corev1.Pod{}, client.InNamespace(u.namespace))
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			g, u := NewWithT(t), newUser(t, s)
			pod := u.primaryPod("shop-1")
			must(t, tc.remove(u, pod))
			pod = u.reread(pod)
			g.Expect(pod.DeletionTimestamp).NotTo(BeNil())
			g.Expect(pod.Annotations[requests.DeletionAnnotation] != "").To(Equal(tc.requested), "whether a switchover was requested")
		})
	}
}
