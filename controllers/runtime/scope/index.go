package scope

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	api "cnmsql.co/operator/api/v1alpha1"
)

const indexCluster = "scope.cluster"

// Indexed returns mgr with a client that lists a Cluster's objects from an index. By itself, the cache answers a label
// selector by reading the whole namespace, so the work would grow with the square of the number of Clusters in it.
func Indexed(mgr manager.Manager) manager.Manager {
	return indexedManager{mgr, &indexedClient{Client: mgr.GetClient(), indexer: mgr.GetFieldIndexer(), indexed: map[reflect.Type]bool{}}}
}

type indexedManager struct {
	manager.Manager
	client client.Client
}

// GetClient implements manager.Manager.
func (m indexedManager) GetClient() client.Client { return m.client }

type indexedClient struct {
	client.Client
	indexer client.FieldIndexer

	mu      sync.Mutex
	indexed map[reflect.Type]bool
}

// List implements client.Reader.
func (c *indexedClient) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	if cluster, ok := selectedCluster(list, opts); ok {
		if err := c.index(ctx, list); err != nil {
			return fmt.Errorf("indexing %T by Cluster: %w", list, err)
		}
		opts = append(slices.Clip(opts), client.MatchingFields{indexCluster: cluster})
	}
	return c.Client.List(ctx, list, opts...)
}

// selectedCluster returns the Cluster to which a label selector limits a typed list.
func selectedCluster(list client.ObjectList, opts []client.ListOption) (name string, ok bool) {
	switch list.(type) {
	case runtime.Unstructured, *metav1.PartialObjectMetadataList:
		return "", false
	}
	o := (&client.ListOptions{}).ApplyOptions(opts)
	if o.LabelSelector == nil || o.FieldSelector != nil {
		return "", false
	}
	return o.LabelSelector.RequiresExactMatch(api.LabelCluster)
}

// index adds the index at the first use of a kind, because some kinds are installed after the operator has started.
func (c *indexedClient) index(ctx context.Context, list client.ObjectList) error {
	items, err := meta.GetItemsPtr(list)
	if err != nil {
		return err
	}
	kind := reflect.TypeOf(items).Elem().Elem()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.indexed[kind] {
		return nil
	}
	err = c.indexer.IndexField(ctx, reflect.New(kind).Interface().(client.Object), indexCluster, func(o client.Object) []string {
		return []string{o.GetLabels()[api.LabelCluster]}
	})
	c.indexed[kind] = err == nil
	return err
}
