package repository

import (
	"context"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// maxRereads is how many modified objects one inspection reads again. Up to maxSuspects wait for a later one.
	maxRereads  = 8
	maxSuspects = 1024
	// maxOvertaking is by how much a chunk usually can arrive before one whose upload began earlier.
	maxOvertaking = time.Minute
)

func (i *Inspector) suspect(key string) {
	if len(i.suspects) < maxSuspects && !slices.Contains(i.suspects, key) {
		i.suspects = append(i.suspects, key)
	}
}

// watch returns what looks for modified objects in a listing. In an authenticated archive, it also suspects an object at
// first sight if that is newer than one that was written after it.
func (i *Inspector) watch(authenticated bool) func(store.Object) {
	before := i.previous
	var chunk store.Object
	newestPart := map[string]store.Object{}
	return func(o store.Object) {
		if before != nil && before.rewritten(o) {
			delete(i.faults, o.Key)
			i.suspect(o.Key)
		}
		var earlier store.Object
		if w, n, isChunk := format.ParseChunkKey(o.Key); isChunk {
			// Parallel uploads must not crowd out the other suspects.
			notable := chunk.Modified.Sub(o.Modified) > maxOvertaking || len(i.suspects) < maxRereads/2
			if notable && chunk.Key == format.ChunkKey(w, n-1) && (before == nil || !before.hasChunks(w, n, n)) {
				earlier = chunk
			}
			chunk = o
		} else if id, _, isPart := format.ParsePartKey(o.Key); isPart && o.Modified.After(newestPart[format.ManifestKey(id)].Modified) {
			newestPart[format.ManifestKey(id)] = o
		} else if before == nil || !before.hasDocument(o.Key) {
			earlier = newestPart[o.Key]
		}
		if authenticated && earlier.Modified.After(o.Modified) {
			i.suspect(earlier.Key)
		}
	}
}

// reread verifies the next suspects. The first time, it also verifies the manifests, because the catalog may be older.
func (i *Inspector) reread(ctx context.Context, c format.Catalog) error {
	count := min(len(i.suspects), maxRereads)
	keys := slices.Clone(i.suspects[:count])
	if i.previous == nil {
		for _, m := range c.Bases {
			keys = append(keys, format.ManifestKey(m.ID))
		}
	}
	for _, key := range keys {
		if err := i.note(key, i.r.verify(ctx, key)); err != nil {
			return err
		}
	}
	i.suspects = i.suspects[count:]
	return nil
}

// indexChanged reports whether someone else has written the catalog's index or, before the first inspection,
// archive.json.
func (i *Inspector) indexChanged(ctx context.Context, v *inventory, x *format.Index) (bool, error) {
	key := format.IndexKey(x.Writer)
	if i.previous != nil && i.previous.documents[key] == v.documents[key] {
		return false, nil
	}
	stored, err := get[format.Index](ctx, i.r, key)
	if err == nil && i.previous == nil {
		_, err = get[format.Info](ctx, i.r, format.InfoKey)
	}
	if unreadable(err) {
		return true, nil
	}
	return stored.Unverified, err
}

// unauthenticated returns the fault of a span that was written without the key or by an earlier version, if a recovery
// would refuse it. An authenticated index can list such spans.
func (i *Inspector) unauthenticated(ctx context.Context, s format.Span) (*protocol.Failure, error) {
	if authenticated, err := i.r.Authenticated(ctx); err != nil || !authenticated || !i.r.hasKey() {
		return nil, err
	}
	if s.Recipient == format.Unencrypted {
		return protocol.FailureOf(damaged(format.ChunkKey(s.Writer, s.First), "it was written without the key, so it is not authenticated")), nil
	}
	if fromStart, err := i.r.storedPolicy(ctx); err != nil || fromStart {
		return nil, err
	}
	// A writer is one process, so one chunk shows its version.
	if _, known := i.unsigned[s.Writer]; !known {
		switch _, err := i.r.header(ctx, s.Writer, s.Last); {
		case absent(err):
		case err == nil, lost(err):
			i.unsigned[s.Writer] = protocol.FailureOf(err)
		default:
			return nil, err
		}
	}
	return i.unsigned[s.Writer], nil
}
