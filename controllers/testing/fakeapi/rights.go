package fakeapi

import (
	"slices"
	"strings"
	"sync"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"cnmsql.co/operator/controllers/testing/manifests"
)

// operatorPrefix begins the field manager of every reconciler. Any other write comes from a test.
const operatorPrefix = "cnmsql-"

// authorize fails the test if the shipped ClusterRole forbids a reconciler's write. by is the write's field manager.
func (s *Server) authorize(verb, sub, by string, o any) {
	s.t.Helper()
	if !strings.HasPrefix(by, operatorPrefix) {
		return
	}
	role, err := readRole()
	if err != nil {
		s.t.Fatal(err)
	}
	kind := s.kindOf(o)
	resource, _ := meta.UnsafeGuessKindToResource(kind)
	name := resource.Resource
	if sub != "" {
		name += "/" + sub
	}
	if verb == "apply" {
		verb = "patch"
	}
	if !slices.ContainsFunc(role.Rules, func(r rbacv1.PolicyRule) bool {
		return slices.Contains(r.APIGroups, kind.Group) && slices.Contains(r.Resources, name) && slices.Contains(r.Verbs, verb)
	}) {
		s.t.Errorf("the Role in config/rbac does not let the operator %s %s of the group %q", verb, name, kind.Group)
	}
}

func (s *Server) kindOf(o any) schema.GroupVersionKind {
	s.t.Helper()
	switch o := o.(type) {
	case client.Object:
		if kind, err := apiutil.GVKForObject(o, s.Client.Scheme()); err == nil {
			return kind
		}
	case interface {
		GroupVersionKind() schema.GroupVersionKind
	}:
		return o.GroupVersionKind()
	}
	s.t.Fatalf("%T has no kind", o)
	return schema.GroupVersionKind{}
}

var readRole = sync.OnceValues(manifests.Role)
