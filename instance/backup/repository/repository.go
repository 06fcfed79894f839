package repository

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"regexp"
	"sync"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// Repository is one archive. It is safe for concurrent use.
type Repository struct {
	store store.Store
	codec *store.Codec
	info  format.Info
	parts buffers
	// snapshots are the VolumeSnapshots that a plan may use.
	snapshots protocol.SnapshotNames
	policy    policy
	// decoding is held while a large document is in memory.
	decoding sync.Mutex
}

// Open returns the archive of a destination. It makes no request.
func Open(d protocol.Destination) (*Repository, error) {
	if err := checkNames(d.Cluster, d.ArchiveID); err != nil {
		return nil, err
	}
	s, codec, err := connect(d.Store)
	if err != nil {
		return nil, err
	}
	r := New(s, codec, format.Info{
		ID: d.ArchiveID, Cluster: d.Cluster, Namespace: d.Namespace,
		Parent: d.Parent, ParentEnd: d.ParentEnd, ParentBackup: d.ParentBackup, Adopted: d.Adopted, AdoptedEarlier: d.AdoptedEarlier,
	})
	return WithSnapshots(r, d.Snapshots), nil
}

func connect(c protocol.Store) (store.Store, *store.Codec, error) {
	s, err := store.Open(c)
	if err != nil {
		return nil, nil, err
	}
	codec, err := store.NewCodec(c.EncryptionKey)
	return s, codec, err
}

// New returns the archive that info names in a store.
func New(s store.Store, codec *store.Codec, info format.Info) *Repository {
	info.Format = format.Format
	return &Repository{store: s, codec: codec, info: info}
}

// WithSnapshots lets the plans of a new Repository use the base backups in these VolumeSnapshots. By default they use none.
func WithSnapshots(r *Repository, names protocol.SnapshotNames) *Repository {
	r.snapshots = names
	return r
}

var segment = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]*$`)

// checkNames keeps each name to one segment of a key.
func checkNames(names ...string) error {
	for _, name := range names {
		if !segment.MatchString(name) {
			return protocol.Failf(protocol.CauseStoreMisconfigured, "%q cannot name a Cluster, archive or backup: use letters, digits, - and _", name)
		}
	}
	return nil
}

// key is the full key of an object of this archive.
func (r *Repository) key(relative string) string {
	return r.info.Cluster + "/" + r.info.ID + "/" + relative
}

func absent(err error) bool { return protocol.CauseOf(err) == protocol.CauseObjectMissing }

// lost reports whether an error is about one object, which no retry will bring back.
func lost(err error) bool { return absent(err) || protocol.CauseOf(err) == protocol.CauseObjectDamaged }

// recipient names the key that new objects are encrypted with.
func (r *Repository) recipient() string {
	if names := r.codec.Recipients(); len(names) > 0 {
		return names[0]
	}
	return format.Unencrypted
}

// Opening returns the catalog with a fault on what this repository's keys, its snapshots or a server cannot open.
func (r *Repository) Opening(c format.Catalog, server format.Server) format.Catalog {
	return c.WithSnapshots(r.snapshots).For(r.codec.Recipients(), server)
}

// read returns at most limit bytes of an object, from its start.
func (r *Repository) read(ctx context.Context, dst []byte, key string, part store.Range, limit int64) ([]byte, error) {
	body, err := r.store.Get(ctx, r.key(key), part)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", key, err)
	}
	defer func() { _ = body.Close() }()
	data := bytes.NewBuffer(dst[:0])
	data.Grow(int(part.Length) + bytes.MinRead)
	if _, err := data.ReadFrom(io.LimitReader(body, limit)); err != nil {
		return nil, fmt.Errorf("reading %s: %w", key, err)
	}
	return data.Bytes(), nil
}

// list returns the objects under a prefix, with keys relative to the archive.
func (r *Repository) list(ctx context.Context, prefix string, depth store.Depth) ([]store.Object, error) {
	var objects []store.Object
	for o, err := range r.store.List(ctx, r.key(prefix), depth) {
		if err != nil {
			return nil, fmt.Errorf("listing %s: %w", r.key(prefix), err)
		}
		o.Key = o.Key[len(r.key("")):]
		objects = append(objects, o)
	}
	return objects, nil
}

func describe(stored []byte) format.Part {
	sum := sha256.Sum256(stored)
	return format.Part{Size: int64(len(stored)), SHA256: hex.EncodeToString(sum[:])}
}

// decode checks stored bytes against their description and returns their content.
func (r *Repository) decode(dst []byte, key string, stored []byte, want format.Part, limit int) ([]byte, error) {
	if describe(stored) != want {
		return nil, damaged(key, "its size or SHA-256 is not the recorded one")
	}
	plain, err := r.codec.Decode(dst, stored, limit)
	if err != nil {
		return nil, fmt.Errorf("decoding %s: %w", key, err)
	}
	return plain, nil
}

func damaged(key, why string) error {
	return protocol.Failf(protocol.CauseObjectDamaged, "%s is damaged: %s; restore the object from a copy of the store, or use another backup", key, why)
}
