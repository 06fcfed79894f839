package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/internal/requests"
)

// sync applies a spec as Flux does, and returns the stored Cluster.
func (u *user) sync(spec string) *api.Cluster {
	u.t.Helper()
	manifest, c := u.cluster(spec), &api.Cluster{}
	must(u.t, u.Apply(u.t.Context(), client.ApplyConfigurationFromUnstructured(manifest), client.FieldOwner("kustomize-controller"), client.ForceOwnership))
	must(u.t, u.Get(u.t.Context(), client.ObjectKeyFromObject(manifest), c))
	return c
}

func anUndoneResizeIsRecognized(t *testing.T, s *apitest.Server) {
	u, g := newUser(t, s), NewWithT(t)
	const old = `{storage: {size: 10Gi}}`
	must(t, u.patch(u.sync(old), `{spec: {storage: {size: 30Gi}}}`, client.FieldOwner("kubectl-patch")))
	g.Expect(requests.DataVolume.Undone(u.sync(old))).To(BeEquivalentTo(30 << 30))

	replacement := u.cluster(old)
	replacement.SetResourceVersion(u.sync(old).ResourceVersion)
	must(t, u.Update(t.Context(), replacement))
	g.Expect(requests.DataVolume.Undone(u.sync(old))).To(BeEquivalentTo(30<<30), "after kubectl replace")

	u.sync(`{storage: {size: 30Gi}}`)
	g.Expect(requests.DataVolume.Undone(u.sync(old))).To(BeZero(), "the manifest itself has lowered the size")

	const template = `pvcTemplate: {resources: {requests: {storage: 5Gi}}}`
	u.sync(`{storage: {size: 20Gi, ` + template + `}}`)
	g.Expect(u.sync(`{storage: {`+template+`}}`).Spec.Storage.Size.String()).To(Equal("20Gi"), "the size is omitted")
}

func aPartialBlockKeepsTheProfile(t *testing.T, s *apitest.Server) {
	u, g := newUser(t, s), NewWithT(t)
	sync := func(blocks string) *api.Cluster {
		return u.sync(`{profile: production, instances: 3, backup: {volumeStore: {claimName: b}, ` + blocks + `}}`).WithImplied()
	}
	const partial = `continuousArchiving: {targetRPOSeconds: 5}, verification: {sql: [SELECT 1]}`
	for _, step := range []struct {
		blocks             string
		archives, verifies bool
	}{
		{partial, true, true}, {``, true, true}, {partial, true, true},
		{`continuousArchiving: {enabled: false}, verification: {schedule: ""}`, false, false},
		{partial, true, false}, // a stored verification without a schedule stays so
	} {
		c := sync(step.blocks)
		g.Expect(c.Archiving().Enabled).To(Equal(step.archives), "archiving with "+step.blocks)
		g.Expect(c.Spec.Backup.Verification.Schedule != "").To(Equal(step.verifies), "verification with "+step.blocks)
		g.Expect(sync(step.blocks).Generation).To(Equal(c.Generation), "a second apply of "+step.blocks)
	}
}
