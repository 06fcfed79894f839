package program

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// maxOpenFiles is enough for a million tables. A hard limit can be a thousand times higher.
const maxOpenFiles = 1 << 20

// raiseOpenFiles raises the soft limit of open files of a program that has just started, up to its hard limit.
//
// mariadb-backup keeps every tablespace open and, unlike the server, does not raise its limit. containerd 2 sets 1,024.
// This process's own limit is left alone, because the server would inherit it and size its caches by it.
func raiseOpenFiles(pid int) error {
	var limit unix.Rlimit
	err := unix.Prlimit(pid, unix.RLIMIT_NOFILE, nil, &limit)
	if wanted := min(limit.Max, maxOpenFiles); err == nil && limit.Cur < wanted {
		limit.Cur = wanted
		err = unix.Prlimit(pid, unix.RLIMIT_NOFILE, &limit, nil)
	}
	if err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("raising the limit of open files: %w", err)
	}
	return nil
}
