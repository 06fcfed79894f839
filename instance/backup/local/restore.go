package local

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

// Request is what to restore, and where.
type Request struct {
	Store protocol.Store
	// Cluster is the name under which the store has the archive. ArchiveID and BackupID may be empty.
	Cluster, ArchiveID, BackupID string
	// Target is nil for the backup that BackupID names, else for the latest point.
	Target *protocol.Target
	// Logical asks for a logical backup. One is also restored without it, if there is no Target and no base backup matches.
	Logical bool
	// Dir is created if it does not exist.
	Dir string
	// Progress must not block. It may be nil.
	Progress func(protocol.Progress)
}

// Result describes a directory that was restored.
type Result struct {
	// Plan is nil for a logical backup.
	Plan *protocol.PlanAnswer
	// Instructions is the content of README.txt: what the directory holds, and the commands that use it.
	Instructions string
}

// Restore writes a data directory with the binary logs that lead to the target, or the SQL files of a logical backup.
func Restore(ctx context.Context, q Request) (result Result, err error) {
	switch entries, err := os.ReadDir(q.Dir); {
	case len(entries) > 0:
		return result, fmt.Errorf("the directory %s is not empty: it has %s; empty it, or name a new one", q.Dir, entries[0].Name())
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return result, fmt.Errorf("checking that the directory is empty: %w", err)
	}
	if q.Logical && q.Target != nil {
		return result, protocol.Failf(protocol.CauseInvalidTarget, "a logical backup has one point in time: leave out the target")
	}
	out := &output{dir: q.Dir, progress: q.Progress}
	if out.progress == nil {
		out.progress = func(protocol.Progress) {}
	}
	if result, err = out.restore(ctx, q); err == nil {
		err = out.write("README.txt", result.Instructions)
	}
	if err != nil {
		return Result{}, errors.Join(err, out.discard())
	}
	return result, nil
}

// output is the directory.
type output struct {
	dir      string
	progress store.ReportProgress
	// created are the entries that this restore has made in it.
	created []string
}

func (o *output) restore(ctx context.Context, q Request) (Result, error) {
	request := protocol.Recovery{Store: q.Store, Cluster: q.Cluster, ArchiveID: q.ArchiveID, BackupID: q.BackupID, Target: protocol.Target{Kind: protocol.TargetLatest}}
	switch {
	case q.Logical:
		return o.writeLogical(ctx, request)
	case q.Target != nil:
		request.Target = *q.Target
	case q.BackupID != "":
		request.Target.Kind = protocol.TargetImmediate
	}
	repo, plan, err := repository.Resolve(ctx, request, format.Server{})
	switch logical := protocol.CauseOf(err) == protocol.CauseLogicalBackup; {
	case logical && q.Target == nil:
		return o.writeLogical(ctx, request)
	case logical:
		return Result{}, protocol.Failf(protocol.CauseLogicalBackup, "only a logical backup matches, and it has one point in time: leave out the target")
	case err != nil:
		return Result{}, err
	}
	return o.writePhysical(ctx, repo, plan)
}

// fill makes a file that does not exist yet. Only the user can read the data.
func (o *output) fill(name string, write func(*os.File) error) error {
	var f *os.File
	err := o.add(name, func(path string) (err error) {
		f, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		return err
	})
	if err != nil {
		return err
	}
	return errors.Join(write(f), f.Close())
}

func (o *output) mkdir(name string) (string, error) {
	return filepath.Join(o.dir, name), o.add(name, func(path string) error { return os.Mkdir(path, 0o700) })
}

func (o *output) add(name string, create func(path string) error) error {
	path := filepath.Join(o.dir, name)
	err := os.MkdirAll(o.dir, 0o700)
	if err == nil {
		err = create(path)
	}
	if err == nil {
		o.created = append(o.created, path)
	}
	return err
}

func (o *output) write(name, text string) error {
	return o.fill(name, func(f *os.File) error {
		_, err := f.WriteString(text)
		return err
	})
}

func (o *output) discard() (err error) {
	for _, path := range o.created {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}

// paragraphs joins those that are not empty.
func paragraphs(texts ...string) string {
	var b strings.Builder
	for _, text := range texts {
		if text != "" {
			b.WriteString(text + "\n\n")
		}
	}
	return strings.TrimSuffix(b.String(), "\n")
}
