package scope

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// limited allows reading Clusters in some namespaces; "" means all.
type limited struct {
	client.Reader
	may     []string
	nodes   bool
	failing error
}

func (l limited) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	if l.failing != nil {
		return l.failing
	}
	o := client.ListOptions{}
	o.ApplyOptions(options)
	_, nodes := list.(*corev1.NodeList)
	if nodes && l.nodes || !nodes && slices.Contains(l.may, o.Namespace) {
		return nil
	}
	return apierrors.NewForbidden(schema.GroupResource{Resource: "things"}, "", errors.New("no right"))
}

func TestMissingPermissionNamesNamespaceAndRemedy(t *testing.T) {
	noCRD := &meta.NoKindMatchError{GroupKind: api.GroupVersion.WithKind("Cluster").GroupKind()}
	for _, tc := range []struct {
		name       string
		server     limited
		namespaces []string
		want       []string
	}{
		{name: "all namespaces, all readable", server: limited{may: []string{""}}},
		{name: "two namespaces, both readable", server: limited{may: []string{"shop", "till"}}, namespaces: []string{"shop", "till"}},
		{name: "all namespaces, one readable", server: limited{may: []string{"shop"}}, want: []string{"all namespaces", "WATCH_NAMESPACE"}},
		{name: "two namespaces, neither readable", server: limited{}, namespaces: []string{"till", "bank"}, want: []string{"namespace till", "namespace bank", "RoleBinding"}},
		{name: "no CRD", server: limited{failing: noCRD}, want: []string{"config/crd"}},
		{name: "something else", server: limited{failing: errors.New("no route")}, namespaces: []string{"shop"}, want: []string{"no route"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			r, err := RightsIn(t.Context(), tc.server, tc.namespaces...)
			if (err != nil) != (tc.want != nil) {
				t.Fatal(err)
			}
			for _, want := range tc.want {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("%q does not contain %q", err, want)
				}
			}
			if err == nil && (!slices.Equal(r.Namespaces, tc.namespaces) || r.Refused != nil || r.Why != nil) {
				t.Errorf("%+v", r)
			}
		})
	}
}

// A deleted namespace must not stop the operator in the others, and is watched again once it exists.
func TestUnreadableNamespaceIsSkippedUntilReadable(t *testing.T) {
	server := limited{may: []string{"shop"}}
	r, err := RightsIn(t.Context(), server, "shop", "till", "bank")
	if err != nil || !slices.Equal(r.Namespaces, []string{"shop"}) || !slices.Equal(r.Refused, []string{"till", "bank"}) {
		t.Fatalf("%+v, %v", r, err)
	}
	for _, want := range []string{"namespace till", "namespace bank"} {
		if !strings.Contains(r.Why.Error(), want) {
			t.Errorf("%q does not contain %q", r.Why, want)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if err := (AwaitNamespaces{Live: server, Refused: r.Refused}).Start(ctx); err != nil {
			t.Error(err)
		}
		server.may = append(server.may, "bank")
		if err := (AwaitNamespaces{Live: server, Refused: r.Refused}).Start(t.Context()); err == nil || !strings.Contains(err.Error(), "namespace bank") {
			t.Error(err)
		}
	})
}

func TestNodesAreNotWatchedWithoutPermission(t *testing.T) {
	for _, may := range []bool{true, false} {
		if r, err := RightsIn(t.Context(), limited{may: []string{""}, nodes: may}); r.Nodes != may || err != nil {
			t.Errorf("may %t: %+v, %v", may, r, err)
		}
	}
	if _, err := RightsIn(t.Context(), limited{failing: errors.New("no route")}); err == nil {
		t.Error("an unreachable API server is mistaken for a missing permission")
	}
}
