package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
)

// applyParameters makes a server-side apply that does not force conflicts, and returns the stored Cluster.
func (u *user) applyParameters(parameters string) (*api.Cluster, error) {
	manifest, c := u.cluster("{mysql: {parameters: {"+parameters+"}}}"), &api.Cluster{}
	if err := u.Apply(u.t.Context(), client.ApplyConfigurationFromUnstructured(manifest), client.FieldOwner("gitops")); err != nil {
		return nil, err
	}
	return c, u.Get(u.t.Context(), client.ObjectKeyFromObject(manifest), c)
}

func serverSideApplyTakesUnquotedValues(t *testing.T, s *apitest.Server) {
	u, g := newUser(t, s), NewWithT(t)
	const unquoted = "max_connections: 500, long_query_time: 0.5, slow_query_log: ON"
	first, err := u.applyParameters(unquoted)
	must(t, err)
	g.Expect(first.Spec.MySQL.Parameters).To(Equal(map[string]string{"max_connections": "500", "long_query_time": "0.5", "slow_query_log": "ON"}))
	// The times in managedFields are in seconds, so a needless write could show only after one.
	g.Consistently(func() (*api.Cluster, error) { return u.applyParameters(unquoted) }, "1500ms", "300ms").
		Should(HaveField("ResourceVersion", first.ResourceVersion))

	u.establish(first)
	must(t, u.patch(first, `{spec: {mysql: {parameters: {wait_timeout: 60}}}}`))
	g.Expect(u.applyParameters(unquoted)).To(HaveField("Generation", first.Generation))
	g.Expect(u.applyParameters("max_connections: 600")).To(
		HaveField("Spec.MySQL.Parameters", Equal(map[string]string{"max_connections": "600", "wait_timeout": "60"})))
}

// Released instance managers cannot decode a Cluster with a parameter that is not a string.
func theSchemaAloneStoresOnlyStrings(t *testing.T, s *apitest.Server) {
	u, g := newUser(t, s), NewWithT(t)
	invalid := MatchError(apierrors.IsInvalid, "IsInvalid")
	c, err := u.applyParameters(`max_connections: "500"`)
	must(t, err)
	for _, value := range []string{"500", "0.5", "true", "[1]", "{}"} {
		spec := "{mysql: {parameters: {max_connections: " + value + "}}}"
		g.Expect(u.Create(t.Context(), u.cluster(spec))).To(invalid, value)
		g.Expect(u.patch(c, "{spec: "+spec+"}")).To(invalid, value)
		_, err := u.applyParameters("max_connections: " + value)
		g.Expect(err).To(invalid, value)
	}
}
