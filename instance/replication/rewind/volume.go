package rewind

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"cnmsql.co/operator/internal/mysql/binlog"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Volume is the files of a stopped server.
type Volume struct {
	// DataDir is the data directory. LogDir has the binary logs.
	DataDir, LogDir string
}

// Cut removes the transactions that keep lacks from the end of the binary log, and returns the result: nil if there are
// none. generation is only recorded. After a *Refusal the server can start. After any other error it must not, until
// Finish has succeeded.
func (v Volume) Cut(ctx context.Context, keep gtid.Set, generation int64) (*protocol.Rewind, error) {
	if err := v.Finish(); err != nil {
		return nil, err
	}
	r, err := v.plan(ctx, keep)
	if _, refused := errors.AsType[*Refusal](err); err != nil && !refused && ctx.Err() == nil {
		err = refuse(Unreadable, "reading the binary log: %v", err)
	}
	if err != nil || r == nil {
		return nil, err
	}
	r.Generation, r.At = generation, time.Now().UTC()
	if err := run(v.commitSteps(r)); err != nil {
		if err := v.abandon(); err != nil {
			return nil, err
		}
		return nil, refuse(NotSaved, "saving transactions %s: %v", r.Removed, err)
	}
	if err := v.Finish(); err != nil {
		return nil, err
	}
	return &r.Rewind, nil
}

// plan only reads. It returns nil if there is nothing to remove.
func (v Volume) plan(ctx context.Context, keep gtid.Set) (*record, error) {
	name, err := v.lastLog()
	if err != nil {
		return nil, err
	}
	file, err := os.Open(filepath.Join(v.LogDir, name))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	f := logFile{File: file, size: info.Size()}
	if f.Preamble, err = binlog.ReadPreamble(file); err != nil {
		return nil, err
	}
	end, err := f.findTail(ctx, keep)
	if err != nil || end.removed.IsEmpty() {
		return nil, err
	}
	switch unclean, err := v.Unclean(); {
	case err != nil:
		return nil, err
	case !unclean:
		return nil, refuse(Committed, "the server closed its binary log, so transactions %s are committed", end.removed)
	}
	if err := checkOrigin(v.DataDir, end.removed); err != nil {
		return nil, err
	}
	if err := f.checkUndo(ctx, v.DataDir, end); err != nil {
		return nil, err
	}
	return &record{
		Rewind: protocol.Rewind{Removed: end.removed, File: v.path(fmt.Sprint(name, savedInfix, end.from))},
		Log:    name, Offset: end.from, Size: f.size, complete: end.to,
	}, nil
}

// Unclean reports whether the last binary log is marked as in use, which is what makes a server of either flavor run
// crash recovery.
func (v Volume) Unclean() (bool, error) {
	name, err := v.lastLog()
	if err != nil {
		return false, ignoreMissing(err)
	}
	f, err := os.Open(filepath.Join(v.LogDir, name))
	if err != nil {
		return false, ignoreMissing(err)
	}
	defer f.Close()
	return binlog.InUse(f)
}

// lastLog returns the name of the file that crash recovery reads, or fs.ErrNotExist.
func (v Volume) lastLog() (string, error) {
	index := filepath.Join(v.LogDir, "binlog.index") // Package mycnf sets the name.
	text, err := os.ReadFile(index)
	if errors.Is(err, fs.ErrNotExist) {
		// To change the index, MySQL writes this copy, deletes the original and renames the copy.
		text, err = os.ReadFile(index + "_crash_safe")
	}
	if err != nil {
		return "", err
	}
	lines := strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' || r == 0 })
	if len(lines) == 0 {
		return "", fmt.Errorf("%s lists no file: %w", index, fs.ErrNotExist)
	}
	return filepath.Base(lines[len(lines)-1]), nil
}

func missing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

func ignoreMissing(err error) error {
	if missing(err) {
		return nil
	}
	return err
}
