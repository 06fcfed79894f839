package helm

import (
	"strings"
	"testing"

	"helm.sh/helm/v3/pkg/engine"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/dynamic/fake"
)

// cluster is a fake API server that holds ClusterRoles.
type cluster []runtime.Object

func (c cluster) GetClientFor(string, string) (dynamic.NamespaceableResourceInterface, bool, error) {
	roles := schema.GroupVersionResource{Group: "rbac.authorization.k8s.io", Version: "v1", Resource: "clusterroles"}
	kinds := map[schema.GroupVersionResource]string{roles: "ClusterRoleList"}
	return fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), kinds, c...).Resource(roles), false, nil
}

// clusterRole returns an installed ClusterRole. release is the namespace of its Helm release, or empty for kustomize.
func clusterRole(name, release string) *unstructured.Unstructured {
	r := &unstructured.Unstructured{}
	r.SetGroupVersionKind(schema.GroupVersionKind{Group: "rbac.authorization.k8s.io", Version: "v1", Kind: "ClusterRole"})
	r.SetName(name)
	r.SetLabels(map[string]string{"app.kubernetes.io/part-of": "cnmsql"})
	if release != "" {
		r.SetAnnotations(map[string]string{"meta.helm.sh/release-namespace": release})
	}
	return r
}

func TestClusterWideOperatorMustBeTheOnlyOne(t *testing.T) {
	foreign := clusterRole("x-cnmsql-operator", "x")
	foreign.SetLabels(nil)
	for _, tc := range []struct {
		name, values string
		installed    metav1.Object
		want         string
	}{
		{"all, beside an unrelated role", "", foreign, ""},
		{"all, again", "", clusterRole("cnmsql-operator", "here"), ""},
		{"all, beside some", "", clusterRole("till-cnmsql-operator", "till"), "installed in till"},
		{"some, again", "watchNamespaces: [shop]", clusterRole("here-cnmsql-operator", "here"), ""},
		{"some, beside some", "watchNamespaces: [shop]", clusterRole("till-cnmsql-operator", "till"), ""},
		{"some, beside all", "watchNamespaces: [shop]", clusterRole("cnmsql-operator", "cnmsql-system"), "all namespaces is installed"},
		{"some, beside all by kustomize", "watchNamespaces: [shop]", clusterRole("cnmsql-operator", ""), "all namespaces is installed"},
		{"some instead of all", "watchNamespaces: [shop]", clusterRole("cnmsql-operator", "here"), ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c, values, err := chartWith(t, tc.values, "here")
			if err != nil {
				t.Fatal(err)
			}
			there, _ := tc.installed.(runtime.Object)
			_, err = engine.RenderWithClientProvider(c, values, cluster{there})
			if (err != nil) != (tc.want != "") || err != nil && !strings.Contains(err.Error(), tc.want) {
				t.Errorf("%v, want %q", err, tc.want)
			}
		})
	}
}
