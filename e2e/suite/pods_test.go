package suite

import (
	"slices"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// A server that is killed before its lease is released may return and resume before the lease expires. The demo covers
// a Pod that is deleted gracefully.
func podOfThePrimaryDeletedAtOnceLosesNothing(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	before := status(t, e, key).Status
	whileWriting(t, e, key, func() {
		deleted := pod(t, e, key, before.CurrentPrimary)
		_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pod", deleted.Name, "--grace-period=0", "--force")
		must(t, err)
		NewWithT(t).Eventually(func() bool {
			pods, err := e.Pods(t.Context(), key)
			must(t, err)
			return slices.ContainsFunc(pods, func(p corev1.Pod) bool { return p.Labels[api.LabelRole] == api.RolePrimary && p.UID != deleted.UID })
		}, readyWithin, "200ms").Should(BeTrue(), "another Pod has the primary's label")
	})
}

// Check that the new Pods have the old volumes before the Cluster is healthy. A primary that stops together with its
// replicas may have a write that none of them received, and whileWriting then re-clones it.
func allPodsDeletedAtOnceComeBackWithEverything(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	claims := func() map[string]types.UID {
		all := map[string]types.UID{}
		for _, name := range status(t, e, key).Status.InstanceNames {
			claim := &corev1.PersistentVolumeClaim{}
			must(t, e.Client.Get(t.Context(), named(key, name), claim))
			if claim.DeletionTimestamp == nil {
				all[name] = claim.UID
			}
		}
		return all
	}
	before := claims()
	whileWriting(t, e, key, func() {
		old, err := e.Pods(t.Context(), key)
		must(t, err)
		_, err = e.Kubectl(t.Context(), "-n", key.Namespace, "delete", "pods", "-l", "mysql.cnmsql.co/cluster="+key.Name, "--wait=false")
		must(t, err)
		NewWithT(t).Eventually(func() int {
			pods, err := e.Pods(t.Context(), key)
			must(t, err)
			replaced := 0
			for _, p := range pods {
				for _, o := range old {
					if p.Name == o.Name && p.UID != o.UID {
						replaced++
					}
				}
			}
			return replaced
		}, "3m", "500ms").Should(Equal(3))
		NewWithT(t).Expect(claims()).To(Equal(before), "all volume claims are kept")
	})
}
