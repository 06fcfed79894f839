package scope

import (
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/types"
)

var shop, blog = types.NamespacedName{Namespace: "shop", Name: "c1"}, types.NamespacedName{Namespace: "blog", Name: "c1"}

func TestDeleteRemovesOnlyItsKey(t *testing.T) {
	var m Memo[string]
	m.Delete(shop)
	m.Put(shop, "a")
	m.Put(blog, "b")
	before := m.All()
	m.Delete(shop)
	if value, ok := m.Get(shop); ok || value != "" {
		t.Errorf("the deleted key has %q, %t", value, ok)
	}
	if value, ok := m.Get(blog); !ok || value != "b" {
		t.Errorf("the other key has %q, %t", value, ok)
	}
	if len(before) != 2 {
		t.Errorf("Delete changed an earlier result of All to %v", before)
	}
}

func TestConcurrentUpdatesAreNotLost(t *testing.T) {
	var (
		m  Memo[int]
		wg sync.WaitGroup
	)
	for range 100 {
		wg.Go(func() { m.Update(shop, func(n int, _ bool) int { return n + 1 }) })
	}
	wg.Wait()
	if n, _ := m.Get(shop); n != 100 {
		t.Errorf("counted %d of 100 updates", n)
	}
}
