package file

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// InMemory returns a file that has no name and is on no disk, for content that holds a secret.
func InMemory(content string) (*os.File, error) {
	fd, err := unix.MemfdCreate("init-file", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("creating a file in memory: %w", err)
	}
	f := os.NewFile(uintptr(fd), "init-file")
	if _, err := f.WriteAt([]byte(content), 0); err != nil {
		_ = f.Close()
		return nil, fmt.Errorf("writing a file in memory: %w", err)
	}
	return f, nil
}
