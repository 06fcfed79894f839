package logical

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// partSize is small, because an import holds a part in the instance manager's memory.
const partSize = 8 << 20

// SaveOptions configures Save.
type SaveOptions struct {
	// Source is a physical copy of the donor, on which nothing writes.
	Source  *sql.DB
	Dialect *flavor.Dialect
	// Databases is empty for all.
	Databases []string
	Progress  store.ReportProgress
}

// Save dumps a server into the store, and returns the manifest with its files. Logicals.Complete makes the
// backup exist. The warnings name what it lacks.
func Save(ctx context.Context, repo *repository.Repository, m format.Logical, o SaveOptions) (_ format.Logical, warnings []string, err error) {
	meter := o.Progress.Start(protocol.StepDumping, 0)
	u := newUpload(m, func(n int, file format.LogicalFile, data []byte) (part format.Part, err error) {
		err = store.Retry(ctx, func() (err error) {
			part, err = repository.LogicalsOf(repo).PutPart(ctx, m.ID, file, n, data)
			return err
		})
		meter.Add(int64(len(data)))
		return part, err
	})
	contents, err := dump.Export(ctx, dump.ExportOptions{
		Source: o.Source, Dialect: o.Dialect, Databases: o.Databases,
		Schema: u.file(format.SchemaScript), Rows: u.file(format.RowScript), Objects: u.file(format.ObjectScript),
		Progress: func(percent int32) { meter.Update(func(p *protocol.Progress) { p.Percent = percent }) },
	})
	if err == nil {
		if err = json.NewEncoder(u.file(format.ContentsFile)).Encode(contents); err == nil {
			err = u.flush()
		}
	}
	if last := u.wait(); err == nil {
		err = last
	}
	if err != nil {
		return m, nil, fmt.Errorf("dumping: %w", err)
	}
	return u.manifest, contents.Warnings, nil
}

// upload cuts files, which are written one after the other, into parts. One part is stored while the next is filled.
type upload struct {
	manifest format.Logical
	put      func(n int, file format.LogicalFile, data []byte) (format.Part, error)

	current        format.LogicalFile
	filling, spare []byte
	// stored delivers the result of the part in spare. It is nil if there is none.
	stored chan error
}

func newUpload(m format.Logical, put func(int, format.LogicalFile, []byte) (format.Part, error)) *upload {
	m.Files, m.PartSize = map[format.LogicalFile][]format.Part{}, partSize
	return &upload{manifest: m, put: put, filling: make([]byte, 0, partSize), spare: make([]byte, 0, partSize)}
}

// fileWriter writes one file of an upload.
type fileWriter struct {
	u    *upload
	name format.LogicalFile
}

func (u *upload) file(name format.LogicalFile) fileWriter { return fileWriter{u, name} }

func (w fileWriter) Write(p []byte) (int, error) {
	u := w.u
	for rest := p; len(rest) > 0; {
		if u.current != w.name || len(u.filling) == partSize {
			if err := u.flush(); err != nil {
				return 0, err
			}
			u.current = w.name
		}
		n := min(len(rest), partSize-len(u.filling))
		u.filling, rest = append(u.filling, rest[:n]...), rest[n:]
	}
	return len(p), nil
}

// flush starts to store what has been written.
func (u *upload) flush() error {
	if err := u.wait(); err != nil || len(u.filling) == 0 {
		return err
	}
	file, data, stored := u.current, u.filling, make(chan error, 1)
	u.filling, u.spare, u.stored = u.spare[:0], data, stored
	go func() {
		m := &u.manifest
		part, err := u.put(len(m.Files[file]), file, data)
		m.Files[file], m.Size, m.DataSize = append(m.Files[file], part), m.Size+part.Size, m.DataSize+int64(len(data))
		stored <- err
	}()
	return nil
}

// wait returns the result of the part that is being stored.
func (u *upload) wait() error {
	stored := u.stored
	if u.stored = nil; stored == nil {
		return nil
	}
	return <-stored
}
