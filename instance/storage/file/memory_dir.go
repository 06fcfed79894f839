package file

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	// sharedMemory is a tmpfs that every Pod has without a volume. It outlives a container.
	sharedMemory    = "/dev/shm"
	memoryDirPrefix = "cnmsql-"
)

// MemoryDir makes path a link to a private directory in memory, unless it is one. If path is a directory, its files move
// there and keep their paths.
func MemoryDir(path string) error {
	_, err := os.Stat(path)
	exists := err == nil
	if exists && memoryTarget(path) != "" {
		return nil
	}
	dir, err := os.MkdirTemp(sharedMemory, memoryDirPrefix)
	if err != nil {
		return fmt.Errorf("creating a directory in memory; %s must be writable: %w", sharedMemory, err)
	}
	if exists {
		err = os.CopyFS(dir, os.DirFS(path))
	}
	if err == nil {
		err = errors.Join(os.RemoveAll(path), os.MkdirAll(filepath.Dir(path), 0o700), os.Symlink(dir, path))
	}
	if err != nil {
		return fmt.Errorf("moving %s into memory: %w", path, errors.Join(err, os.RemoveAll(dir)))
	}
	return nil
}

// RemoveMemoryDir removes what MemoryDir created, with its files.
func RemoveMemoryDir(path string) error {
	return errors.Join(os.RemoveAll(memoryTarget(path)), os.RemoveAll(path))
}

// memoryTarget returns "" unless MemoryDir created path.
func memoryTarget(path string) string {
	target, _ := os.Readlink(path)
	if filepath.Dir(target) != sharedMemory || !strings.HasPrefix(filepath.Base(target), memoryDirPrefix) {
		return ""
	}
	return target
}
