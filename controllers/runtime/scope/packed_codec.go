package scope

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"sync"

	"github.com/klauspost/compress/s2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/cache"
)

// entry is a packed object, with the metadata that an informer reads.
type entry struct {
	namespace, name, resourceVersion string
	data                             []byte
}

// GetObjectMeta implements metav1.ObjectMetaAccessor.
func (e *entry) GetObjectMeta() metav1.Object {
	return &metav1.ObjectMeta{Namespace: e.namespace, Name: e.name, ResourceVersion: e.resourceVersion}
}

// message is a built-in kind. Protobuf is smaller and faster than JSON, which is all that a custom resource has.
type message interface {
	Marshal() ([]byte, error)
	Unmarshal(data []byte) error
}

// codec packs the objects of one kind.
type codec struct {
	kind reflect.Type
	// dictionary is the first object. The operator builds all from one template, so the others differ little from it.
	dictionary *s2.Dict
	once       sync.Once
}

// pack returns an entry unchanged, because an informer may transform an item twice.
func (c *codec) pack(i packedItem) (packedItem, error) {
	o, ok := i.(metav1.Object)
	if !ok {
		return i, nil
	}
	raw, err := marshal(o)
	if err != nil {
		return nil, fmt.Errorf("encoding %T %s: %w", o, o.GetName(), err)
	}
	c.once.Do(func() { c.dictionary = s2.MakeDict(slices.Concat(raw, make([]byte, s2.MinDictSize)), nil) })
	return &entry{o.GetNamespace(), o.GetName(), o.GetResourceVersion(), slices.Clone(c.dictionary.Encode(nil, raw))}, nil
}

// unpack returns a new copy of the object that an entry or a tombstone holds.
func (c *codec) unpack(i packedItem) packedItem {
	switch i := i.(type) {
	case cache.DeletedFinalStateUnknown:
		return cache.DeletedFinalStateUnknown{Key: i.Key, Obj: c.unpack(i.Obj)}
	case *entry:
		o := reflect.New(c.kind).Interface().(runtime.Object)
		raw, err := c.dictionary.Decode(nil, i.data)
		if err == nil {
			err = unmarshal(raw, o)
		}
		if err != nil {
			// This process encoded the data, so no input can cause this. Leaving the object out would look like its deletion.
			panic(fmt.Sprintf("decoding the cached %T %s: %v", o, i.name, err))
		}
		return o
	}
	return i
}

func (c *codec) unpackAll(items []packedItem) []packedItem {
	for n, i := range items {
		items[n] = c.unpack(i)
	}
	return items
}

func marshal(o metav1.Object) ([]byte, error) {
	if m, ok := o.(message); ok {
		return m.Marshal()
	}
	return json.Marshal(o)
}

func unmarshal(raw []byte, o runtime.Object) error {
	if m, ok := o.(message); ok {
		return m.Unmarshal(raw)
	}
	return json.Unmarshal(raw, o)
}
