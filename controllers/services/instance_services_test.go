package services_test

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/services"
	"cnmsql.co/operator/controllers/testing/apitest"
)

// Only a real API server allocates cluster IPs and refuses to change them.
func TestInstanceServicesSwitchBetweenHeadlessAndClusterIP(t *testing.T) {
	s, g := apitest.Start(t), NewWithT(t)
	c := &api.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.Namespace(t), Name: "c"},
		Spec:       api.ClusterSpec{Instances: 1, ImageName: "mysql:9.7", Storage: api.StorageConfiguration{Size: resource.MustParse("1Gi")}},
	}
	s.Create(t, c)
	s.Run(t, func(m ctrl.Manager) error { return services.SetupWithManager(m, services.Options{}) })
	await := func(name string, want OmegaMatcher) *corev1.Service {
		service := &corev1.Service{}
		g.Eventually(func() (string, error) {
			err := s.Client.Get(t.Context(), client.ObjectKey{Namespace: c.Namespace, Name: name}, service)
			return service.Spec.ClusterIP, err
		}, "60s", "50ms").Should(want, "the cluster IP of %s", name)
		return service
	}
	patch := func(text string) {
		g.Expect(s.Client.Patch(t.Context(), c, client.RawPatch(types.MergePatchType, []byte(text)))).To(Succeed())
	}
	headless, allocated := Equal(corev1.ClusterIPNone), MatchRegexp(`^[0-9.]+$`)
	await("c-1", headless)
	rw := await("c-rw", allocated)

	// The fake client's server-side apply drops an explicit false, so this drift is tested here.
	drift := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"publishNotReadyAddresses":true}}`))
	g.Expect(s.Client.Patch(t.Context(), rw, drift, client.FieldOwner("kubectl"))).To(Succeed())
	g.Eventually(func() bool {
		return await("c-rw", allocated).Spec.PublishNotReadyAddresses
	}, "60s", "50ms").Should(BeFalse(), "c-rw must not route to Pods that are not Ready")
	repaired := await("c-rw", allocated)

	patch(`{"spec":{"managed":{"services":{"instanceServices":"ClusterIP"}}}}`)
	stable := await("c-1", allocated)
	g.Expect(stable.Spec.PublishNotReadyAddresses).To(BeTrue())

	patch(`{"spec":{"instances":2}}`)
	await("c-2", allocated)
	g.Expect(await("c-1", allocated).UID).To(Equal(stable.UID), "later passes keep the Service")

	patch(`{"spec":{"managed":null}}`)
	await("c-1", headless)
	g.Expect(await("c-rw", allocated).UID).To(Equal(rw.UID), "the Services of applications are not recreated")
	g.Expect(await("c-rw", allocated).ResourceVersion).To(Equal(repaired.ResourceVersion), "a repaired Service is not written again")
}
