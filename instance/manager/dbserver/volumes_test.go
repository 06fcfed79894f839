package dbserver

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/internal/protocol"
)

// Each volume is reported with the figures of its file system. The binary log volume is reported only if it exists.
func TestDataAndBinlogVolumesAreReported(t *testing.T) {
	dir := t.TempDir()
	p := config.Paths{Data: filepath.Join(dir, "data"), Binlog: filepath.Join(dir, "binlog")}
	read := func() (all []protocol.Volume) {
		for _, volume := range volumes(p, func(string) bool { return false }) {
			all = append(all, volume()...)
		}
		return all
	}
	named := func() (names []string) {
		for _, v := range read() {
			names = append(names, v.Name)
		}
		return names
	}
	if got := named(); len(got) != 0 {
		t.Errorf("a missing volume is reported as %v", got)
	}
	for n, path := range []string{p.Data, p.Binlog} {
		if err := os.Mkdir(path, 0o700); err != nil {
			t.Fatal(err)
		}
		if got, want := named(), []string{protocol.VolumeData, protocol.VolumeBinlog}[:n+1]; !slices.Equal(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	}
	if trial, err := os.ReadFile(filepath.Join(p.Binlog, "cnmsql-trial")); err != nil || len(trial) != 1 {
		t.Errorf("a volume is not written to: %q, %v", trial, err)
	}
	var s unix.Statfs_t
	if err := unix.Statfs(p.Data, &s); err != nil {
		t.Fatal(err)
	}
	for _, v := range read() {
		if whole := s.Blocks * uint64(s.Bsize); v.SizeBytes != whole || v.AvailableBytes == 0 || v.AvailableBytes > whole || v.ReadOnly {
			t.Errorf("%+v, of a file system of %d bytes", v, whole)
		}
	}
}

func TestDiskFailureIsDistinguishedFromOtherErrors(t *testing.T) {
	// Address 0 of a process is never mapped.
	if got := probeWrite("/proc/self/mem"); got != unix.EIO.Error() {
		t.Errorf("an I/O error: %q", got)
	}
	if got := probeWrite(filepath.Join(t.TempDir(), "absent", "trial")); got != "" {
		t.Errorf("a directory that is not there: %q", got)
	}
}
