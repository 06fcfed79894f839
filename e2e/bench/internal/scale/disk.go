package scale

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

const (
	// blkio is the root cgroup. Cgroup v1 charges writeback to it, and does not apply its limits to its children. So a
	// volume's limit is set there, and the volume's users are moved there.
	blkio      = "/sys/fs/cgroup/blkio"
	volumePath = "/var/lib/mysql"
)

// diskLimit is per second, for reads and for writes. The zero value is no limit.
type diskLimit struct{ mebibytes, operations int }

// disk is the loop device of a volume.
type disk struct {
	// number is MAJOR:MINOR, and owner is the Pod.
	number, owner string
	// held keeps the device attached, so that no other volume inherits its limit.
	held          *os.File
	read, written float64
}

// loopDevices returns the paths of the CSI volumes' devices in a container's mountinfo, by number.
func loopDevices(mountinfo string) map[string]string {
	devices := map[string]string{}
	for line := range strings.Lines(mountinfo) {
		if _, source, found := strings.Cut(line, " - xfs /dev/loop"); found {
			if fields := strings.Fields(line); fields[3] == "/" {
				devices[fields[2]] = "/dev/loop" + strings.Fields(source)[0]
			}
		}
	}
	return devices
}

// setCache sets the device's cache mode. A cloud disk has no volatile cache; with one, each sync would wait for the
// host's disk, which all volumes share.
func (d *disk) setCache(mode string) error {
	return os.WriteFile("/sys/dev/block/"+d.number+"/queue/write_cache", []byte(mode), 0o600)
}

func (d *disk) setLimit(l diskLimit) (err error) {
	bytes := l.mebibytes * mebibyte
	for name, value := range map[string]int{"read_bps": bytes, "write_bps": bytes, "read_iops": l.operations, "write_iops": l.operations} {
		err = errors.Join(err, os.WriteFile(blkio+"/blkio.throttle."+name+"_device", fmt.Appendf(nil, "%s %d", d.number, value), 0o600))
	}
	return err
}

func (d *disk) release() error {
	return errors.Join(d.setLimit(diskLimit{}), d.setCache("write back"), d.held.Close())
}

// traffic returns the MiB read and written since the last call.
func (d *disk) traffic() (read, written float64) {
	const sectorsPerMiB = 2048
	read, written = d.read, d.written
	var other int64
	_, _ = fmt.Sscan(readText("/sys/dev/block/"+d.number+"/stat"), &other, &other, &d.read, &other, &other, &other, &d.written)
	return (d.read - read) / sectorsPerMiB, (d.written - written) / sectorsPerMiB
}

// trim returns a volume's free space to the host. fstrim would resolve the path outside its container.
func trim(volume string) error {
	const fitrim = 0xc0185879 // of linux/fs.h
	dir, err := os.Open(volume)
	if err != nil {
		return err
	}
	defer dir.Close()
	syscall.Sync() // XFS frees deleted files in the background
	startLengthMinimum := [3]uint64{0, math.MaxInt64, mebibyte}
	if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, dir.Fd(), fitrim, uintptr(unsafe.Pointer(&startLengthMinimum))); errno != 0 {
		return fmt.Errorf("trimming %s: %w", volume, errno)
	}
	return nil
}

// joinLimits makes the volumes' limits apply to a process and its later children.
func joinLimits(pid string) error { return os.WriteFile(blkio+"/cgroup.procs", []byte(pid), 0o600) }

// throttle limits the volumes from now on, proves that on the primary's, and starts the client.
func (l *life) throttle(ctx context.Context, f figures) error {
	const tolerance = 1.5 // a probe lasts a second, and the kernel allows a burst at its start
	l.monitor.throttle(l.disk)
	if err := joinLimits(fmt.Sprint(os.Getpid())); err != nil {
		return err
	}
	err := l.onReplicaVolume(ctx, func(_, file string) error {
		for _, probe := range []struct {
			figure string
			limit  int
			args   []string
		}{
			{"buffered write MiB/s", l.disk.mebibytes, []string{"if=/dev/zero", "of=" + file, "bs=1M", "conv=fsync"}},
			{"direct write MiB/s", l.disk.mebibytes, []string{"if=/dev/zero", "of=" + file, "bs=1M", "oflag=direct", "conv=notrunc"}},
			{"read MiB/s", l.disk.mebibytes, []string{"if=" + file, "bs=1M", "iflag=direct"}},
			{"reads/s", l.disk.operations, []string{"if=" + file, "bs=4k", "iflag=direct"}},
		} {
			started := time.Now()
			if err := exec.CommandContext(ctx, "dd", append(probe.args, fmt.Sprint("count=", probe.limit))...).Run(); err != nil {
				return fmt.Errorf("probing %s: %w", filepath.Dir(file), err)
			}
			if f[probe.figure] = float64(probe.limit) / time.Since(started).Seconds(); f[probe.figure] > tolerance*float64(probe.limit) {
				return fmt.Errorf("the limit of %d %s does not hold", probe.limit, probe.figure)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	l.client.start(ctx, l.app, l.batches())
	return l.awaitCommit(ctx)
}
