package store

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"slices"
)

// namesPerRead is how many names are read at once from a directory whose order does not matter.
const namesPerRead = 64

func (d directory) List(ctx context.Context, prefix string, depth Depth) iter.Seq2[Object, error] {
	return listing(prefix, func(emit func(Object) bool) error {
		root, err := d.open(ctx)
		if err != nil {
			return err
		}
		defer func() { _ = root.Close() }()
		w := walker{root: root, lstat: (*os.Root).Lstat}
		_, err = w.walk(prefix, depth, func(o Object) bool { return ctx.Err() == nil && emit(o) })
		if err != nil {
			return fileFailure("listing", "/"+prefix, err)
		}
		return ctx.Err()
	})
}

// walker lists a directory tree. On a network file system each lstat is a round trip, so a file is examined only when
// its turn comes. It reads names rather than entries, because ReadDir under an os.Root examines every entry.
type walker struct {
	root  *os.Root
	lstat func(dir *os.Root, name string) (fs.FileInfo, error)
}

// walk reports whether emit stopped it. As in a bucket, a directory exists only while it holds an object.
func (w walker) walk(prefix string, depth Depth, emit func(Object) bool) (stopped bool, err error) {
	// A directory's key ends in "/", so it can sort after later names: "a/" follows "a.json".
	var directories []string
	visit := func(due func(key string) bool) (stopped bool, err error) {
		for len(directories) > 0 && due(directories[0]) && !stopped && err == nil {
			stopped, err = w.descend(directories[0], depth, emit)
			directories = directories[1:]
		}
		return stopped, err
	}
	stopped, err = w.entries(prefix, -1, func(key string, info fs.FileInfo) (bool, error) {
		if stopped, err := visit(func(directory string) bool { return directory < key }); stopped || err != nil {
			return stopped, err
		}
		if !info.IsDir() {
			return !emit(Object{Key: key, Size: info.Size(), Modified: info.ModTime()}), nil
		}
		directories = append(directories, key+"/")
		slices.Sort(directories)
		return false, nil
	})
	if stopped || err != nil {
		return stopped, err
	}
	return visit(func(string) bool { return true })
}

func (w walker) descend(prefix string, depth Depth, emit func(Object) bool) (stopped bool, err error) {
	if depth == Recursive {
		return w.walk(prefix, depth, emit)
	}
	used, err := w.holdsObject(prefix)
	return used && !emit(Object{Key: prefix}), err
}

// holdsObject stops at the first object that it finds.
func (w walker) holdsObject(prefix string) (bool, error) {
	return w.entries(prefix, namesPerRead, func(key string, info fs.FileInfo) (bool, error) {
		if info.IsDir() {
			return w.holdsObject(key + "/")
		}
		return true, nil
	})
}

// entries visits the files and directories directly under a prefix until visit stops it. It reads batch names at a
// time, or all for -1, and sorts each batch.
func (w walker) entries(prefix string, batch int, visit func(key string, info fs.FileInfo) (stop bool, err error)) (bool, error) {
	// The final "." makes a file of that name fail with ENOTDIR.
	dir, err := w.root.OpenRoot(path.Clean(prefix) + "/.")
	if err != nil {
		return false, unlessAbsent(err)
	}
	defer func() { _ = dir.Close() }()
	f, err := dir.Open(".")
	if err != nil {
		return false, unlessAbsent(err)
	}
	defer f.Close()
	for {
		names, err := f.Readdirnames(batch)
		if errors.Is(err, io.EOF) || err == nil && len(names) == 0 {
			return false, nil
		}
		if err != nil {
			return false, unlessAbsent(err)
		}
		slices.Sort(names)
		for _, name := range names {
			if stop, err := w.entry(dir, prefix, name, visit); stop || err != nil {
				return stop, err
			}
		}
	}
}

func (w walker) entry(dir *os.Root, prefix, name string, visit func(string, fs.FileInfo) (bool, error)) (stop bool, err error) {
	key := prefix + name
	if valid := CheckKey(key) == nil; !valid || key == "lost+found" {
		return false, nil
	}
	info, err := w.lstat(dir, name)
	if err != nil || !info.IsDir() && !info.Mode().IsRegular() {
		return false, unlessAbsent(err)
	}
	return visit(key, info)
}

func unlessAbsent(err error) error {
	if absent(err) {
		return nil
	}
	return err
}
