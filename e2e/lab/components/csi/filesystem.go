package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"
)

const (
	mebibyte = 1 << 20
	// smallestVolume is the least that mkfs.xfs accepts.
	smallestVolume = 300 * mebibyte

	// FIFREEZE and FITHAW of linux/fs.h.
	ioctlFreeze, ioctlThaw = 0xc0045877, 0xc0045878
)

type fileSystem string

const (
	xfs  fileSystem = "xfs"
	ext4 fileSystem = "ext4"
)

// fileSystemOf reads which of the two file systems a volume has.
func fileSystemOf(path string) (fileSystem, error) {
	f, err := open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	magic := make([]byte, 4)
	if _, err := io.ReadFull(f, magic); err != nil {
		return "", fmt.Errorf("read %s: %w", path, err)
	}
	if string(magic) == "XFSB" {
		return xfs, nil
	}
	return ext4, nil
}

// option is the mount option that the file system needs, if any. A volume from a snapshot has the UUID of its source.
func (fs fileSystem) option() string {
	if fs == xfs {
		return "nouuid"
	}
	return ""
}

func command(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %v: %w: %s", name, args, err, out)
	}
	return nil
}

// growExt4 makes an unmounted ext4 fill its device.
func growExt4(ctx context.Context, device string) error {
	ctx = context.WithoutCancel(ctx) // an interrupted resize2fs damages the file system
	const repaired = 1
	err := command(ctx, "e2fsck", "-fp", device)
	if exit, ok := errors.AsType[*exec.ExitError](err); err != nil && (!ok || exit.ExitCode() != repaired) {
		return err
	}
	return command(ctx, "resize2fs", device)
}

// withRoot calls use with a descriptor of the root directory of an attached volume. It mounts the device once more, which
// gives the same file system as on the volume's node. That mount has no mount point, and ends with its descriptors.
func withRoot(path string, device *os.File, use func(root int) error) error {
	fs, err := fileSystemOf(path)
	if err != nil {
		return err
	}
	config, err := unix.Fsopen(string(fs), unix.FSOPEN_CLOEXEC)
	if err != nil {
		return fmt.Errorf("open %s: %w", fs, err)
	}
	defer unix.Close(config)
	if option := fs.option(); option != "" {
		err = unix.FsconfigSetFlag(config, option)
	}
	if err := errors.Join(err, unix.FsconfigSetString(config, "source", device.Name()), unix.FsconfigCreate(config)); err != nil {
		return fmt.Errorf("mount %s: %w", path, err)
	}
	mount, err := unix.Fsmount(config, unix.FSMOUNT_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("mount %s: %w", path, err)
	}
	defer unix.Close(mount)
	root, err := unix.Openat(mount, ".", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open the root of %s: %w", path, err)
	}
	defer unix.Close(root)
	return use(root)
}

// thaw does nothing to a file system that is not frozen.
func thaw(root int) error {
	if err := unix.IoctlSetInt(root, ioctlThaw, 0); err != nil && !errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("thaw: %w", err)
	}
	return nil
}

// whileUnchanged calls read while nothing writes to a volume: it is frozen if it is attached, and locked otherwise.
func whileUnchanged(path string, read func() error) error {
	locked, err := lock(path)
	if err == nil {
		return errors.Join(read(), locked.Close())
	}
	if !errors.Is(err, errInUse) {
		return err
	}
	device, err := findDevice(path)
	if device == nil {
		return errors.Join(errors.New("the volume is being attached or detached"), err)
	}
	defer device.Close()
	return withRoot(path, device, func(root int) error { return whileFrozen(root, read) })
}
