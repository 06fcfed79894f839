package scope

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// server answers every create in namespace "old" with err, and counts the requests.
type server struct {
	client.Client
	err     error
	creates int
}

func (s *server) Create(_ context.Context, o client.Object, _ ...client.CreateOption) error {
	s.creates++
	if o.GetNamespace() == "old" {
		return s.err
	}
	return nil
}

func terminating() error {
	err := apierrors.NewForbidden(corev1.Resource("pods"), "c1-1", errors.New("terminating"))
	err.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: corev1.NamespaceTerminatingCause}}
	return err
}

func TestOnlyADeletedNamespaceCountsAsRefused(t *testing.T) {
	g := NewWithT(t)
	g.Expect(NamespaceRefused(fmt.Errorf("creating: %w", terminating()))).To(BeTrue())
	g.Expect(NamespaceRefused(apierrors.NewNotFound(corev1.Resource("namespaces"), "old"))).To(BeTrue())
	g.Expect(NamespaceRefused(apierrors.NewNotFound(corev1.Resource("pods"), "c1-1"))).To(BeFalse())
	g.Expect(NamespaceRefused(apierrors.NewForbidden(corev1.Resource("pods"), "c1-1", errors.New("exceeded quota")))).To(BeFalse())
	g.Expect(NamespaceRefused(nil)).To(BeFalse())
}

func TestCreatesStopAfterARefusalAndResumeInANewNamespaceOfThatName(t *testing.T) {
	g, now, s := NewWithT(t), time.Unix(0, 0), &server{err: terminating()}
	c := &guardedClient{Client: s, now: func() time.Time { return now }, refusals: map[string]refusal{}}
	g.Expect(NamespaceTerminating(t.Context(), c, "old")).To(BeTrue())
	g.Expect(NamespaceTerminating(t.Context(), c, "old")).To(BeTrue())
	g.Expect(s.creates).To(Equal(1))
	g.Expect(NamespaceTerminating(t.Context(), c, "other")).To(BeFalse())

	s.err, now = nil, now.Add(recheck)
	g.Expect(NamespaceTerminating(t.Context(), c, "old")).To(BeFalse())
	g.Expect(c.refusals).To(BeEmpty())
}

func TestErrorsAreDroppedOnlyInATerminatingNamespace(t *testing.T) {
	g, failure := NewWithT(t), errors.New("connection refused")
	r := QuietNamespaces(&server{err: terminating()}, reconcile.Func(func(context.Context, reconcile.Request) (reconcile.Result, error) {
		return reconcile.Result{}, failure
	}))
	in := func(namespace string) reconcile.Request {
		return reconcile.Request{NamespacedName: client.ObjectKey{Namespace: namespace, Name: "c1"}}
	}
	g.Expect(r.Reconcile(t.Context(), in("old"))).To(Equal(reconcile.Result{RequeueAfter: recheck}))
	_, err := r.Reconcile(t.Context(), in("other"))
	g.Expect(err).To(MatchError(failure))
}
