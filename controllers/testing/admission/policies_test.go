package admission

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"cnmsql.co/operator/config/admission/admissiontest"
	"cnmsql.co/operator/controllers/testing/apitest"
)

// forgery is a Cluster without instances in a namespace where every user is an administrator, so that only the
// admission policies can reject a write.
type forgery struct {
	*apitest.Server
	clients map[string]client.Client
}

// The real API server enforces what instances may write. No controller runs.
func policiesLimitInstances(t *testing.T, s *apitest.Server) {
	f := forge(t, s)
	for _, w := range slices.Concat(admissiontest.Taken(), admissiontest.Refused()) {
		t.Run(w.Name, func(t *testing.T) { f.check(t, w) })
	}
	t.Run("a promotion is stored", f.promotes)
}

func forge(t *testing.T, e *apitest.Server) *forgery {
	t.Helper()
	e.Create(t, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: admissiontest.Namespace}})
	must(t, e.Client.Create(t.Context(), &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: admissiontest.Namespace, Name: "everybody"},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: "system:authenticated"}},
	}))
	f := &forgery{Server: e, clients: map[string]client.Client{}}
	cluster := &unstructured.Unstructured{Object: admissiontest.Write{To: admissiontest.Cluster}.Stored()}
	must(t, e.Client.Create(t.Context(), cluster))
	f.promoteOften(t, admissiontest.Cluster)
	must(t, e.Client.Create(t.Context(), &unstructured.Unstructured{Object: admissiontest.Write{To: admissiontest.Group}.Stored()}))
	f.promoteOften(t, admissiontest.Group)
	for _, to := range []admissiontest.Target{admissiontest.PrimaryLease, admissiontest.ReplicaPod} {
		o := &unstructured.Unstructured{Object: admissiontest.Write{To: to}.Stored()}
		o.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: cluster.GetAPIVersion(), Kind: cluster.GetKind(), Name: cluster.GetName(), UID: cluster.GetUID()}})
		e.Create(t, o)
	}
	f.inForce(t)
	return f
}

// promoteOften raises the Cluster's generation one promotion at a time, because the CRD forbids jumps.
func (f *forgery) promoteOften(t *testing.T, cluster admissiontest.Target) {
	t.Helper()
	status := admissiontest.Write{To: cluster}.Stored()["status"].(map[string]any)
	o := f.live(t, cluster)
	for generation := range status["currentPrimaryGeneration"].(int64) {
		o.Object["status"] = runtime.DeepCopyJSON(status)
		must(t, unstructured.SetNestedField(o.Object, generation+1, "status", "currentPrimaryGeneration"))
		// The CRD requires a transition for the next promotion.
		must(t, unstructured.SetNestedField(o.Object, status["currentPrimary"], "status", "primaryTransition", "to"))
		must(t, unstructured.SetNestedField(o.Object, generation+2, "status", "primaryTransition", "generation"))
		must(t, f.Client.Status().Update(t.Context(), o))
	}
}

// inForce waits until the API server enforces every policy. It loads them asynchronously.
func (f *forgery) inForce(t *testing.T) {
	t.Helper()
	for _, to := range []admissiontest.Target{admissiontest.Cluster, admissiontest.PrimaryLease, admissiontest.ReplicaPod} {
		w := admissiontest.Write{By: admissiontest.Instance("c1-2"), To: to, Verb: admissiontest.Delete}
		NewWithT(t).Eventually(func() error {
			_, err := f.send(t.Context(), t, w, f.live(t, to))
			return err
		}, time.Minute, "50ms").Should(MatchError(ContainSubstring("ValidatingAdmissionPolicy 'instance-")))
	}
}

// check stores the write's initial state, sends the write as a dry run, and checks the response.
func (f *forgery) check(t *testing.T, w admissiontest.Write) {
	stored := f.store(t, w)
	got, err := f.send(t.Context(), t, w, stored)
	words := w.Refused
	if w.Rule != "" {
		words = w.Rule
	}
	switch {
	case words == "" && err != nil:
		t.Errorf("refused: %v", err)
	case words == "" || w.Dropped && err == nil && f.unchangedBesides(stored, got):
	case err == nil || !strings.Contains(err.Error(), words):
		t.Errorf("%v, want %q", err, words)
	default:
		t.Log(err)
	}
}

