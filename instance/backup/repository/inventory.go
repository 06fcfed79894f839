package repository

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
)

// inventory is a listing of an archive, folded so that its size does not grow with the number of objects.
type inventory struct {
	// documents are archive.json, expired.json, the indexes and the manifests, by key.
	documents map[string]store.Object
	parts     map[string]*partTotal
	chunks    map[format.Writer][]numbers
	// newest is the latest modification time, by the store's clock.
	newest time.Time
}

// partTotal sums the listed parts of a base backup that its manifest names.
type partTotal struct {
	expected, count int
	size            int64
}

// numbers is a range of chunks, both ends included.
type numbers struct{ first, last int64 }

func newInventory(bases []format.Manifest) *inventory {
	v := &inventory{documents: map[string]store.Object{}, parts: map[string]*partTotal{}, chunks: map[format.Writer][]numbers{}}
	for _, m := range bases {
		v.parts[m.ID] = &partTotal{expected: m.PartCount}
		if m.Base != nil {
			v.parts[m.Base.ID] = &partTotal{expected: m.Base.PartCount}
		}
	}
	return v
}

// take lists the objects under a prefix into the inventory, and shows each to see.
func (r *Repository) take(ctx context.Context, v *inventory, prefix string, see func(store.Object)) error {
	for o, err := range r.store.List(ctx, r.key(prefix), store.Recursive) {
		if err != nil {
			return fmt.Errorf("listing %s: %w", r.key(prefix), err)
		}
		o.Key = strings.TrimPrefix(o.Key, r.key(""))
		v.add(o)
		see(o)
	}
	return nil
}

// add relies on the order of a listing, in which a writer's chunks ascend.
func (v *inventory) add(o store.Object) {
	if o.Modified.After(v.newest) {
		v.newest = o.Modified
	}
	if strings.HasSuffix(o.Key, ".json") {
		v.documents[o.Key] = o
	}
	if id, n, ok := format.ParsePartKey(o.Key); ok {
		if total := v.parts[id]; total != nil && n < total.expected {
			total.count, total.size = total.count+1, total.size+o.Size
		}
	}
	if w, n, ok := format.ParseChunkKey(o.Key); ok {
		if runs := v.chunks[w]; len(runs) > 0 && runs[len(runs)-1].last == n-1 {
			runs[len(runs)-1].last = n
		} else {
			v.chunks[w] = append(runs, numbers{n, n})
		}
	}
}

// hasChunks reports whether all chunks of a range were listed.
func (v *inventory) hasChunks(w format.Writer, first, last int64) bool {
	runs := v.chunks[w]
	i := sort.Search(len(runs), func(i int) bool { return runs[i].last >= last })
	return i < len(runs) && runs[i].first <= first
}

func (v *inventory) hasDocument(key string) bool {
	_, listed := v.documents[key]
	return listed
}

// rewritten reports whether an object that never changes was listed here and has been modified since.
func (v *inventory) rewritten(o store.Object) bool {
	if !o.Modified.After(v.newest) {
		return false
	}
	if w, n, ok := format.ParseChunkKey(o.Key); ok {
		return v.hasChunks(w, n, n)
	}
	id, _, _ := strings.Cut(strings.TrimPrefix(o.Key, format.BasePrefix), "/")
	return strings.HasPrefix(o.Key, format.BasePrefix) && v.hasDocument(format.ManifestKey(id))
}

// differs reports whether the listed base backups are not those of a catalog.
func (v *inventory) differs(c format.Catalog) bool {
	for key := range v.documents {
		if id, _, _ := strings.Cut(strings.TrimPrefix(key, format.BasePrefix), "/"); key == format.ManifestKey(id) &&
			checkNames(id) == nil && !c.Has(id) && !c.Expired.HasBase(id) {
			return true
		}
	}
	return slices.ContainsFunc(c.Bases, func(m format.Manifest) bool { return !v.hasDocument(format.ManifestKey(m.ID)) })
}
