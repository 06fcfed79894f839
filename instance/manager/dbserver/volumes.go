package dbserver

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/server/diskfull"
	"cnmsql.co/operator/internal/protocol"
)

// volumes returns a probe for each file system that the server writes to. A probe may return no result.
func volumes(p config.Paths, full func(root string) bool) []func() []protocol.Volume {
	all := []func() []protocol.Volume{func() []protocol.Volume { return volumeUsage(protocol.VolumeData, p.Data, full(p.Data)) }}
	if p.BinlogVolume() {
		all = append(all, func() []protocol.Volume { return volumeUsage(protocol.VolumeBinlog, p.Binlog, full(p.Binlog)) })
	}
	return all
}

// volumeUsage reports as available only what clients may use: not the released reserve, and nothing while the volume is full.
func volumeUsage(name, path string, full bool) []protocol.Volume {
	var s unix.Statfs_t
	if err := unix.Statfs(path, &s); err != nil {
		if failure := diskFailure(err); failure != "" {
			return []protocol.Volume{{Name: name, Error: failure}}
		}
		return nil
	}
	failure := probeWrite(filepath.Join(path, "cnmsql-trial"))
	block := uint64(max(s.Bsize, 0)) // #nosec G115 -- not negative
	available := s.Bavail * block
	if available -= min(available, diskfull.Owed(path)); full {
		available = 0
	}
	return []protocol.Volume{{
		Name: name, SizeBytes: s.Blocks * block, AvailableBytes: available, ReadOnly: s.Flags&unix.ST_RDONLY != 0, Error: failure,
	}}
}

// failures are the errors that only a failing disk, or the path to it, can cause.
var failures = []unix.Errno{
	unix.EIO, unix.EUCLEAN, unix.EROFS, unix.ENODATA, unix.ETIMEDOUT, unix.ENOLINK, unix.EREMOTEIO, unix.EBADE, unix.EILSEQ,
	unix.ENXIO, unix.ENODEV, unix.ESTALE, unix.ENOTCONN,
}

// diskFailure returns the text of a disk error, or "" for any other error.
func diskFailure(err error) string {
	for _, e := range failures {
		if errors.Is(err, e) {
			return e.Error()
		}
	}
	return ""
}

// probeWrite writes and syncs one byte, and returns the disk error, if any. It blocks if the disk hangs; statfs shows
// whether the disk is full. It always overwrites the same byte, which needs no free space and no entry in the file
// system's journal.
func probeWrite(path string) (failure string) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err == nil {
		defer f.Close()
		if _, err = f.WriteAt([]byte{'\n'}, 0); err == nil {
			err = unix.Fdatasync(int(f.Fd()))
		}
	}
	return diskFailure(err)
}
