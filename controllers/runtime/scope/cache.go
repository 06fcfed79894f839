package scope

import (
	"fmt"
	"time"

	cmv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/selection"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/requests"
)

// Cache returns the options for the manager's cache. It holds the objects with a Cluster label, all objects of this
// API, and nodes if the operator may read them. It drops unused managed fields, and keeps only a node's identity and
// cordon. namespaces limits it; none means all.
func Cache(namespaces ...string) (cache.Options, error) {
	ours, err := labels.NewRequirement(api.LabelCluster, selection.Exists, nil)
	if err != nil {
		return cache.Options{}, fmt.Errorf("selector of our objects: %w", err)
	}
	unfiltered, err := ownKinds()
	if err != nil {
		return cache.Options{}, err
	}
	unfiltered[&corev1.Node{}] = cache.ByObject{Label: labels.Everything(), Transform: cordon}
	return cache.Options{
		NewInformer:          newInformer,
		DefaultTransform:     cache.TransformStripManagedFields(),
		DefaultNamespaces:    inNamespaces(namespaces),
		DefaultLabelSelector: labels.NewSelector().Add(*ours),
		ByObject:             unfiltered,
	}, nil
}

// ownKinds selects every object of the API's kinds. Users create them, so they lack the operator's label.
func ownKinds() (map[client.Object]cache.ByObject, error) {
	scheme := runtime.NewScheme()
	if err := api.AddToScheme(scheme); err != nil {
		return nil, fmt.Errorf("registering kinds: %w", err)
	}
	transforms := map[string]toolscache.TransformFunc{"Cluster": trimCluster, "Backup": trimBackup}
	kinds := map[client.Object]cache.ByObject{}
	for kind := range scheme.KnownTypes(api.GroupVersion) {
		created, err := scheme.New(api.GroupVersion.WithKind(kind))
		if err != nil {
			return nil, fmt.Errorf("creating a %s: %w", kind, err)
		}
		if o, is := created.(client.Object); is { // Lists and options are not.
			kinds[o] = cache.ByObject{Label: labels.Everything(), Transform: transforms[kind]}
		}
	}
	return kinds, nil
}

// newInformer packs the kinds of which each Cluster has some, and which seldom change.
func newInformer(source toolscache.ListerWatcher, kind runtime.Object, resync time.Duration, indexers toolscache.Indexers) toolscache.SharedIndexInformer {
	switch kind.(type) {
	case *corev1.Pod, *corev1.PersistentVolumeClaim, *corev1.Service, *corev1.Secret, *corev1.ServiceAccount, *rbacv1.Role, *rbacv1.RoleBinding,
		*policyv1.PodDisruptionBudget, *cmv1.Certificate, *cmv1.Issuer, *metav1.PartialObjectMetadata:
		return newPackedInformer(source, kind, resync, indexers)
	}
	return toolscache.NewSharedIndexInformer(source, kind, resync, indexers)
}

// trimCluster drops the managed fields unless they show who made a request. They then stay whole, because an update would
// store a part in place of them.
func trimCluster(o any) (any, error) {
	if c, ok := o.(*api.Cluster); ok && c.ManagedFields != nil && len(requests.Managers(c)) == 0 {
		c.ManagedFields = nil
	}
	return o, nil
}

// cordon keeps only the fields of a node that reconcilers read.
func cordon(o any) (any, error) {
	if n, ok := o.(*corev1.Node); ok {
		kept := &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: n.Name, UID: n.UID, ResourceVersion: n.ResourceVersion, DeletionTimestamp: n.DeletionTimestamp},
			Spec:       corev1.NodeSpec{Unschedulable: n.Spec.Unschedulable},
		}
		if zone := n.Labels[corev1.LabelTopologyZone]; zone != "" {
			kept.Labels = map[string]string{corev1.LabelTopologyZone: zone}
		}
		return kept, nil
	}
	return o, nil
}

// Secrets returns a cache of the metadata of all Secrets, including the user's, and adds it to mgr. It holds names,
// labels and versions, but neither data nor annotations.
func Secrets(mgr manager.Manager, namespaces ...string) (cache.Cache, error) {
	c, err := cache.New(mgr.GetConfig(), cache.Options{
		HTTPClient:        mgr.GetHTTPClient(),
		Scheme:            mgr.GetScheme(),
		Mapper:            mgr.GetRESTMapper(),
		DefaultNamespaces: inNamespaces(namespaces),
		DefaultTransform:  identity,
		NewInformer:       newInformer,
	})
	if err != nil {
		return nil, fmt.Errorf("creating the cache of Secret metadata: %w", err)
	}
	if err := mgr.Add(standbyCache{c}); err != nil {
		return nil, fmt.Errorf("adding the cache of Secret metadata: %w", err)
	}
	return c, nil
}

// standbyCache is a cache that the manager starts with its own, before leader election.
type standbyCache struct{ cache.Cache }

// GetCache makes the manager treat this runnable as a cache.
func (e standbyCache) GetCache() cache.Cache { return e.Cache }

// SecretMetadata is the object to watch or read in the cache that Secrets returns.
func SecretMetadata() *metav1.PartialObjectMetadata {
	m := &metav1.PartialObjectMetadata{}
	m.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Secret"))
	return m
}

// identity keeps only the metadata that identifies an object and its version.
func identity(o any) (any, error) {
	if m, ok := o.(*metav1.PartialObjectMetadata); ok {
		m.Annotations, m.ManagedFields, m.Finalizers = nil, nil, nil
	}
	return o, nil
}

func inNamespaces(namespaces []string) map[string]cache.Config {
	if len(namespaces) == 0 {
		return nil
	}
	only := make(map[string]cache.Config, len(namespaces))
	for _, n := range namespaces {
		only[n] = cache.Config{}
	}
	return only
}
