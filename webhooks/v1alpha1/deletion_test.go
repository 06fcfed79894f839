package v1alpha1

import (
	"context"
	"encoding/json"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	. "github.com/onsi/gomega"
	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/requests"
)

// evicted is an API server with a primary's Pod and its Cluster, and the options of that Pod's eviction.
type evicted struct {
	client.Client
	pod     corev1.Pod
	cluster api.Cluster
	options metav1.DeleteOptions
	// movedAt is when the Pod loses the primary label; zero for never.
	movedAt time.Time
	err     error
	patched bool
}

func newEvicted() *evicted {
	e := &evicted{options: metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions("uid")}}
	e.pod.ObjectMeta = metav1.ObjectMeta{Name: "c1-1", UID: "uid", Labels: map[string]string{api.LabelRole: api.RolePrimary}}
	e.pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	e.cluster.Status = api.ClusterStatus{CurrentPrimary: "c1-1", InstanceNames: []string{"c1-1", "c1-2"}}
	return e
}

func (e *evicted) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	switch o := o.(type) {
	case *api.Cluster:
		e.cluster.DeepCopyInto(o)
	case *corev1.Pod:
		e.pod.DeepCopyInto(o)
		if !e.movedAt.IsZero() && !time.Now().Before(e.movedAt) {
			o.Labels[api.LabelRole] = api.RoleReplica
		}
	}
	return e.err
}

func (e *evicted) Patch(_ context.Context, o client.Object, _ client.Patch, _ ...client.PatchOption) error {
	e.patched = requests.DeletionRequested(o.GetAnnotations(), time.Now())
	return nil
}

// switchover starts one that moves the label after a time.
func (e *evicted) switchover(takes time.Duration) {
	e.cluster.Status.PrimaryTransition, e.movedAt = &api.PrimaryTransition{}, time.Now().Add(takes)
}

func TestEvictionIsAllowedOnceThePrimaryHasMovedOrWillNot(t *testing.T) {
	for name, tc := range map[string]struct {
		given     func(*evicted)
		delay     time.Duration
		requested bool
	}{
		"a quick switchover":        {func(e *evicted) { e.switchover(time.Second) }, time.Second, true},
		"a slow switchover":         {func(e *evicted) { e.switchover(5 * time.Second) }, 5 * time.Second, true},
		"a switchover that hangs":   {func(e *evicted) { e.switchover(time.Hour) }, maxDeletionDelay, true},
		"a target that lags":        {func(e *evicted) { e.cluster.Status.CatchUp = &api.CatchUpStatus{} }, maxDeletionDelay, true},
		"no switchover begins":      {func(*evicted) {}, switchoverStartTimeout, true},
		"kubectl drain":             {func(e *evicted) { e.options.Preconditions = nil; e.switchover(time.Second) }, time.Second, false},
		"a second eviction":         {func(e *evicted) { e.pod.Annotations = map[string]string{requests.DeletionAnnotation: ""} }, switchoverStartTimeout, false},
		"another Pod's UID":         {func(e *evicted) { e.options.Preconditions.UID = new(types.UID("other")) }, 0, false},
		"a resource version":        {func(e *evicted) { e.options.Preconditions.ResourceVersion = new("1") }, 0, false},
		"a dry run":                 {func(e *evicted) { e.options.DryRun = []string{metav1.DryRunAll} }, 0, false},
		"no grace period":           {func(e *evicted) { e.options.GracePeriodSeconds = new(int64(0)) }, 0, false},
		"a replica or a foreigner":  {func(e *evicted) { e.pod.Labels = nil }, 0, false},
		"a Pod that is not Ready":   {func(e *evicted) { e.pod.Status.Conditions = nil }, 0, false},
		"a single instance":         {func(e *evicted) { e.cluster.Status.InstanceNames = []string{"c1-1"} }, 0, false},
		"switchovers are disabled":  {func(e *evicted) { e.cluster.Spec.EnableSwitchoverOnDrain = new(false) }, 0, false},
		"the Cluster is deleted":    {func(e *evicted) { e.cluster.DeletionTimestamp = new(metav1.Now()) }, 0, false},
		"the API server is failing": {func(e *evicted) { e.err = errors.New("unavailable") }, 0, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				g, e := NewWithT(t), newEvicted()
				tc.given(e)
				raw, err := json.Marshal(policyv1.Eviction{DeleteOptions: &e.options})
				g.Expect(err).NotTo(HaveOccurred())
				request := admission.Request{AdmissionRequest: admissionv1.AdmissionRequest{Operation: admissionv1.Create, Name: e.pod.Name}}
				request.Object.Raw = raw
				began := time.Now()
				g.Expect(deletionDelayer{e, e}.Handle(t.Context(), request).Allowed).To(BeTrue())
				g.Expect(time.Since(began)).To(Equal(tc.delay))
				g.Expect(e.patched).To(Equal(tc.requested), "whether a switchover was requested")
			})
		})
	}
}
