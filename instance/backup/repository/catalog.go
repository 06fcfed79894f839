package repository

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// Catalog reads the archive's content. An archive that does not exist is empty.
func (r *Repository) Catalog(ctx context.Context) (format.Catalog, error) {
	c, err := r.withWriter(ctx)
	if err != nil {
		return c, err
	}
	c.Index, err = r.index(ctx)
	return withIndex(c, err)
}

// Salvage is Catalog for a writer, which can archive again what the store has lost. It passes over damaged indexes.
func (r *Repository) Salvage(ctx context.Context) (format.Catalog, error) {
	c, err := r.withWriter(ctx)
	if err != nil {
		return c, err
	}
	writers, err := r.writers(ctx, format.IndexPrefix, format.ParseIndexKey)
	if err != nil {
		return c, err
	}
	for _, w := range slices.Backward(writers) {
		if w.Compare(c.LastWriter) > 0 {
			c.LastWriter = w
		}
		if c.Index, err = r.indexOf(ctx, w); c.Index != nil || !unreadable(err) {
			break
		}
		err = nil
	}
	c, err = withIndex(c, err)
	c.Truncated = nil
	return c, err
}

// withIndex completes a catalog whose index was read with a result.
func withIndex(c format.Catalog, err error) (format.Catalog, error) {
	if c.Index != nil {
		c.Index.Drop(c.Expired)
		c.Truncated, err = protocol.FailureOf(err), nil
	}
	return c.Named(), err
}

func (r *Repository) withWriter(ctx context.Context) (format.Catalog, error) {
	c, err := r.withoutIndex(ctx)
	if err == nil {
		// Before the indexes are listed: a writer stores its index before its first chunk.
		c.LastWriter, err = r.highest(ctx, format.BinlogPrefix, format.ParseChunkDir)
	}
	return c, err
}

func (r *Repository) withoutIndex(ctx context.Context) (format.Catalog, error) {
	info, err := get[format.Info](ctx, r, format.InfoKey)
	if lost(err) {
		info, err = r.info, nil
	}
	c := format.Catalog{Info: info}
	if err == nil {
		_, err = r.Refresh(ctx, &c)
	}
	return c, err
}

// index reads the highest writer's index; nil if there is none.
func (r *Repository) index(ctx context.Context) (*format.Index, error) {
	w, err := r.highest(ctx, format.IndexPrefix, format.ParseIndexKey)
	if err != nil || w == (format.Writer{}) {
		return nil, err
	}
	return r.indexOf(ctx, w)
}

// indexOf reads a writer's index and the chunks that it does not list yet. If one of those is lost, it returns the
// index up to there along with the error.
func (r *Repository) indexOf(ctx context.Context, w format.Writer) (*format.Index, error) {
	key := format.IndexKey(w)
	x, err := get[format.Index](ctx, r, key)
	if err != nil {
		return nil, err
	}
	if format.IndexKey(x.Writer) != key || x.Next < 1 {
		return nil, damaged(key, "it is another writer's index")
	}
	// An idle archive has no such chunks, and a busy one hundreds.
	for n, batch := x.Next, 1; ; batch = min(4*batch, parallelReads) {
		chunks, err := leadingHeaders(ctx, r, x.Writer, n, batch)
		for _, c := range chunks {
			x.Append(c)
		}
		if n += int64(len(chunks)); err == nil {
			continue
		}
		if absent(err) {
			err = r.checkEnd(ctx, x.Writer, n)
		}
		if err != nil && !lost(err) {
			return nil, err
		}
		return &x, err
	}
}

// leadingHeaders requests count consecutive headers at once. It returns those before the first error, and that error.
func leadingHeaders(ctx context.Context, r *Repository, w format.Writer, first int64, count int) ([]format.Chunk, error) {
	chunks, errs := make([]format.Chunk, count), make([]error, count)
	var reads sync.WaitGroup
	for i := range chunks {
		reads.Go(func() { chunks[i], errs[i] = r.header(ctx, w, first+int64(i)) })
	}
	reads.Wait()
	for i, err := range errs {
		if err != nil {
			return chunks[:i], err
		}
	}
	return chunks, nil
}

// checkEnd makes sure that an absent chunk is the end of the archive and not a lost object, which would silently cut
// a recovery short. It is lost if a later chunk confirms it.
func (r *Repository) checkEnd(ctx context.Context, w format.Writer, n int64) error {
	for later := n + 1; ; later++ {
		switch c, err := r.header(ctx, w, later); {
		case absent(err):
			return nil
		case err != nil:
			return err
		case c.Confirms(n):
			_, err = r.header(ctx, w, n) // Both may have been stored just now.
			return err
		}
	}
}

// highest is the highest writer that a key under the prefix names; zero if there is none.
func (r *Repository) highest(ctx context.Context, prefix string, parse func(string) (format.Writer, bool)) (format.Writer, error) {
	writers, err := r.writers(ctx, prefix, parse)
	if len(writers) == 0 {
		return format.Writer{}, err
	}
	return writers[len(writers)-1], err
}

