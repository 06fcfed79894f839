package repository

import (
	"context"
	"iter"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// maxNewChunks is how many chunk headers one poll reads.
const maxNewChunks = 64

// Tail reads an archive while its Cluster writes it. It never writes, and is not safe for concurrent use.
type Tail struct {
	r       *Repository
	catalog format.Catalog
	// index is the listing's entry of the index in catalog. next is the number of the writer's next chunk.
	index store.Object
	next  int64
	// stored is when the writer last stored something, as far as is known.
	stored time.Time
	// found is the last result of First.
	found format.Chunk
}

// Tail returns a Tail that has read nothing yet.
func (r *Repository) Tail() *Tail { return &Tail{r: r} }

// Poll returns the present catalog. complete is false if more chunks may exist already.
//
// An unchanged archive costs two requests, and each new chunk one more. The indexes are listed last, so that a chunk of a
// former primary is not returned once its successor has taken over.
func (t *Tail) Poll(ctx context.Context) (c format.Catalog, complete bool, err error) {
	if complete, err = t.advance(ctx); err != nil {
		return c, false, err
	}
	objects, err := t.r.list(ctx, format.IndexPrefix, store.Shallow)
	if err != nil {
		return c, false, err
	}
	var listed store.Object
	var highest format.Writer
	for _, o := range objects {
		if w, ok := format.ParseIndexKey(o.Key); ok && w.Compare(highest) > 0 {
			listed, highest = o, w
		}
	}
	if listed.Key == "" {
		*t = Tail{r: t.r}
		return t.catalog, true, nil
	}
	if listed.Key == t.index.Key && listed.Size == t.index.Size && listed.Modified.Equal(t.index.Modified) {
		return t.catalog, complete, nil
	}
	return t.reload(ctx, listed, highest)
}

// reload reads an index and the manifests. The chunks after the index are left to the next poll.
func (t *Tail) reload(ctx context.Context, listed store.Object, w format.Writer) (format.Catalog, bool, error) {
	c := t.catalog
	x, err := get[format.Index](ctx, t.r, listed.Key)
	if err != nil {
		return c, false, err
	}
	if x.Writer != w || x.Next < 1 {
		return c, false, damaged(listed.Key, "it is another writer's index")
	}
	c.Index = &x
	if _, err := t.r.Refresh(ctx, &c); err != nil {
		return c, false, err
	}
	t.catalog, t.index, t.next, t.stored = c, listed, x.Next, listed.Modified
	return c, false, nil
}

// advance appends the writer's new chunks to the index.
func (t *Tail) advance(ctx context.Context) (complete bool, err error) {
	if t.catalog.Index == nil {
		return false, nil
	}
	t.catalog.Index = new(*t.catalog.Index)
	for range maxNewChunks {
		c, err := t.r.header(ctx, t.catalog.Index.Writer, t.next)
		if lost(err) { // The writer's next index passes over a damaged chunk. Only a reader that needs it then fails.
			return true, nil
		}
		if err != nil {
			return false, err
		}
		t.catalog.Index.Append(c)
		if t.next++; c.LastCommit.After(t.stored) {
			t.stored = c.LastCommit
		}
	}
	return false, nil
}

// LastStored is a time at which the archiver was last known to work.
func (t *Tail) LastStored() time.Time { return t.stored }

// First returns the header of a span's first chunk that a server has not applied, with a binary search.
func (t *Tail) First(ctx context.Context, s format.Span, executed gtid.Set) (format.Chunk, error) {
	applied := func(c format.Chunk) bool { return executed.Contains(c.Before.Union(c.GTIDs).Union(c.Partial)) }
	low, high := s.First, s.Last
	if c := t.found; c.Writer == s.Writer && low <= c.Number && c.Number <= high {
		if applied(c) {
			low = c.Number + 1
		} else if executed.Contains(c.Before) {
			return c, nil
		}
	}
	var first format.Chunk
	for low <= high {
		c, err := t.r.header(ctx, s.Writer, (low+high)/2)
		switch {
		case err != nil:
			return first, err
		case applied(c):
			low = c.Number + 1
		default:
			first, high = c, c.Number-1
		}
	}
	if first.Number == 0 {
		return first, damaged(format.ChunkKey(s.Writer, s.Last), "its span does not hold what the index lists")
	}
	t.found = first
	return first, nil
}

// From yields a span's chunks from number n on. It ends between two transactions: after about size bytes of events, or
// before a chunk with a commit later than due. A zero due is no limit.
func (t *Tail) From(ctx context.Context, s format.Span, n, size int64, due time.Time) iter.Seq2[Events, error] {
	return func(yield func(Events, error) bool) {
		for inside := false; n <= s.Last && (size > 0 || inside); n++ {
			e, err := t.r.events(ctx, s.Writer, n)
			if err == nil && !inside && !due.IsZero() && e.Chunk.LastCommit.After(due) {
				return
			}
			size, inside = size-int64(len(e.Data)), !e.Chunk.Partial.IsEmpty()
			if e.Skip = s.Dead; !yield(e, err) || err != nil {
				return
			}
		}
	}
}

// Followed says which of the archives under a Cluster's name a replica cluster follows.
type Followed struct {
	Cluster string
	// Own is the replica cluster's own archive, which has the same name if the two Clusters do. Seed is the archive that
	// it was recovered from, if any.
	Own, Seed string
	// Demoted is set if the replica cluster has been writable. Its source was then probably recovered from it.
	Demoted bool
}

// OpenFollowed returns the source's archive. It only reads.
func OpenFollowed(ctx context.Context, s store.Store, codec *store.Codec, f Followed) (*Repository, error) {
	ids, err := archiveIDs(ctx, s, protocol.Recovery{Cluster: f.Cluster})
	if err != nil {
		return nil, err
	}
	open := func(id string) *Repository { return New(s, codec, format.Info{ID: id, Cluster: f.Cluster}) }
	own := []string{f.Own}
	if slices.Contains(ids, f.Own) {
		if own, err = open(f.Own).withAdopted(ctx); err != nil {
			return nil, err
		}
	}
	ids = slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(own, id) })
	if f.Demoted && len(ids) > 1 {
		var children []string
		for _, id := range ids {
			info, err := get[format.Info](ctx, open(id), format.InfoKey)
			if err != nil && !lost(err) {
				return nil, err
			}
			if slices.Contains(own, info.Parent) {
				children = append(children, id)
			}
		}
		if len(children) > 0 {
			ids = children
		}
	}
	if slices.Contains(ids, f.Seed) {
		return open(f.Seed), nil
	}
	if len(ids) == 1 {
		return open(ids[0]), nil
	}
	all := make([]format.Catalog, len(ids))
	for i, id := range ids {
		if all[i], err = open(id).Catalog(ctx); err != nil {
			return nil, err
		}
		all[i].Info.ID = id
	}
	line, err := format.Lineage(all)
	switch {
	case err != nil:
		return nil, protocol.Failf(protocol.CauseAmbiguousArchive,
			"several Clusters named %s wrote to this store (archives %v): give the source a store path of its own", f.Cluster, ids)
	case len(line) == 0:
		return nil, protocol.Failf(protocol.CauseBackupNotFound,
			"the store has no archive of another Cluster named %s: check the bucket, the path and the source's name", f.Cluster)
	}
	return open(line[0].Info.ID), nil
}

// ID is the archive's ID.
func (r *Repository) ID() string { return r.info.ID }
