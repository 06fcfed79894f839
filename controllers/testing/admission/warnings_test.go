package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/objects"
	"cnmsql.co/operator/controllers/testing/apitest"
)

// warningsFor returns the warnings about a new Cluster with this spec.
func (u *user) warningsFor(spec string) []string {
	u.t.Helper()
	u.warned()
	must(u.t, u.Create(u.t.Context(), u.cluster(spec), client.DryRunAll))
	return u.warned()
}

func weakSettingsGetAWarning(t *testing.T, s *apitest.Server) {
	u, g := newUser(t, s), NewWithT(t)
	g.Expect(u.warningsFor(`{}`)).To(BeEmpty())
	g.Expect(u.warningsFor(`{resources: {requests: {memory: 8Gi}}}`)).To(ConsistOf(HavePrefix("spec.resources.limits[memory]: ")))
	g.Expect(u.warningsFor(`{resources: {}, mysql: {parameters: {innodb-buffer-pool-size: 4G}}}`)).To(BeEmpty())

	timeout := HavePrefix("spec.mysql.semiSync.timeoutMillis: ")
	g.Expect(u.warningsFor(`{instances: 3, minSyncReplicas: 1, mysql: {semiSync: {enabled: true, timeoutMillis: 1000}}}`)).To(ConsistOf(timeout))
	g.Expect(u.warningsFor(`{instances: 3, minSyncReplicas: 1, mysql: {semiSync: {enabled: true, timeoutMillis: 4294967295}}}`)).To(BeEmpty())
	g.Expect(u.warningsFor(`{mysql: {semiSync: {enabled: false, timeoutMillis: 1000}}}`)).NotTo(ContainElement(timeout))
}

func aStoreAloneGetsNoWarning(t *testing.T, s *apitest.Server) {
	u, g := newUser(t, s), NewWithT(t)
	const store = `backup: {volumeStore: {claimName: nfs}}`
	g.Expect(u.warningsFor("{" + store + "}")).To(BeEmpty())
	g.Expect(u.Create(t.Context(), u.cluster("{mysql: {parameters: {binlog_expire_logs_seconds: '3600'}}, "+store+"}"))).
		To(MatchError(ContainSubstring("continuousArchiving: {enabled: false}")))
}

func earlierVolumesGetAWarning(t *testing.T, s *apitest.Server) {
	u, g := newUser(t, s), NewWithT(t)
	manifest, earlier := u.cluster(`{}`), &api.Cluster{}
	must(t, u.Create(t.Context(), manifest))
	must(t, u.Get(t.Context(), client.ObjectKeyFromObject(manifest), earlier))
	retained, owned := objects.PVCs(earlier, "shop-1")[0], objects.PVCs(earlier, "shop-2")[0]
	owned.OwnerReferences = []metav1.OwnerReference{objects.Owner(earlier)}
	for _, claim := range []*corev1.PersistentVolumeClaim{retained, owned} {
		must(t, u.Create(t.Context(), claim))
	}
	must(t, u.patch(manifest, `{spec: {description: unrelated}}`))
	g.Expect(u.Create(t.Context(), u.cluster(`{}`))).To(MatchError(apierrors.IsAlreadyExists, "IsAlreadyExists"))
	g.Expect(u.warned()).To(BeEmpty())

	must(t, u.Delete(t.Context(), earlier))
	g.Expect(u.warningsFor(`{}`)).To(ConsistOf(And(HavePrefix("metadata.name: "), ContainSubstring("(shop-1)"))))
	g.Expect(u.warningsFor(`{volumeRetention: delete}`)).To(ConsistOf(HavePrefix("spec.volumeRetention: ")))
	g.Expect(newUser(t, s).warningsFor(`{}`)).To(BeEmpty(), "in another namespace")
	must(t, u.Delete(t.Context(), retained))
	g.Expect(u.warningsFor(`{}`)).To(BeEmpty())
}
