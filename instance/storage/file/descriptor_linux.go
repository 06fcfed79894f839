package file

import (
	"os"
	"syscall"
)

// Descriptor returns the number of an open file or socket, or -1 if it is closed. Unlike Fd, it leaves it non-blocking.
func Descriptor(c syscall.Conn) int {
	number := -1
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { number = int(fd) })
	}
	return number
}

// Inherit returns a descriptor that stayed open across an exec, and keeps it from child processes.
func Inherit(fd int, name string) *os.File {
	syscall.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), name)
}
