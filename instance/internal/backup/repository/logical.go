package repository

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/internal/backup/format"
	"cnmsql.co/operator/instance/internal/backup/store"
	"cnmsql.co/operator/instance/internal/backup/transfer"
	"cnmsql.co/operator/instance/protocol"
)

// PutLogicalPart is PutPart for a file of a logical backup.
func (r *Repository) PutLogicalPart(ctx context.Context, id string, file format.LogicalFile, n int, plain []byte) (format.Part, error) {
	if err := checkNames(id); err != nil {
		return format.Part{}, err
	}
	return r.putEncoded(ctx, format.LogicalPartKey(id, file, n), plain, store.PutOptions{Bulk: true})
}

// LogicalPart reads and verifies one part of a file. The result reuses dst.
func (r *Repository) LogicalPart(ctx context.Context, dst []byte, m format.Logical, file format.LogicalFile, n int) ([]byte, error) {
	parts := m.Files[file]
	if n >= len(parts) {
		return nil, damaged(format.LogicalManifestKey(m.ID), fmt.Sprintf("it does not describe part %d of %s", n, file))
	}
	key := format.LogicalPartKey(m.ID, file, n)
	stored, err := r.fetch(ctx, r.parts.get(parts[n].Size), key, parts[n])
	if err != nil {
		return nil, err
	}
	defer r.parts.put(stored)
	return r.decode(dst, key, stored, parts[n], format.MaxPart)
}

// CompleteLogical is Complete for a logical backup. It can be repeated.
func (r *Repository) CompleteLogical(ctx context.Context, m format.Logical) (sha256 string, err error) {
	if err := awaitListing(ctx, func() error { return r.listLogicalParts(ctx, m) }); err != nil {
		return "", err
	}
	for file, parts := range m.Files {
		for _, n := range slices.Compact([]int{0, len(parts) - 1}) {
			if _, err := r.LogicalPart(ctx, nil, m, file, n); err != nil {
				return "", fmt.Errorf("reading the backup back: %w", err)
			}
		}
	}
	m.Format, m.Recipient = format.Format, cmp.Or(m.Recipient, r.recipient())
	if sha256, err = put(ctx, r, format.LogicalManifestKey(m.ID), m, store.PutOptions{Immutable: true}); err != nil {
		return "", err
	}
	if _, err := r.Logical(ctx, m.ID); err != nil {
		return "", fmt.Errorf("reading the backup back: %w", err)
	}
	return sha256, nil
}

// CheckLogical fails unless the repository has the backup's key and the store lists all its parts.
func (r *Repository) CheckLogical(ctx context.Context, m format.Logical) error {
	if !r.opens(m.Recipient) {
		return protocol.Failf(protocol.CauseWrongEncryptionKey,
			"backup %s is encrypted for %s, and encryptionKey has no such identity; add it below the current one", m.ID, m.Recipient)
	}
	return transfer.Retry(ctx, func() error { return r.listLogicalParts(ctx, m) })
}

func (r *Repository) listLogicalParts(ctx context.Context, m format.Logical) error {
	objects, err := r.list(ctx, format.LogicalDir(m.ID), store.Shallow)
	if err != nil {
		return err
	}
	sizes := make(map[string]int64, len(objects))
	for _, o := range objects {
		sizes[o.Key] = o.Size
	}
	for file, parts := range m.Files {
		for n, p := range parts {
			key := format.LogicalPartKey(m.ID, file, n)
			size, listed := sizes[key]
			if listed && size == p.Size {
				continue
			}
			// As for a base backup, the content decides.
			if _, err := r.LogicalPart(ctx, nil, m, file, n); err != nil {
				return err
			}
			if !listed {
				return store.Unlisted(r.store, r.key(key))
			}
		}
	}
	return nil
}

// Logical reads a logical backup's manifest; the cause is protocol.CauseObjectMissing if there is none.
func (r *Repository) Logical(ctx context.Context, id string) (format.Logical, error) {
	if err := checkNames(id); err != nil {
		return format.Logical{}, err
	}
	key := format.LogicalManifestKey(id)
	m, err := get[format.Logical](ctx, r, key)
	if err == nil && (m.ID != id || m.PartSize <= 0 || m.PartSize > format.MaxPart) {
		err = damaged(key, fmt.Sprintf("it describes backup %s, with parts of %d bytes", m.ID, m.PartSize))
	}
	return m, err
}

// LogicalBackups is the content of logical/.
type LogicalBackups struct {
	// Complete is oldest first.
	Complete   []format.Logical
	Unreadable []format.Unreadable
	// unfinished are the IDs without a manifest.
	unfinished []string
}

// LogicalBackups reads the manifests of all logical backups.
func (r *Repository) LogicalBackups(ctx context.Context) (all LogicalBackups, err error) {
	objects, err := r.list(ctx, format.LogicalPrefix, store.Shallow)
	if err != nil {
		return all, err
	}
	for _, id := range directories(objects, format.LogicalPrefix) {
		switch m, err := r.Logical(ctx, id); protocol.CauseOf(err) {
		case "":
			all.Complete = append(all.Complete, m)
		case protocol.CauseObjectMissing:
			all.unfinished = append(all.unfinished, id)
		case protocol.CauseObjectDamaged, protocol.CauseUnknownFormat:
			all.Unreadable = append(all.Unreadable, format.Unreadable{ID: id, Failure: *protocol.FailureOf(err)})
		default:
			return all, err
		}
	}
	slices.SortFunc(all.Complete, func(a, b format.Logical) int {
		return cmp.Or(a.ConsistentAt.Compare(b.ConsistentAt), cmp.Compare(a.ID, b.ID))
	})
	return all, nil
}

// Has reports whether a backup has a manifest, readable or not. An empty ID stands for any backup.
func (l LogicalBackups) Has(id string) bool {
	return slices.ContainsFunc(l.Complete, func(m format.Logical) bool { return id == "" || m.ID == id }) ||
		slices.ContainsFunc(l.Unreadable, func(u format.Unreadable) bool { return id == "" || u.ID == id })
}
