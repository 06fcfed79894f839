package repository

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/clock"
)

// listingDelay is the longest pause before a listing is repeated. The pauses double, so a backup waits twice as long
// in all. Unlike the archiver's fencing, it can tolerate listings that lag.
const listingDelay = 4 * time.Second

func awaitListing(ctx context.Context, check func() error) error {
	for pause := listingDelay / 16; ; pause *= 2 {
		if err := store.Retry(ctx, check); !errors.Is(err, store.ErrUnlisted) || pause > listingDelay || !clock.Sleep(ctx, pause) {
			return err
		}
	}
}

// CheckListed fails unless a recovery would find this archive. Init must have run.
func (r *Repository) CheckListed(ctx context.Context) error {
	return awaitListing(ctx, func() error { return store.CheckListed(ctx, r.store, r.key("")) })
}

// Complete is PutManifest for a backup that can be listed and read back. The parts are checked first, so that a backup
// with unusable parts never exists.
func (r *Repository) Complete(ctx context.Context, m format.Manifest) (string, error) {
	if err := r.checkParts(ctx, m); err != nil {
		return "", err
	}
	sum, err := r.PutManifest(ctx, m)
	if err != nil {
		return "", err
	}
	return sum, r.checkManifest(ctx, m.ID)
}

// ReadBack makes the checks of Complete for a backup whose manifest is stored.
func (r *Repository) ReadBack(ctx context.Context, m format.Manifest) error {
	if err := r.checkParts(ctx, m); err != nil {
		return err
	}
	return r.checkManifest(ctx, m.ID)
}

// checkParts lists all parts, and downloads and decrypts the first and the last.
func (r *Repository) checkParts(ctx context.Context, m format.Manifest) error {
	if len(m.Parts) == 0 {
		return nil
	}
	if err := awaitListing(ctx, func() error { return r.listParts(ctx, m) }); err != nil {
		return err
	}
	plain := r.parts.get(m.Parts[0].Size) // The upload has left its buffers idle.
	defer r.parts.put(plain)
	for _, n := range slices.Compact([]int{0, len(m.Parts) - 1}) {
		if _, err := r.Part(ctx, plain, m.ID, n, m.Parts[n]); err != nil {
			return fmt.Errorf("reading the backup back: %w", err)
		}
	}
	return nil
}

func (r *Repository) listParts(ctx context.Context, m format.Manifest) error {
	objects, err := r.list(ctx, format.BaseDir(m.ID), store.Shallow)
	if err != nil {
		return err
	}
	sizes := make(map[string]int64, len(objects))
	for _, o := range objects {
		sizes[o.Key] = o.Size
	}
	for n, p := range m.Parts {
		key := format.PartKey(m.ID, n)
		size, listed := sizes[key]
		if listed && size == p.Size {
			continue
		}
		// The listing may lag, or give the size after the server's own encryption. The content decides.
		if _, err := r.Part(ctx, nil, m.ID, n, p); err != nil {
			return fmt.Errorf("reading the backup back: %w", err)
		}
		if !listed {
			return store.Unlisted(r.store, r.key(key))
		}
	}
	return nil
}

func (r *Repository) checkManifest(ctx context.Context, id string) error {
	if err := awaitListing(ctx, func() error { return store.CheckListed(ctx, r.store, r.key(format.BaseDir(id))) }); err != nil {
		return err
	}
	if _, err := r.Manifest(ctx, id); err != nil {
		return fmt.Errorf("reading the backup back: %w", err)
	}
	return nil
}
