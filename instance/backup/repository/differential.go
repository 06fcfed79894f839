package repository

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"slices"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// NoBaseError is why a backup cannot be differential. A full one can still be stored.
type NoBaseError struct{ Because string }

func (e *NoBaseError) Error() string { return e.Because }

func noBase(format string, args ...any) error {
	return &NoBaseError{Because: fmt.Sprintf(format, args...)}
}

// baseLost turns an error about one of a full backup's objects into a NoBaseError.
func baseLost(id string, err error) error {
	if unreadable(err) {
		return noBase("the full backup %s cannot be read: %v", id, err)
	}
	return err
}

// ClaimBase returns the full backup for a differential one, or a NoBaseError. From then on, neither Prune nor Delete
// removes it while the differential backup runs or exists.
func (r *Repository) ClaimBase(ctx context.Context, backupID string) (format.Manifest, error) {
	if err := checkNames(backupID); err != nil {
		return format.Manifest{}, err
	}
	c, err := r.withoutIndex(ctx)
	id := c.NewestFull()
	switch {
	case err != nil:
		return format.Manifest{}, err
	case id == "":
		return format.Manifest{}, noBase("the store has no full backup")
	case c.Expired.IsDeleted(id):
		return format.Manifest{}, noBase("the full backup %s was deleted", id)
	}
	base, err := r.Manifest(ctx, id)
	switch {
	case err != nil:
		return base, baseLost(id, err)
	case len(base.Hashes) == 0:
		return base, noBase("the full backup %s is from an earlier version and has no page hashes", id)
	case base.Recipient != r.recipient():
		// Otherwise new backups would depend on a key that is being retired.
		return base, noBase("encryptionKey has changed since the full backup %s", id)
	}
	key := format.Need{ID: backupID, BaseID: id}.Key()
	if err := r.store.Put(ctx, r.key(key), []byte(id+"\n"), store.PutOptions{}); err != nil {
		return base, fmt.Errorf("writing %s: %w", key, err)
	}
	return base, r.CheckBase(ctx, base)
}

// CheckBase returns a NoBaseError if a full backup is no longer complete. It lists the parts, and reads the last one and
// a few that were modified after the backup.
func (r *Repository) CheckBase(ctx context.Context, base format.Manifest) error {
	base.PartCount = len(base.Parts)
	v, inspector := newInventory([]format.Manifest{base}), r.Inspector()
	var parts []store.Object
	var finished store.Object
	err := r.take(ctx, v, format.BaseDir(base.ID), func(o store.Object) {
		if _, n, is := format.ParsePartKey(o.Key); is && n < base.PartCount {
			parts = append(parts, o)
		} else if o.Key == format.HashesKey(base.ID, len(base.Hashes)-1) {
			finished = o
		}
	})
	if err != nil {
		return err
	}
	slices.SortFunc(parts, func(a, b store.Object) int { return b.Modified.Compare(a.Modified) })
	for _, o := range parts[:min(len(parts), maxRereads)] {
		if !o.Modified.After(finished.Modified) {
			break
		}
		if err := r.verify(ctx, o.Key); err != nil {
			return baseLost(base.ID, err)
		}
	}
	fault, err := inspector.base(ctx, v, base, true)
	if fault != nil {
		return baseLost(base.ID, fault)
	}
	return err
}

// ProtectBase raises the format in the envelope of a full backup's manifest, and returns the SHA-256 of the object as it
// is stored then. An older version deletes a backup of a Cluster that is gone without reading archive.json. Call it as
// the last step of a differential backup, so that one that fails leaves the full backup's checksum as it is.
func ProtectBase(ctx context.Context, r *Repository, id string) (string, error) {
	key := format.ManifestKey(id)
	stored, err := r.read(ctx, nil, key, store.Range{}, maxDocument)
	var e envelope
	if err == nil {
		_, e, err = unmarshal[format.Manifest](ctx, r, key, stored)
	}
	if err != nil || e.Format >= format.FormatBases {
		return describe(stored).SHA256, err
	}
	e.Format = format.FormatBases
	line, err := json.Marshal(e)
	if line = append(line, '\n'); err == nil {
		err = r.store.Put(ctx, r.key(key), line, store.PutOptions{})
	}
	switch {
	case protocol.CauseOf(err) == protocol.CauseStoreLocked: // Nothing can delete a locked one.
		return describe(stored).SHA256, nil
	case err != nil:
		return "", fmt.Errorf("writing %s: %w", key, err)
	}
	return describe(line).SHA256, nil
}

