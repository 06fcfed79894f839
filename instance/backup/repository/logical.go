package repository

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// Logicals are the logical backups of an archive.
type Logicals struct{ r *Repository }

// LogicalsOf returns the logical backups of an archive. It makes no request.
func LogicalsOf(r *Repository) Logicals { return Logicals{r} }

// PutPart is Repository.PutPart for a file of a logical backup.
func (l Logicals) PutPart(ctx context.Context, id string, file format.LogicalFile, n int, plain []byte) (format.Part, error) {
	if err := checkNames(id); err != nil {
		return format.Part{}, err
	}
	return l.r.putEncoded(ctx, format.LogicalPartKey(id, file, n), plain, store.PutOptions{Bulk: true})
}

// Part reads and verifies one part of a file. The result reuses dst.
func (l Logicals) Part(ctx context.Context, dst []byte, m format.Logical, file format.LogicalFile, n int) ([]byte, error) {
	if err := l.r.requireKey("backup "+m.ID, m.Recipient); err != nil {
		return nil, err
	}
	parts := m.Files[file]
	if n >= len(parts) {
		return nil, damaged(format.LogicalManifestKey(m.ID), fmt.Sprintf("it does not describe part %d of %s", n, file))
	}
	key := format.LogicalPartKey(m.ID, file, n)
	stored, err := l.r.fetch(ctx, l.r.parts.get(parts[n].Size), key, parts[n])
	if err != nil {
		return nil, err
	}
	defer l.r.parts.put(stored)
	return l.r.decode(dst, key, stored, parts[n], format.MaxPart)
}

// Complete is Repository.Complete for a logical backup. It can be repeated.
func (l Logicals) Complete(ctx context.Context, m format.Logical) (sha256 string, err error) {
	if err := awaitListing(ctx, func() error { return l.listParts(ctx, m) }); err != nil {
		return "", err
	}
	for file, parts := range m.Files {
		for _, n := range slices.Compact([]int{0, len(parts) - 1}) {
			if _, err := l.Part(ctx, nil, m, file, n); err != nil {
				return "", fmt.Errorf("reading the backup back: %w", err)
			}
		}
	}
	m.Format, m.Recipient = format.Format, cmp.Or(m.Recipient, l.r.recipient())
	if sha256, err = put(ctx, l.r, format.LogicalManifestKey(m.ID), m, store.PutOptions{Immutable: true}); err != nil {
		return "", err
	}
	if _, err := l.Manifest(ctx, m.ID); err != nil {
		return "", fmt.Errorf("reading the backup back: %w", err)
	}
	return sha256, nil
}

// Check fails unless the repository has the backup's key and the store lists all its parts.
func (l Logicals) Check(ctx context.Context, m format.Logical) error {
	if err := l.r.requireKey("backup "+m.ID, m.Recipient); err != nil {
		return err
	}
	return store.Retry(ctx, func() error { return l.listParts(ctx, m) })
}

func (l Logicals) listParts(ctx context.Context, m format.Logical) error {
	objects, err := l.r.list(ctx, format.LogicalDir(m.ID), store.Shallow)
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
			if _, err := l.Part(ctx, nil, m, file, n); err != nil {
				return err
			}
			if !listed {
				return store.Unlisted(l.r.store, l.r.key(key))
			}
		}
	}
	return nil
}

// Manifest reads a logical backup's manifest; the cause is protocol.CauseObjectMissing if there is none.
func (l Logicals) Manifest(ctx context.Context, id string) (format.Logical, error) {
	if err := checkNames(id); err != nil {
		return format.Logical{}, err
	}
	key := format.LogicalManifestKey(id)
	m, err := get[format.Logical](ctx, l.r, key)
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

// List reads the manifests of all logical backups.
func (l Logicals) List(ctx context.Context) (all LogicalBackups, err error) {
	objects, err := l.r.list(ctx, format.LogicalPrefix, store.Shallow)
	if err != nil {
		return all, err
	}
	for _, id := range directories(objects, format.LogicalPrefix) {
		switch m, err := l.Manifest(ctx, id); protocol.CauseOf(err) {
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
func (all LogicalBackups) Has(id string) bool {
	return slices.ContainsFunc(all.Complete, func(m format.Logical) bool { return id == "" || m.ID == id }) ||
		slices.ContainsFunc(all.Unreadable, func(u format.Unreadable) bool { return id == "" || u.ID == id })
}
