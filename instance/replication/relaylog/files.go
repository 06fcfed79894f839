package relaylog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// indexFile lists the relay log files; package mycnf sets the name.
const indexFile = "relay.index"

// files is the directory with the relay log. It is not safe for concurrent use.
type files struct {
	dir string
	// The last scan, and its input.
	found    *backlog
	versions []version
	executed gtid.Set
}

// version changes when a file does. size is -1 for a missing file.
type version struct {
	name           string
	size, modified int64
}

// listed returns the base names in an index file; none if there is no index.
func listed(index string) ([]string, error) {
	text, err := os.ReadFile(index)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var names []string
	for line := range strings.Lines(string(text)) {
		if line = strings.Trim(line, "\n\x00"); line != "" {
			names = append(names, filepath.Base(line))
		}
	}
	return names, nil
}

// indexCopy is the next index. At each rotation, MySQL deletes the index and then renames this file.
const indexCopy = indexFile + "_crash_safe"

// indexedFiles reads the index, also in the middle of a rotation.
func indexedFiles(dir string) (names []string, err error) {
	for _, index := range []string{indexFile, indexCopy, indexFile} {
		if names, err = listed(filepath.Join(dir, index)); err != nil || len(names) > 0 {
			break
		}
	}
	return names, err
}

// list returns the files of the relay log in dir.
func list(dir string) ([]string, []version, error) {
	names, err := indexedFiles(dir)
	if err != nil {
		return nil, nil, fmt.Errorf("listing the relay log: %w", err)
	}
	versions := make([]version, len(names))
	for i, name := range names {
		switch info, err := os.Stat(filepath.Join(dir, name)); {
		case err == nil:
			versions[i] = version{name, info.Size(), info.ModTime().UnixNano()}
		case errors.Is(err, fs.ErrNotExist):
			versions[i] = version{name: name, size: -1}
		default:
			return nil, nil, fmt.Errorf("listing the relay log: %w", err)
		}
	}
	return names, versions, nil
}

// backlog returns what is not executed. fresh is false if the last scan still applies. Both threads must be stopped.
func (f *files) backlog(executed gtid.Set) (b backlog, fresh bool, err error) {
	names, versions, err := list(f.dir)
	if err != nil {
		return backlog{}, false, err
	}
	if f.found != nil && slices.Equal(versions, f.versions) {
		// A new primary keeps executing while its old relay log is still there.
		if executed.Equal(f.executed) || f.found.received.IsEmpty() && executed.Contains(f.executed) {
			return *f.found, false, nil
		}
	}
	if b, err = scan(os.DirFS(f.dir), names, executed); err != nil {
		return backlog{}, false, err
	}
	f.found, f.versions, f.executed = &b, versions, executed
	return b, true, nil
}

// cut removes the unreadable tails. An applier that reads one aborts, and rolls back the complete transactions that
// its workers have not committed yet. The last file is left alone, because the server has it open for writing.
func (f *files) cut(tails []location) error {
	for _, tail := range tails {
		if tail.file == f.versions[len(f.versions)-1].name {
			continue
		}
		if err := os.Truncate(filepath.Join(f.dir, tail.file), tail.offset); err != nil {
			return fmt.Errorf("removing the unreadable end of the relay log: %w", err)
		}
	}
	return nil
}
