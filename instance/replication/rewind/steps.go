package rewind

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/protocol"
)

// The names in the directory; see the package documentation.
const (
	directory   = "rewind"
	savingFile  = "saving"
	pendingFile = "pending.json"
	lastFile    = "last.json"
	savedInfix  = ".from-"
)

// maxSaved is how many saved files are kept.
const maxSaved = 5

// record is the content of pendingFile and lastFile.
type record struct {
	protocol.Rewind

	// Log is truncated from Size to Offset.
	Log    string `json:"log"`
	Offset int64  `json:"offset"`
	Size   int64  `json:"size"`
	// complete is where the last complete transaction ends.
	complete int64
}

// step is a change of the volume, or the flush of one.
type step func() error

func run(steps []step) error {
	for _, do := range steps {
		if err := do(); err != nil {
			return err
		}
	}
	return nil
}

func (v Volume) dir() string { return filepath.Join(filepath.Dir(v.LogDir), directory) }

func (v Volume) path(name string) string { return filepath.Join(v.dir(), name) }

// commitSteps take all the disk space that a rewind needs. Until the last has succeeded, the server can start as it is.
func (v Volume) commitSteps(r *record) []step {
	return []step{
		func() error { return os.MkdirAll(v.dir(), 0o750) },
		flush(filepath.Dir(v.dir())),
		func() error { return v.save(r) },
		flush(v.path(savingFile)),
		flush(v.dir()),
		func() error {
			text, err := json.Marshal(r)
			if err != nil {
				return err
			}
			return file.Replace(v.path(pendingFile), append(text, '\n'), 0o640)
		},
	}
}

// finishSteps can be repeated from the beginning after any of them.
func (v Volume) finishSteps(r *record) []step {
	log := filepath.Join(v.LogDir, r.Log)
	return []step{
		func() error { return ignoreMissing(os.Rename(v.path(savingFile), v.path(filepath.Base(r.File)))) },
		flush(v.dir()),
		func() error { return ignoreMissing(os.Remove(filepath.Join(v.DataDir, uuidFile))) },
		flush(v.DataDir),
		func() error { return os.Truncate(log, r.Offset) },
		flush(log),
		func() error { return os.Rename(v.path(pendingFile), v.path(lastFile)) },
		flush(v.dir()),
	}
}

func flush(path string) step { return func() error { return file.Sync(path) } }

// save writes the transactions to remove as a closed binary log.
func (v Volume) save(r *record) error {
	log, err := os.Open(filepath.Join(v.LogDir, r.Log))
	if err != nil {
		return err
	}
	defer log.Close()
	p, err := binlog.ReadPreamble(log)
	if err != nil {
		return err
	}
	out, err := os.OpenFile(v.path(savingFile), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	head := append([]byte(binlog.Magic), p.Description...)
	_, err = io.Copy(out, io.MultiReader(
		bytes.NewReader(head),
		io.NewSectionReader(log, int64(len(head)), p.Size-int64(len(head))),
		io.NewSectionReader(log, r.Offset, r.complete-r.Offset),
	))
	return errors.Join(err, out.Close())
}

// Finish completes a rewind that was committed and interrupted, and cleans up after one that was not committed. It must
// succeed before any server starts on the volume.
func (v Volume) Finish() error {
	r, err := v.read(pendingFile)
	if err == nil && r != nil {
		err = v.resume(r)
	}
	if err == nil {
		err = v.abandon()
	}
	if err == nil {
		err = v.prune()
	}
	if err != nil {
		return fmt.Errorf("finishing the rewind of the binary log: %w", err)
	}
	return nil
}

// resume does nothing if a server has run since the record was written: a manager of an older release ignores it.
func (v Volume) resume(r *record) error {
	name, err := v.lastLog()
	if err != nil || name != r.Log {
		return ignoreMissing(err)
	}
	info, err := os.Stat(filepath.Join(v.LogDir, name))
	if err != nil || info.Size() != r.Size && info.Size() != r.Offset {
		return err
	}
	if unclean, err := v.Unclean(); !unclean {
		return err
	}
	return run(v.finishSteps(r))
}

// abandon removes what commitSteps wrote. The record goes first, so that it never outlasts the saved transactions.
func (v Volume) abandon() error {
	for _, name := range []string{pendingFile, pendingFile + ".new", savingFile} {
		if _, err := os.Lstat(v.path(name)); missing(err) {
			continue // Remove would fail on a read-only volume.
		}
		if err := os.Remove(v.path(name)); err != nil {
			return err
		}
		if err := file.Sync(v.dir()); err != nil {
			return err
		}
	}
	return nil
}

// prune removes the oldest saved files. It keeps that of the last rewind, whatever the clock showed then.
func (v Volume) prune() error {
	entries, err := os.ReadDir(v.dir())
	if err != nil {
		return ignoreMissing(err)
	}
	var newest string
	if last, _ := v.Last(); last != nil {
		newest = filepath.Base(last.File)
	}
	var older []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil && strings.Contains(e.Name(), savedInfix) && e.Name() != newest {
			older = append(older, info)
		}
	}
	slices.SortStableFunc(older, func(a, b fs.FileInfo) int { return a.ModTime().Compare(b.ModTime()) })
	for _, info := range older[:max(len(older)-(maxSaved-1), 0)] {
		if err := os.Remove(v.path(info.Name())); err != nil {
			return err
		}
	}
	return nil
}

// Last returns the last finished rewind, or nil.
func (v Volume) Last() (*protocol.Rewind, error) {
	r, err := v.read(lastFile)
	if r == nil {
		return nil, err
	}
	return &r.Rewind, nil
}

// read returns nil if the file is missing.
func (v Volume) read(name string) (*record, error) {
	text, err := os.ReadFile(v.path(name))
	if err != nil {
		return nil, ignoreMissing(err)
	}
	var r record
	if err := json.Unmarshal(text, &r); err != nil {
		return nil, fmt.Errorf("%s is damaged; re-clone the instance with kubectl cnmsql reinit: %w", v.path(name), err)
	}
	return &r, nil
}
