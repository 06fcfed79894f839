package suite

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	. "github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/e2e/framework"
)

// A Cluster scales down and up under writes. The removed instance's volume stays and its number is not reused. Nothing
// else of it remains.
func itShrinksAndGrowsUnderWrites(t *testing.T, e *framework.Environment, key client.ObjectKey) {
	instances := func() []string { return status(t, e, key).Status.InstanceNames }
	before := instances()
	for _, n := range []int{2, 3} {
		t.Run(fmt.Sprintf("to %d", n), func(t *testing.T) {
			whileWriting(t, e, key, func() {
				_, err := e.Kubectl(t.Context(), "-n", key.Namespace, "scale", "mysql", key.Name, fmt.Sprintf("--replicas=%d", n))
				must(t, err)
				NewWithT(t).Eventually(instances, readyWithin, "200ms").Should(HaveLen(n))
				ready(t, e, key)
			})
			NewWithT(t).Eventually(func() (int, error) {
				pods, err := e.Pods(t.Context(), key)
				return len(pods), err
			}, "40s", "200ms").Should(Equal(n), "a stopping server does not wait for sessions")
		})
	}
	after := instances()
	is := func(list []string) func(string) bool {
		return func(name string) bool { return slices.Contains(list, name) }
	}
	removed, added := slices.DeleteFunc(slices.Clone(before), is(after)), slices.DeleteFunc(slices.Clone(after), is(before))
	if !equal(added, key.Name+"-4") || len(removed) != 1 {
		t.Fatalf("instances %v, before %v", after, before)
	}
	kinds := "services,certificates,secrets,serviceaccounts,roles,rolebindings"
	of := func(instance string) func() (string, error) {
		return func() (string, error) {
			return e.Kubectl(t.Context(), "-n", key.Namespace, "get", kinds, "-l", api.LabelCluster+"="+key.Name+","+api.LabelInstance+"="+instance, "-o", "name")
		}
	}
	g := NewWithT(t)
	g.Eventually(of(removed[0]), readyWithin, "500ms").Should(BeEmpty(), "objects of the removed instance remain")
	// Control: the same query for an existing instance must find something.
	names, err := of(added[0])()
	must(t, err)
	if got := strings.Fields(names); len(got) != 6 {
		t.Errorf("of an instance that exists there are %v, want one of each of %s", got, kinds)
	}
	if got := claims(t, e, key); !equal(got, append(before, added...)...) {
		t.Errorf("volume claims %v, want those of all four instances that ever were", got)
	}
	// Only the user deletes the removed instance's volume.
	number := func(instance string) string { return instance[strings.LastIndex(instance, "-")+1:] }
	if _, err := e.Plugin(t.Context(), key.Namespace, "destroy", key.Name, number(added[0]), "--yes"); err == nil || !strings.Contains(err.Error(), "reinit") {
		t.Errorf("an instance that exists: %v", err)
	}
	plugin(t, e, key, "destroy", key.Name, number(removed[0]), "--yes")
	g.Eventually(func() []string { return claims(t, e, key) }, readyWithin, "200ms").Should(Equal(after))
}

// claims returns the names of a Cluster's PVCs that are not being deleted.
func claims(t *testing.T, e *framework.Environment, key client.ObjectKey) (names []string) {
	t.Helper()
	list := &corev1.PersistentVolumeClaimList{}
	must(t, e.Client.List(t.Context(), list, client.InNamespace(key.Namespace), client.MatchingLabels{api.LabelCluster: key.Name}))
	for _, claim := range list.Items {
		if claim.DeletionTimestamp == nil {
			names = append(names, claim.Name)
		}
	}
	return names
}

func equal(got []string, want ...string) bool { return fmt.Sprint(got) == fmt.Sprint(want) }
