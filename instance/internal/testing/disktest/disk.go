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

// Disk is an ext4 file system in a file, mounted through a loop device: a machine's disk, whose power can be cut.
//
// What programs write stays in this machine's memory until the inner file system gives it to the loop device, as it stays
// in a real machine's memory until the disk has it. CutPower keeps what the device was given, and nothing else.
//
// What this cannot show: a disk that forgets what it was given and was not told to flush. All that reached the device
// counts as kept, so real disks may lose more; what is lost here is lost there.
type Disk struct {
	image, mount string
}

// diskSize leaves room for the data of an empty server, twice. The file has holes.
const diskSize = 512 << 20

// New makes a disk with the content of a folder. The test is skipped where there cannot be one.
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

// Copy is another disk with the same content, mounted in the same place until the test's end at the latest.
func (d *Disk) Copy(t *testing.T) *Disk {
	t.Helper()
	c := &Disk{image: d.image + ".copy", mount: d.mount}
	Shell(t, "cp --sparse=always "+d.image+" "+c.image)
	Shell(t, "mount -o loop "+c.image+" "+c.mount)
	t.Cleanup(c.Remove)
	return c
}

// CutPower ends all writing to the device at once, as it is when the power is cut. What the file system has not written it
// never will, its journal included.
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

// Remount mounts what was on the device when CutPower was called. Nothing may run on it any more.
func (d *Disk) Remount(t *testing.T) {
	t.Helper()
	after := d.image + ".after"
	// cp asks where the file has holes. What is just being given its blocks could be taken for one.
	Shell(t, "sync "+d.image)
	Shell(t, "cp --sparse=always "+d.image+" "+after) // before anything can be written by unmounting
	Shell(t, "umount "+d.mount)
	Shell(t, "mv "+after+" "+d.image)
	Shell(t, "mount -o loop "+d.image+" "+d.mount)
}

// Remove may be called twice.
func (d *Disk) Remove() {
	_ = exec.CommandContext(context.Background(), "umount", d.mount).Run()
	_ = os.Remove(d.image)
}

// Shell runs one command, whose words have no blanks in them.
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
