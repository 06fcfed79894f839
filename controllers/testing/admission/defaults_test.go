package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/apitest"
)

// applySpec applies a manifest as Flux does, and returns the stored Cluster.
func (u *user) applySpec(t *testing.T, spec string) *api.Cluster {
	t.Helper()
	must(t, u.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(u.cluster(spec)), client.FieldOwner("gitops"), client.ForceOwnership))
	c := &api.Cluster{}
	must(t, u.Get(t.Context(), client.ObjectKey{Namespace: u.namespace, Name: "shop"}, c))
	return c
}

func storedDefaultsSurviveTheManifest(t *testing.T, s *apitest.Server) {
	for flavor, image := range map[string]string{"mysql": "docker.io/library/mysql:9.7", "mariadb": "docker.io/library/mariadb:11.8"} {
		u, g := newUser(t, s), NewWithT(t)
		with := func(resources string) string {
			return "{profile: production, instances: 3, flavor: " + flavor + ", resources: {" + resources + "}}"
		}
		spec := with("limits: {memory: 4Gi}")
		c := u.applySpec(t, spec)
		g.Expect(c.Spec.Resources.Requests.Cpu().String()).To(Equal("400m"))
		g.Expect(c.Spec).To(And(HaveField("ImageName", image), HaveField("MySQL.Tuning", api.TuningV3)))

		for range 2 {
			replaced := u.cluster(spec)
			replaced.SetResourceVersion(u.applySpec(t, spec).ResourceVersion)
			must(t, u.Update(t.Context(), replaced))
			must(t, u.patch(replaced, "{spec: "+spec+"}"))
			g.Expect(replaced.GetGeneration()).To(Equal(c.Generation))
		}

		for _, change := range []struct{ resources, request string }{
			{"limits: {memory: 8Gi}", "400m"},
			{"limits: {memory: 4Gi, cpu: 200m}", "0"},
			{"limits: {memory: 4Gi}, requests: {cpu: 3}", "3"},
		} {
			g.Expect(u.applySpec(t, with(change.resources)).Spec.Resources.Requests.Cpu().String()).To(Equal(change.request), change.resources)
			g.Expect(u.applySpec(t, spec).Revision()).To(Equal(c.Revision()), "after a revert of "+change.resources)
		}
	}
	limited := newUser(t, s).applySpec(t, "{resources: {limits: {memory: 4Gi, cpu: 2}}}")
	NewWithT(t).Expect(limited.Spec.Resources.Requests).To(BeEmpty(), "the limit is the request")
}

// The API server's own LimitRanger judges the Pod.
func theDefaultCPURequestPassesLimitRanges(t *testing.T, s *apitest.Server) {
	for item, want := range map[string]string{
		"type: Container, max: {cpu: 50m}":                                   "50m",
		"type: Container, default: {cpu: 200m}":                              "200m",
		"type: Container, min: {cpu: 1}":                                     "1",
		"type: Container, default: {cpu: 2}, maxLimitRequestRatio: {cpu: 3}": "667m",
		"type: Container, max: {memory: 8Gi}":                                "400m",
		"type: Pod, min: {cpu: 600m}":                                        "600m",
	} {
		u, g := newUser(t, s), NewWithT(t)
		limits := u.object("LimitRange", "{limits: [{"+item+"}]}")
		limits.SetAPIVersion("v1")
		must(t, u.Create(t.Context(), limits))
		c := u.applySpec(t, "{}")
		c.Default()
		pod := objects.Pod(c, "shop-1", objects.Options{OperatorImage: "operator"})
		must(t, u.Create(t.Context(), &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: u.namespace, Name: pod.Spec.ServiceAccountName}}))
		g.Expect(u.Create(t.Context(), pod, client.DryRunAll)).To(Succeed(), item)
		g.Expect(pod.Spec.Containers[0].Resources.Requests.Cpu().String()).To(Equal(want), item)
		g.Expect(u.createPod("shop", "", "")).Error().NotTo(HaveOccurred(), "the sidecar with "+item)
	}
}

// createEarlierCluster stores the defaults of v0.1.0. The webhooks must not run yet.
func createEarlierCluster(t *testing.T, s *apitest.Server) *user {
	t.Helper()
	u := newUser(t, s)
	must(t, u.Create(t.Context(), u.cluster(`{imageName: "mysql:9.7", mysql: {tuning: v2}}`)))
	return u
}

func anEarlierClusterOnlyGetsWarnings(t *testing.T, u *user) {
	g, before := NewWithT(t), &api.Cluster{}
	must(t, u.Get(t.Context(), client.ObjectKey{Namespace: u.namespace, Name: "shop"}, before))
	g.Expect(u.applySpec(t, "{description: changed}").Revision()).To(Equal(before.Revision()))
	g.Expect(u.warned()).To(ConsistOf(HavePrefix("spec.resources.requests[cpu]: "), HavePrefix("spec.mysql.tuning: "), HavePrefix("spec.imageName: ")))
}
