package tests

import (
	"slices"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

func TestTheOperatorHasAPriorityAndPreemptsNoServer(t *testing.T) {
	inEach(t, func(t *testing.T, o overlay) {
		class := of[*schedulingv1.PriorityClass](t, o)[0]
		used := named[*appsv1.Deployment](t, o, "operator").Spec.Template.Spec.PriorityClassName
		if used != class.Name || class.Namespace != "" || class.Value <= 0 || *class.PreemptionPolicy != corev1.PreemptNever {
			t.Errorf("the operator has the class %q, and the installed one is %+v", used, class)
		}
	})
}

func TestWebhooksOptOutOfTheAdmissionsEnforcerOfAKS(t *testing.T) {
	inEach(t, func(t *testing.T, o overlay) {
		for _, w := range webhooksOf(t, o) {
			if w.annotations["admissions.enforcer/disabled"] != "true" {
				t.Errorf("%s has only the annotations %v", w.configuration, w.annotations)
			}
		}
	})
}

// GKE reports such a webhook as unsafe. Our own kinds are validated everywhere: the system sends no requests for them.
func TestNoWebhookInterceptsSystemPods(t *testing.T) {
	inEach(t, func(t *testing.T, o overlay) {
		for _, w := range webhooksOf(t, o) {
			if !slices.Contains(w.rules[0].APIGroups, corev1.GroupName) {
				continue
			}
			if scope := w.rules[0].Scope; scope == nil || *scope != admissionv1.NamespacedScope {
				t.Errorf("%s lacks the scope Namespaced", w.name)
			}
			selector, err := metav1.LabelSelectorAsSelector(w.namespaces)
			for name, want := range map[string]bool{"shop": true, "kube-system": false, "kube-node-lease": false} {
				if err != nil || selector.Matches(labels.Set{corev1.LabelMetadataName: name}) != want {
					t.Errorf("%s selects %v (%v); want %t for %s", w.name, selector, err, want, name)
				}
			}
		}
	})
}
