package housekeeping

import (
	"context"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestOnlyATerminatingNamespaceIsAnnotatedAfterTheLastPod(t *testing.T) {
	terminating := &apierrors.StatusError{ErrStatus: metav1.Status{
		Details: &metav1.StatusDetails{Causes: []metav1.StatusCause{{Type: corev1.NamespaceTerminatingCause}}},
	}}
	for _, tc := range []struct {
		create      error
		podOf       string
		annotations int
	}{{nil, "other", 0}, {terminating, "c1", 0}, {terminating, "other", 1}} {
		g, ns := NewWithT(t), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop"}}
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "pod", Labels: map[string]string{api.LabelCluster: tc.podOf}}}
		k := interceptor.NewClient(fake.NewFakeClient(ns, pod), interceptor.Funcs{
			Create: func(context.Context, client.WithWatch, client.Object, ...client.CreateOption) error { return tc.create },
		})
		g.Expect(teardownReconciler{k}.Reconcile(t.Context(), ctrl.Request{NamespacedName: client.ObjectKey{Namespace: "shop", Name: "c1"}})).To(BeZero())
		g.Expect(k.Get(t.Context(), client.ObjectKeyFromObject(ns), ns)).To(Succeed())
		g.Expect(ns.Annotations).To(HaveLen(tc.annotations), "%+v", tc)
	}
}
