// Package storetest has stores for tests: one in memory with fault injection, and a real MinIO server.
package storetest

import (
	"bytes"
	"context"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// Op is a method of store.Store.
type Op string

// The operations.
const (
	Put    Op = "Put"
	Get    Op = "Get"
	List   Op = "List"
	Delete Op = "Delete"
)

// Call is one call of a Memory. Key is the prefix for List.
type Call struct {
	Op  Op
	Key string
}

// Hook may block, use the store, or return an error, which the call then returns.
type Hook func(ctx context.Context, c Call) error

// Memory is a store.Store in memory. All its methods are safe for concurrent use.
type Memory struct {
	mu                      sync.Mutex
	objects                 map[string]object
	before, after           Hook
	now                     func() time.Time
	unconditional, readOnly bool
}

type object struct {
	data     []byte
	modified time.Time
}

// NewMemory returns an empty, writable store with conditional puts.
func NewMemory() *Memory { return &Memory{objects: map[string]object{}, now: time.Now} }

func (m *Memory) locked(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

// Before sets the hook that runs before each call. Its error means that the call had no effect. Nil removes it.
func (m *Memory) Before(h Hook) { m.locked(func() { m.before = h }) }

// After sets the hook that runs after each successful call. Its error is a lost response. Nil removes it.
func (m *Memory) After(h Hook) { m.locked(func() { m.after = h }) }

// SetConditional sets whether Put honors PutOptions.Immutable. Some S3 servers ignore it.
func (m *Memory) SetConditional(on bool) { m.locked(func() { m.unconditional = !on }) }

// SetReadOnly makes Put and Delete fail with protocol.CauseStoreAccessDenied.
func (m *Memory) SetReadOnly(on bool) { m.locked(func() { m.readOnly = on }) }

// SetClock sets the source of modification times.
func (m *Memory) SetClock(now func() time.Time) { m.locked(func() { m.now = now }) }

// Keys are all keys, in order. No hook runs.
func (m *Memory) Keys() (keys []string) {
	m.locked(func() { keys = slices.Sorted(maps.Keys(m.objects)) })
	return keys
}

// Bytes is a copy of an object; nil if it is absent. No hook runs.
func (m *Memory) Bytes(key string) (data []byte) {
	m.locked(func() { data = bytes.Clone(m.objects[key].data) })
	return data
}

// Set replaces an object, for example with a damaged one. No hook runs.
func (m *Memory) Set(key string, data []byte) {
	m.locked(func() { m.objects[key] = object{append([]byte{}, data...), m.now()} })
}

func (m *Memory) call(ctx context.Context, c Call, invalid error, effect func() error) (err error) {
	if invalid != nil {
		return invalid
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	var before, after Hook
	m.locked(func() { before, after = m.before, m.after })
	if before != nil {
		if err := before(ctx, c); err != nil {
			return err
		}
	}
	m.locked(func() {
		if m.readOnly && (c.Op == Put || c.Op == Delete) {
			err = protocol.Failf(protocol.CauseStoreAccessDenied, "%s %s: the store is read-only", c.Op, c.Key)
		} else {
			err = effect()
		}
	})
	if err == nil && after != nil {
		return after(ctx, c)
	}
	return err
}

// Put implements store.Store.
func (m *Memory) Put(ctx context.Context, key string, data []byte, o store.PutOptions) error {
	return m.call(ctx, Call{Put, key}, store.CheckKey(key), func() error {
		old, present := m.objects[key]
		if !present || !o.Immutable || m.unconditional {
			m.objects[key] = object{append([]byte{}, data...), m.now()}
		} else if !bytes.Equal(old.data, data) {
			return protocol.Failf(protocol.CauseObjectExists, "object %s already exists with different content", key)
		}
		return nil
	})
}

// Get implements store.Store.
func (m *Memory) Get(ctx context.Context, key string, r store.Range) (io.ReadCloser, error) {
	var data []byte
	err := m.call(ctx, Call{Get, key}, store.CheckRead(key, r), func() error {
		o, present := m.objects[key]
		if !present {
			return protocol.Failf(protocol.CauseObjectMissing, "object %s does not exist", key)
		}
		if data = o.data[min(r.Offset, int64(len(o.data))):]; r.Length > 0 {
			data = data[:min(r.Length, int64(len(data)))]
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return io.NopCloser(bytes.NewReader(data)), nil
}

// Delete implements store.Store.
func (m *Memory) Delete(ctx context.Context, key string) error {
	return m.call(ctx, Call{Delete, key}, store.CheckKey(key), func() error {
		delete(m.objects, key)
		return nil
	})
}

// List implements store.Store.
func (m *Memory) List(ctx context.Context, prefix string, depth store.Depth) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		found := map[string]store.Object{}
		err := m.call(ctx, Call{List, prefix}, store.CheckPrefix(prefix), func() error {
			for key, o := range m.objects {
				rest, under := strings.CutPrefix(key, prefix)
				if name, _, nested := strings.Cut(rest, "/"); under && nested && depth == store.Shallow {
					found[prefix+name+"/"] = store.Object{Key: prefix + name + "/"}
				} else if under {
					found[key] = store.Object{Key: key, Size: int64(len(o.data)), Modified: o.modified}
				}
			}
			return nil
		})
		if err != nil {
			yield(store.Object{}, err)
			return
		}
		for _, key := range slices.Sorted(maps.Keys(found)) {
			if !yield(found[key], nil) {
				return
			}
		}
	}
}
