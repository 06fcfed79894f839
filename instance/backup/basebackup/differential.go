package basebackup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/pack"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// claimBase chooses the full backup before the copy, so that it is not deleted meanwhile.
func (b *taker) claimBase(ctx context.Context) error {
	if !b.job.Differential {
		return nil
	}
	return b.orFull(store.Retry(ctx, func() error {
		base, err := b.repo.ClaimBase(ctx, b.job.ID)
		b.base = &base
		return err
	}))
}

// orFull makes the backup a full one if the error means that it cannot be differential. It returns any other error.
func (b *taker) orFull(err error) error {
	noBase, is := errors.AsType[*repository.NoBaseError](err)
	if !is {
		return err
	}
	b.work.Log.Info("taking a full backup instead of a differential one", "reason", noBase.Because)
	b.base, b.manifest.FullBecause = nil, noBase.Because
	return nil
}

func (b *taker) uploadDifference(ctx context.Context, files pack.Listing) error {
	spool, err := os.Create(filepath.Join(b.work.Dir, "changed-pages"))
	if err != nil {
		return fmt.Errorf("creating the list of changed pages: %w", err)
	}
	defer spool.Close()
	difference, err := files.Compare(ctx, pack.Comparison{
		Hashes: b.repo.Hashes(ctx, *b.base), Limit: b.base.DataSize / 2, Spool: spool,
		Compared: b.progress.Start(protocol.StepChecking, files.Size).Add,
	})
	if errors.Is(err, pack.ErrTooDifferent) {
		because := "the changed pages exceed half of the full backup " + b.base.ID
		if b.base.Instance != b.manifest.Instance {
			because += ", which was copied from another instance, " + b.base.Instance
		}
		return &repository.NoBaseError{Because: because}
	}
	if err == nil {
		err = difference.Pack(ctx, b.uploader())
	}
	if err == nil {
		// Hours may have passed, and the copy can still be stored whole.
		err = store.Retry(ctx, func() error { return b.repo.CheckBase(ctx, *b.base) })
	}
	if err == nil {
		b.manifest.Base = b.base.AsBase()
	}
	return err
}

// putHashes stores the next piece of a full backup's page hashes.
func (b *taker) putHashes(ctx context.Context, piece []byte) error {
	m := &b.manifest
	return store.Retry(ctx, func() error {
		stored, err := b.repo.PutHashes(ctx, m.ID, len(m.Hashes), piece)
		if err == nil {
			m.Hashes = append(m.Hashes, stored)
		}
		return err
	})
}

// protectBase ends a differential backup, and adds the new checksum of its full backup to the result.
func protectBase(ctx context.Context, repo *repository.Repository, r protocol.BackupResult) (protocol.BackupResult, error) {
	if r.BaseID == "" {
		return r, nil
	}
	err := store.Retry(ctx, func() (err error) {
		r.BaseSHA256, err = repository.ProtectBase(ctx, repo, r.BaseID)
		return err
	})
	return r, err
}

// withManifest completes a result with what a manifest records.
func withManifest(r protocol.BackupResult, m format.Manifest) protocol.BackupResult {
	r.GTIDs, r.ConsistentAt, r.Size, r.FullBecause = m.GTIDs, m.ConsistentAt, m.Size, m.FullBecause
	if m.Base != nil {
		r.BaseID = m.Base.ID
	}
	return r
}
