package pack

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// nextData finds the first range of data from an offset on. It is empty if only a hole follows.
func nextData(f *os.File, from, size int64) (start, end int64, err error) {
	start, err = f.Seek(from, unix.SEEK_DATA)
	switch {
	case errors.Is(err, unix.ENXIO):
		return size, size, nil
	case errors.Is(err, unix.EINVAL): // the file system does not report holes
		return from, size, nil
	case err != nil:
		return 0, 0, err
	}
	end, err = f.Seek(start, unix.SEEK_HOLE)
	return min(start, size), min(end, size), err
}
