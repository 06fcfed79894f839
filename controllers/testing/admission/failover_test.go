package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
	"cnmsql.co/operator/controllers/topology"
)

// A lost operator stays in the webhook's Service for a while, and calls to it hang. The webhook renames an alias, so one
// that remains shows that it was not called.
func failoverCallsNoWebhook(t *testing.T, s *apitest.Server) {
	const alias = "cnmsql.cnmsql.co/reload"
	g, u := NewWithT(t), newUser(t, s)
	c := u.cluster(`{}`)
	must(t, u.Create(t.Context(), c))
	must(t, u.patch(c, `{metadata: {annotations: {`+alias+`: now}}}`, client.FieldOwner(topology.Manager)))
	g.Expect(c.GetAnnotations()).To(HaveKey(alias))
	must(t, u.patch(c, `{metadata: {labels: {team: shop}}}`))
	g.Expect(c.GetAnnotations()).To(And(HaveKey(api.AnnotationReload), Not(HaveKey(alias))))
}
