package manager

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/internal/config"
	"cnmsql.co/operator/instance/protocol"
)

// volumes read the file systems that the server writes to, as far as they can be read.
func volumes(p config.Paths) []func() []protocol.Volume {
	all := []func() []protocol.Volume{func() []protocol.Volume { return volume(protocol.VolumeData, p.Data) }}
	if p.BinlogVolume() {
		all = append(all, func() []protocol.Volume { return volume(protocol.VolumeBinlog, p.Binlog) })
	}
	return all
}

func volume(name, path string) []protocol.Volume {
	var s unix.Statfs_t
	if err := unix.Statfs(path, &s); err != nil {
		if failure := diskFailure(err); failure != "" {
			return []protocol.Volume{{Name: name, Error: failure}}
		}
		return nil
	}
	failure := try(filepath.Join(path, "cnmsql-trial"))
	block := uint64(max(s.Bsize, 0)) // #nosec G115 -- not negative
	return []protocol.Volume{{
		Name: name, SizeBytes: s.Blocks * block, AvailableBytes: s.Bavail * block, ReadOnly: s.Flags&unix.ST_RDONLY != 0, Error: failure,
	}}
}

// failures are errors of a disk, or of the way to it, and of nothing else.
var failures = []unix.Errno{
	unix.EIO, unix.EUCLEAN, unix.EROFS, unix.ENODATA, unix.ETIMEDOUT, unix.ENOLINK, unix.EREMOTEIO, unix.EBADE, unix.EILSEQ,
	unix.ENXIO, unix.ENODEV, unix.ESTALE, unix.ENOTCONN,
}

// diskFailure is what an error says of the disk; empty when it is about something else.
func diskFailure(err error) string {
	for _, e := range failures {
		if errors.Is(err, e) {
			return e.Error()
		}
	}
	return ""
}

// try returns when the disk has taken a byte, or has failed, and tells how. That there is no room, the file system tells by itself; that
// it hangs shows by our not returning. The byte is always the same one: that needs no room, and no entry in the file system's journal.
func try(path string) (failure string) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		defer f.Close()
		if _, err = f.WriteAt([]byte{'\n'}, 0); err == nil {
			err = unix.Fdatasync(int(f.Fd()))
		}
	}
	return diskFailure(err)
}
