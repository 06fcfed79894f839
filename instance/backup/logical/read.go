package logical

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/internal/protocol"
)

// Find returns a logical backup whose parts are in the store: the newest one if backupID is empty. It never falls back
// on an older one.
func Find(ctx context.Context, repo *repository.Repository, backupID string) (m format.Logical, err error) {
	if backupID == "" {
		m, err = newest(ctx, repo)
	} else if m, err = repository.LogicalsOf(repo).Manifest(ctx, backupID); protocol.CauseOf(err) == protocol.CauseObjectMissing {
		err = protocol.Failf(protocol.CauseBackupNotFound, "the archive has no logical backup %s: check backupID", backupID)
	}
	if err != nil {
		return m, err
	}
	if err := repository.LogicalsOf(repo).Check(ctx, m); err != nil {
		return m, fmt.Errorf("logical backup %s: %w", m.ID, err)
	}
	return m, nil
}

func newest(ctx context.Context, repo *repository.Repository) (format.Logical, error) {
	switch all, err := repository.LogicalsOf(repo).List(ctx); {
	case err != nil:
		return format.Logical{}, err
	case len(all.Unreadable) > 0:
		return format.Logical{}, fmt.Errorf("set backupID, because the newest logical backup is not known: %w", &all.Unreadable[0].Failure)
	case len(all.Complete) == 0:
		return format.Logical{}, protocol.Failf(protocol.CauseBackupNotFound, "the archive has no logical backup: take a Backup with method logical")
	default:
		return all.Complete[len(all.Complete)-1], nil
	}
}

// file reads one file of a backup, and keeps the part that it read last.
type file struct {
	repo     *repository.Repository
	manifest format.Logical
	name     format.LogicalFile
	// meter shows an outage of the store.
	meter *store.Meter

	data []byte
	// held is the number of the part in data, plus one.
	held int
}

func (f *file) part(ctx context.Context, n int) ([]byte, error) {
	if f.held == n+1 {
		return f.data, nil
	}
	f.held = 0
	err := f.meter.Resume(ctx, func() (bool, error) {
		data, err := repository.LogicalsOf(f.repo).Part(ctx, f.data[:0], f.manifest, f.name, n)
		if err == nil {
			f.data, f.held = data, n+1
		}
		return false, err
	})
	return f.data, err
}

func (f *file) writeTo(ctx context.Context, w io.Writer) error {
	for n := range max(len(f.manifest.Files[f.name]), 1) { // no file is empty
		data, err := f.part(ctx, n)
		if err != nil {
			return err
		}
		if _, err := w.Write(data); err != nil {
			return err
		}
	}
	return nil
}

type readFunc func(p []byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

// section returns a range of the file. It ends early if the file does.
func (f *file) section(ctx context.Context, offset, length int64) io.Reader {
	size := f.manifest.PartSize
	return io.LimitReader(readFunc(func(p []byte) (int, error) {
		if offset < 0 || offset/size >= int64(len(f.manifest.Files[f.name])) {
			return 0, io.EOF
		}
		data, err := f.part(ctx, int(offset/size))
		if err != nil {
			return 0, err
		}
		if offset%size >= int64(len(data)) {
			return 0, io.EOF
		}
		n := copy(p, data[offset%size:])
		offset += int64(n)
		return n, nil
	}), length)
}

// Copy writes one file of a backup.
func Copy(ctx context.Context, repo *repository.Repository, m format.Logical, name format.LogicalFile, w io.Writer, meter *store.Meter) error {
	return (&file{repo: repo, manifest: m, name: name, meter: meter}).writeTo(ctx, w)
}

// ReadContents reads the description of a backup's scripts.
func ReadContents(ctx context.Context, repo *repository.Repository, m format.Logical, meter *store.Meter) (c dump.Contents, err error) {
	f := &file{repo: repo, manifest: m, name: format.ContentsFile, meter: meter}
	err = json.NewDecoder(f.section(ctx, 0, m.DataSize)).Decode(&c)
	if protocol.CauseOf(err) == protocol.CauseOther && ctx.Err() == nil {
		err = protocol.Failf(protocol.CauseObjectDamaged, "reading %s of backup %s: %v; use another backup", f.name, m.ID, err)
	}
	if err != nil {
		return c, err
	}
	warning, err := repo.Warning(ctx)
	if warning != "" {
		c.Warnings = append([]string{strings.TrimSuffix(warning, ".")}, c.Warnings...)
	}
	return c, err
}
