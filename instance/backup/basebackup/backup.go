package basebackup

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"sync"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/backup/pack"
	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// Take takes a base backup. If an earlier attempt completed it, Take reports that one.
func Take(ctx context.Context, repo *repository.Repository, space scratch.Scratch, job protocol.BackupJob, progress store.ReportProgress) (protocol.BackupResult, error) {
	if err := repo.Init(ctx); err != nil {
		return protocol.BackupResult{}, err
	}
	if err := repo.CheckListed(ctx); err != nil {
		return protocol.BackupResult{}, err
	}
	switch m, err := repo.Manifest(ctx, job.ID); {
	case err == nil:
		if err := repo.ReadBack(ctx, m); err != nil {
			return protocol.BackupResult{}, err
		}
		sum, err := repo.ManifestSHA256(m)
		if err != nil {
			return protocol.BackupResult{}, err
		}
		return protectBase(ctx, repo, withManifest(protocol.BackupResult{SHA256: sum}, m))
	case protocol.CauseOf(err) != protocol.CauseObjectMissing:
		return protocol.BackupResult{}, err
	}
	progress.Start(protocol.StepInitialising, 0)
	w, err := space.Prepare(ctx, job.Server)
	if err != nil {
		return protocol.BackupResult{}, err
	}
	b := &taker{repo: repo, job: job, progress: progress, work: w, copyDir: filepath.Join(w.Dir, "copy")}
	b.manifest = format.Manifest{
		ID: job.ID, Name: job.Name, Instance: job.Donor.Instance, Method: format.MethodClone, Server: w.Server, StartedAt: time.Now().UTC(),
		DonorChosenAt: job.DonorChosenAt, Origins: job.Origins,
	}
	if job.Snapshot != nil {
		return b.takeSnapshot(ctx)
	}
	copyDonor, describe := b.clone, b.describe
	if w.Dialect.DataTools() != nil {
		b.tools = mariabackup.Tools{Dialect: w.Dialect, Reaper: w.Reaper, Program: space.Program, PrepareMemory: w.Memory.BufferPool(), Log: w.Log}
		copyDonor, describe = b.stream, b.adoptPosition
	}
	inspect := func(ctx context.Context) error { return b.inspect(ctx, describe) }
	for _, step := range []func(context.Context) error{b.claimBase, copyDonor, inspect, b.upload, b.commit} {
		if err := step(ctx); err != nil {
			return protocol.BackupResult{}, err
		}
	}
	return protectBase(ctx, repo, b.result)
}

// taker is one attempt at a backup. Each step fills in more of the manifest and the result.
type taker struct {
	repo     *repository.Repository
	job      protocol.BackupJob
	progress store.ReportProgress
	work     scratch.Workspace
	copyDir  string
	tools    mariabackup.Tools

	// base is the full backup to compare with; nil if this one is full.
	base      *format.Manifest
	manifest  format.Manifest
	checksums recovery.Checksums
	result    protocol.BackupResult
}

// inspect starts the copy, which proves that it recovers, and reads what it holds.
func (b *taker) inspect(ctx context.Context, describe func(context.Context, *scratch.Server) error) error {
	b.progress.Start(protocol.StepRestarting, 0)
	if err := os.RemoveAll(b.work.DataDir); err != nil {
		return fmt.Errorf("removing the empty server: %w", err)
	}
	s, err := b.work.Start(ctx, "--datadir="+b.copyDir)
	if err != nil {
		return fmt.Errorf("the clone of %s: %w", b.job.Donor.Instance, err)
	}
	defer s.Kill()
	if err := describe(ctx, s); err != nil {
		return err
	}
	if err := b.checkKeyring(ctx, s); err != nil {
		return err
	}
	if err := b.warnOfEngines(ctx, s); err != nil {
		return err
	}
	if b.manifest.GTIDs, err = s.Executed(ctx); err != nil {
		return err
	}
	// This server has the Cluster's parameters.
	if b.manifest.Settings, err = recovery.ReadSettings(ctx, s, b.work.Dialect.Replay()); err != nil {
		return err
	}
	// A replica's copy has its channel, with the source's address and password.
	if err := s.ForgetChannels(ctx); err != nil {
		return fmt.Errorf("removing the donor's replication settings: %w", err)
	}
	if b.job.Checksums {
		if b.checksums, err = recovery.ReadChecksums(ctx, s, b.progress); err != nil {
			return err
		}
	}
	return s.Shutdown(ctx)
}

