package suite

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// Whether a force-deleted Pod's token still works depends on the API server's cache, so a policy refuses the manager's
// release instead. An expired lease passes directly to the next holder: only the operator can leave it empty here.
func TestTheOperatorReleasesTheLeaseOfAForceDeletedPrimary(t *testing.T) {
	extended(featureFailover).require(t)
	e, key := shared(t)
	g, c := NewWithT(t), status(t, e, key)
	onlyTheOperatorReleases(t, e, c)
	leases, err := e.Client.Watch(t.Context(), &coordinationv1.LeaseList{}, client.InNamespace(key.Namespace), client.MatchingFields{"metadata.name": c.LeaseName()})
	must(t, err)
	defer leases.Stop()
	released := func(event watch.Event) bool {
		l, ok := event.Object.(*coordinationv1.Lease)
		return ok && l.Spec.HolderIdentity == nil
	}
	whileWriting(t, e, key, func() {
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pod", c.Status.CurrentPrimary, "--grace-period=0", "--force")
		must(t, err)
		g.Eventually(leases.ResultChan(), "1m", "10ms").Should(Receive(Satisfy(released)), "the lease is released")
	})
}

// onlyTheOperatorReleases refuses any other release of a Cluster's lease until the test ends.
func onlyTheOperatorReleases(t *testing.T, e *framework.Environment, c *api.Cluster) {
	t.Helper()
	const message = "only the operator may release this lease"
	meta := metav1.ObjectMeta{Name: "e2e-refuse-release"}
	rule := admissionv1.RuleWithOperations{
		Operations: []admissionv1.OperationType{admissionv1.Update},
		Rule:       admissionv1.Rule{APIGroups: []string{coordinationv1.GroupName}, APIVersions: []string{"v1"}, Resources: []string{"leases"}},
	}
	policy := &admissionv1.ValidatingAdmissionPolicy{ObjectMeta: meta, Spec: admissionv1.ValidatingAdmissionPolicySpec{
		MatchConstraints: &admissionv1.MatchResources{
			ResourceRules: []admissionv1.NamedRuleWithOperations{{ResourceNames: []string{c.LeaseName()}, RuleWithOperations: rule}},
		},
		Validations: []admissionv1.Validation{{
			Expression: "has(object.spec.holderIdentity) || request.userInfo.username.startsWith('system:serviceaccount:" + framework.OperatorNamespace + ":')",
			Message:    message,
		}},
	}}
	binding := &admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: meta, Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
		PolicyName: meta.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
	}}
	for _, o := range []client.Object{policy, binding} {
		must(t, e.Client.Create(t.Context(), o))
		t.Cleanup(func() { must(t, e.Client.Delete(context.Background(), o)) })
	}
	NewWithT(t).Eventually(func() error {
		l := &coordinationv1.Lease{}
		must(t, e.Client.Get(t.Context(), client.ObjectKey{Namespace: c.Namespace, Name: c.LeaseName()}, l))
		l.Spec.HolderIdentity = nil
		return e.Client.Update(t.Context(), l, client.DryRunAll)
	}, "1m", "200ms").Should(MatchError(ContainSubstring(message)), "the policy is in effect")
}