// PutHashes compresses, encrypts and stores piece n of a full backup's page hashes. Every differential backup reads
// them, so they do not get the storage class of the parts.
func (r *Repository) PutHashes(ctx context.Context, backupID string, n int, plain []byte) (format.Part, error) {
	if err := checkNames(backupID); err != nil {
		return format.Part{}, err
	}
	return r.putEncoded(ctx, format.HashesKey(backupID, n), plain, store.PutOptions{})
}

// Hashes yields the verified pieces of a full backup's page hashes. A lost one gives a NoBaseError.
func (r *Repository) Hashes(ctx context.Context, base format.Manifest) iter.Seq2[[]byte, error] {
	const ahead = 2 // Comparing a piece takes far longer than reading it.
	return store.FetchAhead(ctx, ahead, store.Numbers(0, len(base.Hashes)), func(ctx context.Context, n int) (data []byte, err error) {
		key := format.HashesKey(base.ID, n)
		err = store.Retry(ctx, func() (err error) {
			data, err = r.fetch(ctx, nil, key, base.Hashes[n])
			return err
		})
		if err == nil {
			data, err = r.decode(nil, key, data, base.Hashes[n], format.MaxPart)
		}
		return data, baseLost(base.ID, err)
	})
}

// withParts returns a catalog's base backup with its Parts, and with those of its full backup.
func withParts(ctx context.Context, r *Repository, m format.Manifest) (format.Manifest, error) {
	stored, err := r.openManifest(ctx, m.ID)
	if m.Parts = stored.Parts; err != nil || m.Base == nil {
		return m, err
	}
	full, err := r.openManifest(ctx, m.Base.ID)
	m.Base = new(*m.Base)
	m.Base.Parts = full.Parts
	return m, err
}

// retained returns the catalog of only a backup that has expired and is still kept. It restores as it is:
// its binary logs may be gone.
func retained(ctx context.Context, r *Repository, c format.Catalog, id string, t protocol.Target) (format.Catalog, error) {
	if t.Kind != protocol.TargetImmediate {
		return c, protocol.Failf(protocol.CauseBackupNotFound,
			"backup %s has left the recovery window and is kept without binary logs: use targetImmediate, or a later backup", id)
	}
	m, err := r.Manifest(ctx, id)
	m.Parts, m.PartCount = nil, len(m.Parts)
	return format.Catalog{Info: c.Info, Bases: []format.Manifest{m}}.Named(), err
}

// full returns the fault of a differential backup's base, or nil. The base may have expired, so its manifest is read too.
func (i *Inspector) full(ctx context.Context, v *inventory, m format.Manifest, sample bool) (*protocol.Failure, error) {
	if key := format.ManifestKey(m.Base.ID); !i.sampled[key] && v.hasDocument(key) {
		if err := i.note(key, i.r.verify(ctx, key)); err != nil {
			return nil, err
		}
		i.sampled[key] = true
	}
	fault, err := i.base(ctx, v, m.Full(), sample)
	if fault == nil {
		return nil, err
	}
	message := fmt.Sprintf("differential backup %s needs the full backup %s: %s", m.ID, m.Base.ID, fault.Message)
	if fault.Cause == protocol.CauseObjectMissing {
		message += "; restore it from a copy of the store, or take a full backup"
	}
	return &protocol.Failure{Cause: fault.Cause, Message: message}, nil
}
