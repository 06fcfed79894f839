package framework

import (
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// inNamespace calls open in the network namespace at path. A socket stays in the namespace of
// the thread that created it.
func inNamespace[T any](path string, open func() (T, error)) (none T, _ error) {
	target, err := os.Open(path)
	if err != nil {
		return none, err
	}
	defer target.Close()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	own, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return none, err
	}
	defer own.Close()
	if err := unix.Setns(int(target.Fd()), unix.CLONE_NEWNET); err != nil {
		return none, fmt.Errorf("entering %s: %w", path, err)
	}
	defer func() {
		if err := unix.Setns(int(own.Fd()), unix.CLONE_NEWNET); err != nil {
			panic(fmt.Errorf("leaving %s: %w", path, err)) // other goroutines would run in it
		}
	}()
	return open()
}
