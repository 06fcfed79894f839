package scope

import (
	"maps"
	"sync"

	"k8s.io/apimachinery/pkg/types"
)

// Memo holds what a reconciler remembers between passes about each Cluster, or about each object of another kind. The
// zero value is ready to use.
//
// A restart or a change of leader empties it, so a reconciler must stay correct without it. Nothing expires: the
// reconciler deletes the entry of a deleted Cluster.
//
// It is safe for concurrent use, but does not guard what a value points to. A pass may change that without a lock,
// because the work queue runs one pass per object at a time.
type Memo[T any] struct {
	mu     sync.Mutex
	values map[types.NamespacedName]T
}

// Get returns the value for key, or the zero value and false.
func (m *Memo[T]) Get(key types.NamespacedName) (T, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	value, ok := m.values[key]
	return value, ok
}

// Put sets the value for key.
func (m *Memo[T]) Put(key types.NamespacedName, value T) {
	m.Update(key, func(T, bool) T { return value })
}

// Update atomically replaces the value for key with the result of change, and returns that result. change receives what
// Get would return, and must not use m.
func (m *Memo[T]) Update(key types.NamespacedName, change func(old T, ok bool) T) T {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.values == nil {
		m.values = map[types.NamespacedName]T{}
	}
	old, ok := m.values[key]
	m.values[key] = change(old, ok)
	return m.values[key]
}

// Delete removes the value for key, if there is one.
func (m *Memo[T]) Delete(key types.NamespacedName) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.values, key)
}

// Clear removes all values.
func (m *Memo[T]) Clear() {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.values)
}

// All returns a shallow copy of all entries.
func (m *Memo[T]) All() map[types.NamespacedName]T {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.values)
}
