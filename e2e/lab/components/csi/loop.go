package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// attach puts a volume on a free loop device. The device holds the volume's lock, and detaches once it is neither open nor
// mounted.
func attach(path string) (*os.File, error) {
	backing, err := lock(path)
	if err != nil {
		return nil, err
	}
	defer backing.Close()
	control, err := os.Open("/dev/loop-control")
	if err != nil {
		return nil, err
	}
	defer control.Close()
	for range 10 {
		n, err := unix.IoctlRetInt(int(control.Fd()), unix.LOOP_CTL_GET_FREE)
		if err != nil {
			return nil, fmt.Errorf("find a free loop device: %w", err)
		}
		// EBUSY means that another process took the device first.
		if device, err := configure(fmt.Sprintf("/dev/loop%d", n), backing); !errors.Is(err, unix.EBUSY) {
			return device, err
		}
	}
	return nil, errors.New("other processes keep taking the free loop device")
}

func configure(name string, backing *os.File) (*os.File, error) {
	device, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer device.Close()
	config := &unix.LoopConfig{Fd: uint32(backing.Fd()), Info: unix.LoopInfo64{Flags: unix.LO_FLAGS_AUTOCLEAR}}
	if err := unix.IoctlLoopConfigure(int(device.Fd()), config); err != nil {
		return nil, fmt.Errorf("configure %s: %w", name, err)
	}
	return os.Open(name) // some kernels do not mount a device that is open for writing
}

// findDevice opens the loop device of a volume, so that it stays attached. It returns nil if there is none.
func findDevice(path string) (*os.File, error) {
	var file unix.Stat_t
	if err := unix.Stat(path, &file); err != nil {
		return nil, fmt.Errorf("find the device of %s: %w", path, err)
	}
	entries, err := filepath.Glob("/sys/block/loop*/loop/backing_file")
	for _, entry := range entries {
		// The directory depends on the mount namespace, so the name selects and the inode confirms.
		if name, err := os.ReadFile(entry); err != nil || filepath.Base(strings.TrimSpace(string(name))) != filepath.Base(path) {
			continue
		}
		device, err := os.Open("/dev/" + filepath.Base(filepath.Dir(filepath.Dir(entry))))
		if err != nil {
			continue // it is being detached
		}
		if info, err := unix.IoctlLoopGetStatus64(int(device.Fd())); err == nil && info.Device == file.Dev && info.Inode == file.Ino {
			return device, nil
		}
		device.Close()
	}
	return nil, err
}