// writers are those that the keys under a prefix name, in ascending order.
func (r *Repository) writers(ctx context.Context, prefix string, parse func(string) (format.Writer, bool)) (writers []format.Writer, err error) {
	objects, err := r.list(ctx, prefix, store.Shallow)
	for _, o := range objects {
		if w, ok := parse(o.Key); ok {
			writers = append(writers, w)
		}
	}
	slices.SortFunc(writers, format.Writer.Compare)
	return writers, err
}

// Refresh rereads which base backups exist and what has expired. It reads only manifests that c does not have, and
// leaves c as it was on an error.
func (r *Repository) Refresh(ctx context.Context, c *format.Catalog) (changed bool, err error) {
	expired, err := get[format.Expired](ctx, r, format.ExpiredKey)
	if lost(err) { // Whatever it listed is found missing, or expires again.
		expired = format.Expired{}
	} else if err != nil {
		return false, err
	}
	var longTerm format.LongTerm
	ids, marked, err := r.baseIDs(ctx)
	if err == nil && marked {
		longTerm, err = readLongTerm(ctx, r)
	}
	if err != nil {
		return false, err
	}
	bases, unreadable, err := r.manifests(ctx, slices.DeleteFunc(ids, expired.HasBase), c.Bases)
	if err != nil {
		return false, err
	}
	changed = !slices.EqualFunc(bases, c.Bases, func(a, b format.Manifest) bool { return a.ID == b.ID }) ||
		!expired.GTIDs.Equal(c.Expired.GTIDs) || !slices.Equal(expired.Spans, c.Expired.Spans)
	c.Bases, c.Unreadable, c.Expired, c.LongTerm = bases, unreadable, expired, longTerm
	*c = c.Named()
	return changed, nil
}

// baseIDs are those of the backups under base/, with or without a manifest. marked reports whether any is long-term.
func (r *Repository) baseIDs(ctx context.Context) (ids []string, marked bool, err error) {
	objects, err := r.list(ctx, format.BasePrefix, store.Shallow)
	ids = directories(objects, format.BasePrefix)
	marked = slices.Contains(ids, format.LongTermID)
	return slices.DeleteFunc(ids, func(id string) bool { return id == format.LongTermID }), marked, err
}

// directories are the names of a shallow listing's directories that could be ours.
func directories(objects []store.Object, prefix string) (names []string) {
	for _, o := range objects {
		if name, is := strings.CutSuffix(strings.TrimPrefix(o.Key, prefix), "/"); is && checkNames(name) == nil {
			names = append(names, name)
		}
	}
	return names
}

// manifests reads those that are not known, and returns all that exist, oldest first.
func (r *Repository) manifests(ctx context.Context, ids []string, known []format.Manifest) (bases []format.Manifest, unreadable []format.Unreadable, err error) {
	cached := map[string]format.Manifest{}
	for _, m := range known {
		cached[m.ID] = m
	}
	read, errs := make([]format.Manifest, len(ids)), make([]error, len(ids))
	var group errgroup.Group
	group.SetLimit(parallelReads)
	for i, id := range ids {
		if m, ok := cached[id]; ok {
			read[i] = m
			continue
		}
		group.Go(func() error {
			read[i], errs[i] = r.Manifest(ctx, id)
			read[i].Parts, read[i].Hashes, read[i].PartCount = nil, nil, len(read[i].Parts)
			return nil
		})
	}
	_ = group.Wait()
	for i, err := range errs {
		switch protocol.CauseOf(err) {
		case "":
			bases = append(bases, read[i])
		case protocol.CauseObjectMissing: // The backup is unfinished.
		case protocol.CauseObjectDamaged, protocol.CauseUnknownFormat:
			u, err := unreadableBase(ctx, r, ids[i], err)
			if err != nil {
				return nil, nil, err
			}
			unreadable = append(unreadable, u)
		default:
			return nil, nil, err
		}
	}
	slices.SortFunc(bases, func(a, b format.Manifest) int {
		return cmp.Or(a.ConsistentAt.Compare(b.ConsistentAt), cmp.Compare(a.ID, b.ID))
	})
	return bases, unreadable, nil
}

// unreadableBase describes a backup whose manifest gave an error.
func unreadableBase(ctx context.Context, r *Repository, id string, cause error) (format.Unreadable, error) {
	u := format.Unreadable{ID: id, Failure: *protocol.FailureOf(cause)}
	if u.Cause != protocol.CauseObjectDamaged {
		return u, nil
	}
	v := newInventory(nil)
	err := r.take(ctx, v, format.BaseDir(id), func(store.Object) {})
	u.Modified = v.documents[format.ManifestKey(id)].Modified
	return u, err
}