// describe reads the donor's binary log file.
func (b *taker) describe(ctx context.Context, s *scratch.Server) error {
	status, err := s.Rows(ctx, "SELECT BINLOG_FILE FROM performance_schema.clone_status")
	if err != nil {
		return fmt.Errorf("reading the status of the clone: %w", err)
	}
	if len(status) > 0 && status[0]["BINLOG_FILE"] != "" {
		// A clone is consistent at one position, so it begins and ends in the same file.
		b.result.EndBinlog = path.Base(status[0]["BINLOG_FILE"])
		b.result.BeginBinlog = b.result.EndBinlog
	}
	return nil
}

// warnOfEngines names the tables that lost their rows.
func (b *taker) warnOfEngines(ctx context.Context, s *scratch.Server) error {
	tables, err := s.Rows(ctx, recovery.AllTables+" AND "+b.work.Dialect.Replay().NotCopied+" ORDER BY 1, 2")
	if err != nil || len(tables) == 0 {
		return err
	}
	names := make([]string, len(tables))
	for i, t := range tables {
		names[i] = fmt.Sprintf("%s.%s (%s)", t["db"], t["name"], t["engine"])
	}
	fact := "the backup has no rows of"
	if b.job.Snapshot != nil {
		fact = "a snapshot may lack rows of"
	}
	b.result.Warning = fmt.Sprintf("%s tables that are not InnoDB: %s; convert them with ALTER TABLE ... ENGINE = InnoDB, "+
		"then take a backup", fact, shortlist.Of(names))
	b.manifest.NotCopied = b.result.Warning
	return nil
}

// regenerated reports whether a server creates this file of its data directory by itself. Such files identify one
// server, or only waste space.
func regenerated(name string) bool {
	for _, pattern := range []string{
		"auto.cnf", "mysqld-auto.cnf", "*.pem", "ibtmp1", "*.dblwr", "#clone", "#innodb_temp", "#innodb_redo/*_tmp",
		// mariadb-backup describes its copy in these. A later copy of the restored server must not find them.
		"mariadb_backup_*_info", "mariadb_backup_info", "mariadb_backup_checkpoints", "xtrabackup_*_info", "xtrabackup_info",
		"xtrabackup_checkpoints", "xtrabackup_binlog_pos_innodb", "backup-my.cnf", "cnmsql_position",
	} {
		if matches, _ := path.Match(pattern, name); matches {
			return true
		}
	}
	return false
}

func (b *taker) upload(ctx context.Context) error {
	files, err := pack.List(b.copyDir, regenerated)
	if err != nil {
		return err
	}
	m := &b.manifest
	m.DataSize = files.Size
	if b.base != nil {
		if err := b.orFull(b.uploadDifference(ctx, files)); err != nil || b.base != nil {
			return err
		}
	}
	return files.Pack(ctx, b.uploader(), b.putHashes)
}

// uploader starts the step that stores the parts.
func (b *taker) uploader() pack.Put {
	m := &b.manifest
	m.Parts, m.Size = nil, 0
	meter := b.progress.Start(protocol.StepUploading, m.DataSize)
	var mu sync.Mutex
	return func(ctx context.Context, p pack.Part) error {
		stored, err := b.put(ctx, p.Number, p.Data)
		if err != nil {
			return err
		}
		meter.Add(p.Covers)
		mu.Lock()
		defer mu.Unlock()
		for len(m.Parts) <= p.Number {
			m.Parts = append(m.Parts, format.Part{})
		}
		m.Parts[p.Number], m.Size = stored, m.Size+stored.Size
		return nil
	}
}

func (b *taker) put(ctx context.Context, n int, data []byte) (part format.Part, err error) {
	err = store.Retry(ctx, func() (err error) {
		part, err = b.repo.PutPart(ctx, b.job.ID, n, data)
		return err
	})
	return part, err
}

// commit stores the checksums and then the manifest.
func (b *taker) commit(ctx context.Context) error {
	m := &b.manifest
	if b.checksums != nil {
		text, err := json.Marshal(b.checksums)
		if err != nil {
			return fmt.Errorf("encoding the checksums: %w", err)
		}
		part, err := b.put(ctx, len(m.Parts), text)
		if err != nil {
			return err
		}
		m.Checksums = &part
	}
	b.result = withManifest(b.result, *m)
	return store.Retry(ctx, func() (err error) {
		b.result.SHA256, err = b.repo.Complete(ctx, *m)
		return err
	})
}
