// Package disktest gives tests a disk whose power can be cut.
package disktest

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Disk is an ext4 file system in a file, mounted through a loop device. It models a node's disk, whose power can be
// cut.
//
// Writes stay in the page cache until the inner file system passes them to the loop device, as they would on a real
// node. CutPower keeps only what the device has received.
//
// It does not model a disk that loses unflushed writes from its own cache. Everything that reached the device is kept,
// so a real disk loses at least as much, and possibly more.
type Disk struct {
	image, mount string
}

// diskSize fits the data of an empty server twice. The file is sparse.
const diskSize = 512 << 20

// New creates a disk with the content of a directory. It skips the test if the machine cannot provide one.
func New(t *testing.T, content, mount string) *Disk {
	t.Helper()
	if os.Getuid() != 0 {
		t.Skip("cutting the power of a disk needs root, to mount a loop device")
	}
	if _, err := exec.LookPath("mkfs.ext4"); err != nil {
		t.Skip("cutting the power of a disk needs mkfs.ext4")
	}
	d := &Disk{image: filepath.Join(filepath.Dir(mount), "disk.img"), mount: mount}
	file, err := os.Create(d.image)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Truncate(diskSize); err != nil {
		t.Fatal(err)
	}
	Shell(t, "mkfs.ext4 -q -F -E lazy_itable_init=0,lazy_journal_init=0 -d "+content+" "+d.image)
	if out, ok := run(t.Context(), "mount", "-o", "loop", d.image, d.mount); !ok {
		t.Skipf("cutting the power of a disk needs a loop device: %s", out)
	}
	Shell(t, "umount "+d.mount)
	return d
}

// Copy returns another disk with the same content. It is mounted at the same path, at most until the test ends.
func (d *Disk) Copy(t *testing.T) *Disk {
	t.Helper()
	c := &Disk{image: d.image + ".copy", mount: d.mount}
	Shell(t, "cp --sparse=always "+d.image+" "+c.image)
	Shell(t, "mount -o loop "+c.image+" "+c.mount)
	t.Cleanup(c.Remove)
	return c
}

// CutPower stops all writes to the device at once, as a power loss does. The file system never writes what is still
// pending, including its journal.
func (d *Disk) CutPower(t *testing.T) {
	t.Helper()
	root, err := os.Open(d.mount)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	const shutdown, withoutFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH
	if err := unix.IoctlSetPointerInt(int(root.Fd()), shutdown, withoutFlush); err != nil {
		t.Fatalf("cutting the power of %s: %v", d.mount, err)
	}
}

// Remount mounts what was on the device when CutPower was called. No process may still use the disk.
func (d *Disk) Remount(t *testing.T) {
	t.Helper()
	after := d.image + ".after"
	// cp looks for holes in the file, and could mistake a range whose blocks are still being allocated for one.
	Shell(t, "sync "+d.image)
	Shell(t, "cp --sparse=always "+d.image+" "+after) // before the unmount can write anything
	Shell(t, "umount "+d.mount)
	Shell(t, "mv "+after+" "+d.image)
	Shell(t, "mount -o loop "+d.image+" "+d.mount)
}

// Remove may be called twice.
func (d *Disk) Remove() {
	_ = exec.CommandContext(context.Background(), "umount", d.mount).Run()
	_ = os.Remove(d.image)
}

// Shell runs one command. Its arguments must not contain spaces.
func Shell(t *testing.T, command string) {
	t.Helper()
	if out, ok := run(t.Context(), strings.Fields(command)...); !ok {
		t.Fatalf("%s: %s", command, out)
	}
}

// run reads the exit status from the output, because a mysqld.Reaper in the same process can collect the child first.
func run(ctx context.Context, words ...string) (output string, ok bool) {
	out, _ := exec.CommandContext(ctx, "sh", append([]string{"-c", `"$@"; echo " exit status $?"`, "sh"}, words...)...).CombinedOutput()
	return string(out), strings.HasSuffix(string(out), " exit status 0\n")
}
