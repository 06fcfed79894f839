package scope

import (
	"reflect"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/cache"
)

// This file has an informer that keeps its objects serialized and compressed.
//
// A Cluster owns about fifty objects that rarely change. Decoded, they would take most of the operator's memory. Readers,
// handlers and indexes still get ordinary objects. Each read decodes, so list such a kind through an index.

// packedItem is what client-go's caches pass around: an object, an entry or a tombstone.
type packedItem = any

type packedInformer struct {
	cache.SharedIndexInformer
	codec *codec
}

// newPackedInformer is like cache.NewSharedIndexInformer. It packs once SetTransform has been called, which controller-runtime
// always does. indexers may read only the namespace and the name.
func newPackedInformer(source cache.ListerWatcher, kind runtime.Object, resync time.Duration, indexers cache.Indexers) cache.SharedIndexInformer {
	return packedInformer{cache.NewSharedIndexInformer(source, kind, resync, indexers), &codec{kind: reflect.TypeOf(kind).Elem()}}
}

func (i packedInformer) SetTransform(first cache.TransformFunc) error {
	return i.SharedIndexInformer.SetTransform(func(o packedItem) (_ packedItem, err error) {
		if first != nil {
			if o, err = first(o); err != nil {
				return nil, err
			}
		}
		return i.codec.pack(o)
	})
}

func (i packedInformer) AddIndexers(indexers cache.Indexers) error {
	unpacking := cache.Indexers{}
	for name, index := range indexers {
		unpacking[name] = func(o packedItem) ([]string, error) { return index(i.codec.unpack(o)) }
	}
	return i.SharedIndexInformer.AddIndexers(unpacking)
}

func (i packedInformer) AddEventHandler(h cache.ResourceEventHandler) (cache.ResourceEventHandlerRegistration, error) {
	return i.AddEventHandlerWithOptions(h, cache.HandlerOptions{})
}

func (i packedInformer) AddEventHandlerWithResyncPeriod(h cache.ResourceEventHandler, period time.Duration) (cache.ResourceEventHandlerRegistration, error) {
	return i.AddEventHandlerWithOptions(h, cache.HandlerOptions{ResyncPeriod: &period})
}

func (i packedInformer) AddEventHandlerWithOptions(h cache.ResourceEventHandler, o cache.HandlerOptions) (cache.ResourceEventHandlerRegistration, error) {
	unpack := i.codec.unpack
	return i.SharedIndexInformer.AddEventHandlerWithOptions(cache.ResourceEventHandlerDetailedFuncs{
		AddFunc:    func(o packedItem, initial bool) { h.OnAdd(unpack(o), initial) },
		UpdateFunc: func(before, after packedItem) { h.OnUpdate(unpack(before), unpack(after)) },
		DeleteFunc: func(o packedItem) { h.OnDelete(unpack(o)) },
	}, o)
}

func (i packedInformer) GetStore() cache.Store { return i.GetIndexer() }

func (i packedInformer) GetIndexer() cache.Indexer {
	return packedIndexer{i.SharedIndexInformer.GetIndexer(), i.codec}
}

// packedIndexer unpacks what is read from an informer's store.
type packedIndexer struct {
	cache.Indexer
	codec *codec
}

func (x packedIndexer) List() []packedItem { return x.codec.unpackAll(x.Indexer.List()) }

func (x packedIndexer) Get(like packedItem) (_ packedItem, exists bool, err error) {
	o, exists, err := x.Indexer.Get(like)
	return x.codec.unpack(o), exists, err
}

func (x packedIndexer) GetByKey(key string) (_ packedItem, exists bool, err error) {
	o, exists, err := x.Indexer.GetByKey(key)
	return x.codec.unpack(o), exists, err
}

func (x packedIndexer) Index(name string, like packedItem) ([]packedItem, error) {
	all, err := x.Indexer.Index(name, like)
	return x.codec.unpackAll(all), err
}

func (x packedIndexer) ByIndex(name, value string) ([]packedItem, error) {
	all, err := x.Indexer.ByIndex(name, value)
	return x.codec.unpackAll(all), err
}
