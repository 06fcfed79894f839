package suite

import (
	"context"
	"fmt"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// Deleting a Cluster promptly deletes everything that was created for it, including the issued Secrets. No finalizer
// can block that.
func deletedClusterLeavesNothing(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	// The garbage collector deletes in any order. In this order, cert-manager would reissue a Secret that was deleted
	// with the Cluster.
	release := collectedLate(t, e, key, "certificate/"+key.Name+"-ca", "issuer/"+key.Name+"-selfsigned")
	must(t, discard(t.Context(), e, key))
	begin := time.Now()
	g := NewWithT(t)
	g.Eventually(func() (int, error) {
		pods, err := e.Pods(t.Context(), key)
		return len(pods), err
	}, readyWithin, "200ms").Should(BeZero())
	t.Logf("the Pod was gone after %.1f s", time.Since(begin).Seconds())
	release()
	kinds := "pods,services,persistentvolumeclaims,secrets,serviceaccounts,roles,rolebindings,leases,certificates,issuers"
	g.Eventually(func() (string, error) {
		return e.Kubectl(t.Context(), "-n", key.Namespace, "get", kinds, "-l", api.LabelCluster+"="+key.Name, "-o", "name")
	}, readyWithin, "500ms").Should(BeEmpty())
	c := &api.Cluster{}
	if err := e.Client.Get(t.Context(), key, c); client.IgnoreNotFound(err) != nil || err == nil {
		t.Errorf("the Cluster: %v", err)
	}
}

// collectedLate gives objects of a Cluster a second owner, which keeps them from the garbage collector until release is
// called.
func collectedLate(t *testing.T, e *framework.Environment, key client.ObjectKey, objects ...string) (release func()) {
	t.Helper()
	owner := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, GenerateName: "owner-"}}
	must(t, e.Client.Create(t.Context(), owner))
	release = func() { must(t, client.IgnoreNotFound(e.Client.Delete(context.Background(), owner))) }
	t.Cleanup(release)
	add := fmt.Sprintf(`[{"op":"add","path":"/metadata/ownerReferences/-","value":{"apiVersion":"v1","kind":"ConfigMap","name":%q,"uid":%q}}]`, owner.Name, owner.UID)
	for _, object := range objects {
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "patch", object, "--type=json", "-p", add)
		must(t, err)
	}
	return release
}

// The leftovers of the first Cluster disappear by themselves, and the user is not asked to delete them.
func recreatedClusterIsNew(t *testing.T) {
	e := environment(t)
	key := create(t, e, newCluster("again", 1))
	ready(t, e, key)
	former := pod(t, e, key, key.Name+"-1").UID
	must(t, discard(t.Context(), e, key))
	must(t, e.Client.Create(t.Context(), newCluster(key.Name, 1)))
	ready(t, e, key)
	if pod(t, e, key, key.Name+"-1").UID == former {
		t.Error("it has the Pod of the former Cluster")
	}
	NewWithT(t).Expect(events(t, e, key)).NotTo(ContainSubstring(api.EventBootstrapRefused))
}
