package basebackup

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/logical"
	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// TakeLogical copies the donor as Take does, and dumps the copy. So the dump is consistent whatever DDL runs, holds no
// snapshot on the donor, and needs no account that may read tables over the network.
func TakeLogical(ctx context.Context, repo *repository.Repository, space scratch.Scratch, job protocol.BackupJob, progress store.ReportProgress) (protocol.BackupResult, error) {
	if err := repo.Init(ctx); err != nil {
		return protocol.BackupResult{}, err
	}
	if err := repo.CheckListed(ctx); err != nil {
		return protocol.BackupResult{}, err
	}
	var warnings []string
	m, err := repository.LogicalsOf(repo).Manifest(ctx, job.ID)
	if protocol.CauseOf(err) == protocol.CauseObjectMissing {
		m, warnings, err = (&taker{repo: repo, job: job, progress: progress}).dumpCopy(ctx, space)
	}
	if err != nil {
		return protocol.BackupResult{}, err
	}
	result := protocol.BackupResult{GTIDs: m.GTIDs, ConsistentAt: m.ConsistentAt, Size: m.Size, Warning: format.Summary(warnings)}
	err = store.Retry(ctx, func() (err error) {
		result.SHA256, err = repository.LogicalsOf(repo).Complete(ctx, m)
		return err
	})
	return result, err
}

func (b *taker) copyDonor(ctx context.Context, space scratch.Scratch) (err error) {
	b.progress.Start(protocol.StepInitialising, 0)
	if b.work, err = space.Prepare(ctx, b.job.Server); err != nil {
		return err
	}
	if b.copyDir = filepath.Join(b.work.Dir, "copy"); b.work.Dialect.DataTools() == nil {
		return b.clone(ctx)
	}
	b.tools = mariabackup.Tools{Dialect: b.work.Dialect, Reaper: b.work.Reaper, Program: space.Program, PrepareMemory: space.Memory.BufferPool(), Log: b.work.Log}
	return b.stream(ctx)
}

func (b *taker) dumpCopy(ctx context.Context, space scratch.Scratch) (m format.Logical, warnings []string, err error) {
	if err := b.copyDonor(ctx, space); err != nil {
		return m, nil, err
	}
	b.progress.Start(protocol.StepRestarting, 0)
	if err := os.RemoveAll(b.work.DataDir); err != nil {
		return m, nil, fmt.Errorf("removing the empty server: %w", err)
	}
	s, err := b.work.Start(ctx, "--datadir="+b.copyDir, "--max-allowed-packet=1G")
	if err != nil {
		return m, nil, fmt.Errorf("the clone of %s: %w", b.job.Donor.Instance, err)
	}
	defer s.Kill()
	if err := recovery.CheckKeys(ctx, s, b.work.Dialect.Replay()); err != nil {
		return m, nil, err
	}
	if err := b.work.SetTimeZone(ctx, s); err != nil {
		return m, nil, err
	}
	m = format.Logical{ID: b.job.ID, Name: b.job.Name, Instance: b.job.Donor.Instance, Server: b.work.Server, ConsistentAt: b.manifest.ConsistentAt}
	// A stream has its position, and a clone has it in its data.
	if m.GTIDs = b.manifest.GTIDs; b.work.Dialect.DataTools() == nil {
		if m.GTIDs, err = s.Executed(ctx); err != nil {
			return m, nil, err
		}
	}
	m, warnings, err = logical.Save(ctx, b.repo, m, logical.SaveOptions{
		Source: s.DB, Dialect: b.work.Dialect, Databases: b.job.Logical.Databases, Progress: b.progress,
	})
	for _, warning := range warnings {
		b.work.Log.Info("the backup is incomplete", "warning", warning)
	}
	return m, warnings, s.Explain(ctx, err)
}
