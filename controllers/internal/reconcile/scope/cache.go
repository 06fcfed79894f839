package scope

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Cache is how the manager's cache is to be made: it holds the objects with a Cluster's label, all objects of this API and, for who may
// read them, nodes; of no object the managed fields, and of a node its name and whether it is cordoned.
// namespaces limits it; none means all.
func Cache(namespaces ...string) (cache.Options, error) {
	ours, err := labels.NewRequirement(api.LabelCluster, selection.Exists, nil)
	if err != nil {
		return cache.Options{}, fmt.Errorf("selector of our objects: %w", err)
	}
	return cache.Options{
		DefaultTransform:     cache.TransformStripManagedFields(),
		DefaultNamespaces:    inNamespaces(namespaces),
		DefaultLabelSelector: labels.NewSelector().Add(*ours),
		ByObject: map[client.Object]cache.ByObject{
			&api.Cluster{}:             {Label: labels.Everything()},
			&api.Backup{}:              {Label: labels.Everything(), Transform: trimBackup},
			&api.ScheduledBackup{}:     {Label: labels.Everything()},
			&api.Database{}:            {Label: labels.Everything()},
			&api.DatabaseUser{}:        {Label: labels.Everything()},
			&api.ImageCatalog{}:        {Label: labels.Everything()},
			&api.ClusterImageCatalog{}: {Label: labels.Everything()},
			&corev1.Node{}:             {Label: labels.Everything(), Transform: cordon},
		},
	}, nil
}

// cordon keeps of a node what is asked of it.
func cordon(o any) (any, error) {
	if n, ok := o.(*corev1.Node); ok {
		return &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: n.Name, UID: n.UID, ResourceVersion: n.ResourceVersion, DeletionTimestamp: n.DeletionTimestamp},
			Spec:       corev1.NodeSpec{Unschedulable: n.Spec.Unschedulable},
		}, nil
	}
	return o, nil
}

// Secrets returns a cache for watching Secrets by their metadata, those of users included. It is run by mgr.
// It holds names, labels and versions; content and annotations never enter memory for long.
func Secrets(mgr manager.Manager, namespaces ...string) (cache.Cache, error) {
	c, err := cache.New(mgr.GetConfig(), cache.Options{
		HTTPClient:        mgr.GetHTTPClient(),
		Scheme:            mgr.GetScheme(),
		Mapper:            mgr.GetRESTMapper(),
		DefaultNamespaces: inNamespaces(namespaces),
		DefaultTransform:  identity,
	})
	if err != nil {
		return nil, fmt.Errorf("creating the cache of Secret metadata: %w", err)
	}
	if err := mgr.Add(early{c}); err != nil {
		return nil, fmt.Errorf("adding the cache of Secret metadata: %w", err)
	}
	return c, nil
}

// early is a cache that a manager runs from the beginning, as it does its own, and not only while it leads.
type early struct{ cache.Cache }

// GetCache tells the manager that this is one.
func (e early) GetCache() cache.Cache { return e.Cache }

// SecretMetadata is the object to watch or read in the cache that Secrets returns.
func SecretMetadata() *metav1.PartialObjectMetadata {
	m := &metav1.PartialObjectMetadata{}
	m.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Secret"))
	return m
}

// identity keeps of an object's metadata what tells one object and version from another.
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
