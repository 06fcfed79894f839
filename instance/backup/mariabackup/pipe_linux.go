package mariabackup

import (
	"os"

	"golang.org/x/sys/unix"
)

// widen raises a pipe's capacity to pipeSize. If the kernel refuses, the copy is only slower.
func widen(pipe *os.File) {
	_, _ = unix.FcntlInt(pipe.Fd(), unix.F_SETPIPE_SZ, pipeSize)
}
