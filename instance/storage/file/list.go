package file

import (
	"errors"
	"io"
	"io/fs"
	"os"
)

// entriesPerRead bounds the memory for a directory with weeks of binary logs.
const entriesPerRead = 256

// Names returns the names of a directory's entries that match, in no order. A missing directory has none.
func Names(dir string, match func(fs.DirEntry) bool) (names []string, err error) {
	f, err := os.Open(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	for {
		entries, err := f.ReadDir(entriesPerRead)
		if errors.Is(err, io.EOF) {
			return names, nil
		}
		if err != nil {
			return nil, err
		}
		for _, e := range entries {
			if match(e) {
				names = append(names, e.Name())
			}
		}
	}
}