// unchangedBesides reports whether a write has changed only what it may change.
func (*forgery) unchangedBesides(stored, got *unstructured.Unstructured) bool {
	if _, is := got.Object["status"]; !is {
		// In a Lease, only renewTime may change.
		a, b := stored.DeepCopy(), got.DeepCopy()
		for _, o := range []*unstructured.Unstructured{a, b} {
			unstructured.RemoveNestedField(o.Object, "spec", "renewTime")
		}
		stored, got = a, b
	}
	return equality.Semantic.DeepEqual(stored.Object["spec"], got.Object["spec"]) && equality.Semantic.DeepEqual(stored.GetLabels(), got.GetLabels()) &&
		equality.Semantic.DeepEqual(stored.GetAnnotations(), got.GetAnnotations()) && equality.Semantic.DeepEqual(stored.GetFinalizers(), got.GetFinalizers()) &&
		equality.Semantic.DeepEqual(stored.GetOwnerReferences(), got.GetOwnerReferences())
}

// store puts the object into the write's initial state.
func (f *forgery) store(t *testing.T, w admissiontest.Write) *unstructured.Unstructured {
	t.Helper()
	want := &unstructured.Unstructured{Object: w.Stored()}
	live := f.live(t, w.To)
	live.SetLabels(want.GetLabels())
	live.SetAnnotations(want.GetAnnotations())
	if w.To == admissiontest.PrimaryLease {
		live.Object["spec"] = want.Object["spec"]
	}
	must(t, f.Client.Update(t.Context(), live))
	if w.To.Resource == admissiontest.Cluster.Resource {
		live.Object["status"] = want.Object["status"]
		must(t, f.Client.Status().Update(t.Context(), live))
	}
	return live
}

func (f *forgery) live(t *testing.T, to admissiontest.Target) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{Object: admissiontest.Write{To: to}.Stored()}
	must(t, f.Client.Get(t.Context(), client.ObjectKeyFromObject(o), o))
	return o
}

// send sends the write as a dry run, under the identity that it names.
func (f *forgery) send(ctx context.Context, t *testing.T, w admissiontest.Write, stored *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	t.Helper()
	o := (&unstructured.Unstructured{Object: w.Sent(stored.Object)}).DeepCopy()
	c := f.as(t, w.By)
	switch {
	case w.Verb == admissiontest.Delete:
		return o, c.Delete(ctx, o, client.DryRunAll)
	case w.To.Subresource != "":
		return o, c.SubResource(w.To.Subresource).Update(ctx, o, client.DryRunAll)
	}
	return o, c.Update(ctx, o, client.DryRunAll)
}

func (f *forgery) as(t *testing.T, by admissiontest.Identity) client.Client {
	t.Helper()
	key := by.User + "/" + by.PodUID
	if f.clients[key] == nil {
		config := rest.CopyConfig(f.Config)
		config.Impersonate.UserName = by.User
		if by.PodUID != "" {
			config.Impersonate.Extra = map[string][]string{"authentication.kubernetes.io/pod-uid": {by.PodUID}}
		}
		c, err := client.New(config, client.Options{Scheme: f.Scheme})
		must(t, err)
		f.clients[key] = c
	}
	return f.clients[key]
}

// promotes writes a promotion without a dry run.
func (f *forgery) promotes(t *testing.T) {
	w := admissiontest.Taken()[0]
	o := &unstructured.Unstructured{Object: w.Sent(f.store(t, w).Object)}
	must(t, f.as(t, w.By).Status().Update(t.Context(), o))
	if primary, _, _ := unstructured.NestedString(f.live(t, w.To).Object, "status", "currentPrimary"); primary != "c1-2" {
		t.Errorf("the primary is %q", primary)
	}
}
