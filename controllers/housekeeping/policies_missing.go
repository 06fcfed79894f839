package housekeeping

import (
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// LabelPolicy is on a policy and on its binding. Its value identifies the policy.
const LabelPolicy = "mysql.cnmsql.co/policy"

// RequiredPolicies returns the LabelPolicy values of the policies that an installation needs.
func RequiredPolicies() []string {
	return []string{"instance-lease", "instance-pods", "instance-status"}
}

// missing returns the LabelPolicy values of the policies that are not enforced in all of the namespaces. No namespaces means
// the whole Kubernetes cluster.
func missing(policies []admissionv1.ValidatingAdmissionPolicy, bindings []admissionv1.ValidatingAdmissionPolicyBinding, namespaces []string) []string {
	return slices.DeleteFunc(RequiredPolicies(), func(name string) bool {
		var bound []admissionv1.ValidatingAdmissionPolicyBinding
		for i := range policies {
			p := &policies[i]
			if p.Labels[LabelPolicy] != name || p.Spec.FailurePolicy != nil && *p.Spec.FailurePolicy != admissionv1.Fail {
				continue
			}
			for j := range bindings {
				if b := &bindings[j]; b.Spec.PolicyName == p.Name && slices.Contains(b.Spec.ValidationActions, admissionv1.Deny) {
					bound = append(bound, *b)
				}
			}
		}
		return covered(bound, namespaces)
	})
}

// covered reports whether each namespace has a binding.
func covered(bound []admissionv1.ValidatingAdmissionPolicyBinding, namespaces []string) bool {
	if len(namespaces) == 0 {
		return slices.ContainsFunc(bound, func(b admissionv1.ValidatingAdmissionPolicyBinding) bool { return in(b, nil) })
	}
	return !slices.ContainsFunc(namespaces, func(n string) bool {
		return !slices.ContainsFunc(bound, func(b admissionv1.ValidatingAdmissionPolicyBinding) bool {
			return in(b, labels.Set{corev1.LabelMetadataName: n})
		})
	})
}

// in reports whether a binding applies to a namespace with these labels; nil means to all namespaces. Only a
// namespace's name is known, which is what the shipped bindings select by.
func in(b admissionv1.ValidatingAdmissionPolicyBinding, namespace labels.Set) bool {
	m := b.Spec.MatchResources
	if m == nil || m.NamespaceSelector == nil {
		return true
	}
	selector, err := metav1.LabelSelectorAsSelector(m.NamespaceSelector)
	if err != nil {
		return false
	}
	return selector.Empty() || namespace != nil && selector.Matches(namespace)
}
