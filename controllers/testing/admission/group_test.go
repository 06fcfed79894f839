package admission

import (
	"testing"

	. "github.com/onsi/gomega"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/testing/apitest"
)

func groupsScaleToNine(t *testing.T, s *apitest.Server) {
	g, u := NewWithT(t), newUser(t, s)
	created := u.cluster(`{instances: 3, replication: {mode: groupReplication}}`)
	must(t, u.Create(t.Context(), created))
	g.Expect(u.warned()).To(BeEmpty())
	must(t, u.patch(created, `{spec: {instances: 4}}`))
	g.Expect(u.warned()).To(ConsistOf(HavePrefix("spec.instances: a group of 4")))

	c := &api.Cluster{}
	must(t, u.Get(t.Context(), client.ObjectKeyFromObject(created), c))
	scale := func(n int32) error {
		body := &autoscalingv1.Scale{Spec: autoscalingv1.ScaleSpec{Replicas: n}}
		return u.SubResource("scale").Update(t.Context(), c, client.WithSubResourceBody(body))
	}
	g.Expect(scale(9)).To(Succeed())
	g.Expect(scale(10)).To(MatchError(And(ContainSubstring("spec.instances"), ContainSubstring("use 9 or fewer"))))
}
