package repository

import (
	"context"
	"fmt"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// maxStoredPart allows for incompressible data and the overhead of encryption.
const maxStoredPart = format.MaxPart + 1<<20

// PutPart compresses, encrypts and stores one part of a base backup. It replaces the part of an earlier attempt.
func (r *Repository) PutPart(ctx context.Context, backupID string, n int, plain []byte) (format.Part, error) {
	if err := checkNames(backupID); err != nil {
		return format.Part{}, err
	}
	return r.putEncoded(ctx, format.PartKey(backupID, n), plain, store.PutOptions{Bulk: true})
}

func (r *Repository) putEncoded(ctx context.Context, key string, plain []byte, o store.PutOptions) (format.Part, error) {
	stored, err := r.codec.Encode(r.parts.get(int64(len(plain))), plain)
	if err == nil {
		err = r.store.Put(ctx, r.key(key), stored, o)
	}
	if err != nil {
		// The buffer is not recycled: a failed request may still be reading it.
		return format.Part{}, fmt.Errorf("writing %s: %w", key, err)
	}
	defer r.parts.put(stored)
	return describe(stored), nil
}

// Part reads and verifies one part. The result reuses dst.
func (r *Repository) Part(ctx context.Context, dst []byte, backupID string, n int, p format.Part) ([]byte, error) {
	key := format.PartKey(backupID, n)
	stored, err := r.fetch(ctx, r.parts.get(p.Size), key, p)
	if err != nil {
		return nil, err
	}
	defer r.parts.put(stored)
	return r.decode(dst, key, stored, p, format.MaxPart)
}

// maxChecksums bounds the text of a backup's checksums, in bytes. 200,000 tables with the longest names fit.
const maxChecksums = 256 << 20

// Checksums reads and verifies the table checksums of a backup that has them.
func Checksums(ctx context.Context, r *Repository, m format.Manifest) ([]byte, error) {
	key := format.PartKey(m.ID, len(m.Parts))
	stored, err := r.fetch(ctx, nil, key, *m.Checksums)
	if err != nil {
		return nil, err
	}
	return r.decode(nil, key, stored, *m.Checksums, maxChecksums)
}

// fetch reads a part as it is stored. The result reuses dst.
func (r *Repository) fetch(ctx context.Context, dst []byte, key string, p format.Part) ([]byte, error) {
	if p.Size <= 0 || p.Size > maxStoredPart {
		return nil, damaged(key, fmt.Sprintf("its manifest gives it a size of %d bytes", p.Size))
	}
	return r.read(ctx, dst, key, store.Range{Length: p.Size}, p.Size)
}

// PutManifest makes a base backup exist, and returns the SHA-256 of the manifest's object. It first raises the
// archive's format if the backup needs that.
func (r *Repository) PutManifest(ctx context.Context, m format.Manifest) (string, error) {
	if err := checkNames(m.ID); err != nil {
		return "", err
	}
	if m.Format, m.Recipient = m.Version(), r.recipient(); m.Format > format.Format {
		if err := r.InitFormat(ctx, m.Format); err != nil {
			return "", err
		}
	}
	return put(ctx, r, format.ManifestKey(m.ID), m, store.PutOptions{Immutable: true})
}

// Manifest reads a base backup's manifest; the cause is protocol.CauseObjectMissing if there is none.
func (r *Repository) Manifest(ctx context.Context, id string) (format.Manifest, error) {
	if err := checkNames(id); err != nil {
		return format.Manifest{}, err
	}
	key := format.ManifestKey(id)
	m, err := get[format.Manifest](ctx, r, key)
	switch {
	case err != nil:
		return m, err
	case m.ID != id:
		return m, damaged(key, "it describes backup "+m.ID)
	case m.Method != format.MethodClone && m.Method != format.MethodMariaDBBackup && m.Method != format.MethodVolumeSnapshot:
		return m, protocol.Failf(protocol.CauseUnknownFormat, "%s was taken with method %q, which this version cannot restore: upgrade the operator", key, m.Method)
	}
	return m, nil
}

// openManifest is Manifest for a reader of the parts.
func (r *Repository) openManifest(ctx context.Context, id string) (format.Manifest, error) {
	m, err := r.Manifest(ctx, id)
	if err != nil {
		return m, err
	}
	return m, r.requireKey("backup "+id, m.Recipient)
}

// ManifestSHA256 is what PutManifest returned for a manifest.
func (r *Repository) ManifestSHA256(m format.Manifest) (string, error) {
	line, err := marshal(r, format.ManifestKey(m.ID), m)
	return describe(line).SHA256, err
}
