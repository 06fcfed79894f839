// Package file replaces files atomically: after a crash of the process or the node, a file has its old or its new
// content. It also searches large directories.
package file

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Replace returns once the content is durable. Calls for the same path must not run concurrently.
func Replace(path string, content []byte, mode fs.FileMode) error {
	f, err := os.OpenFile(path+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return Sync(filepath.Dir(path))
}

// Sync returns once the content of a file, or the entries of a directory, are durable.
func Sync(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}
