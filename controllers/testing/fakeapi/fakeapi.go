// Package fakeapi wraps controller-runtime's fake client for tests of reconcilers that need no API server process.
//
// The fake client stores the objects and implements server-side apply. This package records writes, checks them against
// the operator's ClusterRole, injects failures, and hides objects as a cache with a label selector does.
//
// The fake client has no defaulting or validation, and its apply drops an explicit false in a field with omitempty.
// Test such behavior with package apitest.
package fakeapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields"
	clientgoapply "k8s.io/client-go/applyconfigurations"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Server is the API server and its client.
type Server struct {
	client.Client
	// Writes are the requests that change something, as "verb Kind name", in order.
	Writes []string
	// DryRun is the result of dry-run creates, and Tried counts them.
	DryRun error
	Tried  int
	// Stale is how many further status applies fail with a conflict.
	Stale int
	// Live bypasses this package: it sees hidden objects, and its writes are neither recorded nor checked.
	Live client.Client

	// mu guards Writes and Tried, because a pass can send several requests at once.
	mu sync.Mutex

	t      testing.TB
	hidden []string
	fail   map[string]error
}

// newScheme has only the kinds that reconcilers use, because the fake client iterates over all kinds on each write.
func newScheme(t testing.TB) *runtime.Scheme {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		corev1.AddToScheme, coordinationv1.AddToScheme, policyv1.AddToScheme, rbacv1.AddToScheme, storagev1.AddToScheme, api.AddToScheme, cmv1.AddToScheme,
	} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return scheme
}

// New returns a server that holds the given objects.
func New(t testing.TB, existing ...client.Object) *Server {
	t.Helper()
	s := &Server{t: t, fail: map[string]error{}}
	clusters, err := clusterConverter()
	if err != nil {
		t.Fatal(err)
	}
	inner := fake.NewClientBuilder().WithScheme(newScheme(t)).WithObjects(existing...).
		WithTypeConverters(clusters, clientgoapply.NewTypeConverter(clientgoscheme.Scheme), managedfields.NewDeducedTypeConverter()).
		WithStatusSubresource(&api.Cluster{}, &api.Database{}, &api.DatabaseUser{}, &cmv1.Certificate{}).WithReturnManagedFields().Build()
	s.Live = inner
	s.Client = interceptor.NewClient(inner, interceptor.Funcs{
		Get: s.get, Create: s.create, Update: s.update, Patch: s.patch, Apply: s.apply, Delete: s.delete,
		SubResourcePatch: s.subPatch, SubResourceApply: s.subApply, SubResourceUpdate: s.subUpdate,
	})
	return s
}

// Index lets List select objects of this kind by a field, as an index of the manager's cache does.
func (s *Server) Index(kind client.Object, field string, values client.IndexerFunc) {
	s.t.Helper()
	if err := fake.AddIndex(s.Live, kind, field, values); err != nil {
		s.t.Fatal(err)
	}
}

// Hide makes objects of these names invisible to Get, as if they were not in the cache.
func (s *Server) Hide(names ...string) { s.hidden = names }

// Fail makes creates, patches and deletes of the named object return err. nil removes the failure.
func (s *Server) Fail(name string, err error) { s.fail[name] = err }

// Taken returns the writes since it was last called.
func (s *Server) Taken() []string {
	w := s.Writes
	s.Writes = nil
	return w
}

func (s *Server) wrote(verb string, o any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Writes = append(s.Writes, fmt.Sprintf("%s %s", verb, describe(o)))
}

func describe(o any) string {
	if named, ok := o.(interface{ GetName() string }); ok {
		return fmt.Sprintf("%T %s", o, named.GetName())
	}
	return fmt.Sprintf("%T", o)
}

func (s *Server) get(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
	if slices.Contains(s.hidden, key.Name) {
		key.Name = "not-in-the-cache"
	}
	return c.Get(ctx, key, o, opts...)
}

func (s *Server) create(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
	if len((&client.CreateOptions{}).ApplyOptions(opts).DryRun) > 0 {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.Tried++
		return s.DryRun
	}
	s.wrote("create", o)
	s.authorize("create", "", (&client.CreateOptions{}).ApplyOptions(opts).FieldManager, o)
	if err := s.fail[o.GetName()]; err != nil {
		return err
	}
	return c.Create(ctx, o, opts...)
}

func (s *Server) update(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
	s.wrote("update", o)
	s.authorize("update", "", (&client.UpdateOptions{}).ApplyOptions(opts).FieldManager, o)
	return c.Update(ctx, o, opts...)
}

func (s *Server) patch(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
	options := (&client.PatchOptions{}).ApplyOptions(opts)
	if len(options.DryRun) > 0 {
		return c.Get(ctx, client.ObjectKeyFromObject(o), o)
	}
	s.wrote("patch", o)
	s.authorize("patch", "", options.FieldManager, o)
	if err := s.fail[o.GetName()]; err != nil {
		return err
	}
	return c.Patch(ctx, o, p, opts...)
}

func (s *Server) apply(ctx context.Context, c client.WithWatch, o runtime.ApplyConfiguration, opts ...client.ApplyOption) error {
	s.wrote("apply", o)
	s.authorize("apply", "", (&client.ApplyOptions{}).ApplyOptions(opts).FieldManager, o)
	return c.Apply(ctx, o, opts...)
}

func (s *Server) delete(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
	s.wrote("delete", o)
	if err := s.fail[o.GetName()]; err != nil {
		return err
	}
	options := (&client.DeleteOptions{}).ApplyOptions(opts)
	if p := options.Preconditions; p != nil && p.UID != nil {
		s.authorize("delete", "", operatorPrefix, o) // only reconcilers set this precondition
		now, _ := o.DeepCopyObject().(client.Object)
		if err := c.Get(ctx, client.ObjectKeyFromObject(o), now); err != nil {
			return err
		}
		if now.GetUID() != *p.UID {
			return apierrors.NewConflict(schema.GroupResource{Resource: fmt.Sprintf("%T", o)}, o.GetName(), errors.New("the UID is another one"))
		}
	}
	return c.Delete(ctx, o, opts...)
}

func (s *Server) subPatch(ctx context.Context, c client.Client, sub string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
	s.wrote("patch "+sub, o)
	s.authorize("patch", sub, (&client.SubResourcePatchOptions{}).ApplyOptions(opts).FieldManager, o)
	return c.SubResource(sub).Patch(ctx, o, p, opts...)
}

func (s *Server) subUpdate(ctx context.Context, c client.Client, sub string, o client.Object, opts ...client.SubResourceUpdateOption) error {
	s.wrote("update "+sub, o)
	s.authorize("update", sub, (&client.SubResourceUpdateOptions{}).ApplyOptions(opts).FieldManager, o)
	return c.SubResource(sub).Update(ctx, o, opts...)
}

func (s *Server) subApply(ctx context.Context, c client.Client, sub string, o runtime.ApplyConfiguration, opts ...client.SubResourceApplyOption) error {
	s.wrote("apply "+sub, o)
	s.authorize("apply", sub, (&client.SubResourceApplyOptions{}).ApplyOpts(opts).FieldManager, o)
	if s.Stale > 0 {
		s.Stale--
		return apierrors.NewConflict(schema.GroupResource{}, describe(o), errors.New("it has been changed"))
	}
	return c.SubResource(sub).Apply(ctx, o, opts...)
}
