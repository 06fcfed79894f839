package pack

import (
	"os"

	"golang.org/x/sys/unix"
)

// startWriteBack starts writing a range to the disk. It does not wait, and leaves any error to the next sync.
func startWriteBack(f *os.File, offset, length int64) {
	_ = unix.SyncFileRange(int(f.Fd()), offset, length, unix.SYNC_FILE_RANGE_WRITE)
}
