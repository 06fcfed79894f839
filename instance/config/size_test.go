package config

import (
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"
	"golang.org/x/sys/unix"
)

func TestFilesAreDroppedFromThePageCache(t *testing.T) {
	g, dir := NewWithT(t), t.TempDir()
	f, err := os.Create(filepath.Join(dir, "binlog.000001"))
	g.Expect(err).NotTo(HaveOccurred())
	defer f.Close()
	g.Expect(f.Write(make([]byte, 1<<20))).Error().To(Succeed())
	g.Expect(f.Sync()).To(Succeed())
	var fs unix.Statfs_t
	var cache unix.Cachestat_t
	read := func() error { return unix.Cachestat(uint(f.Fd()), &unix.CachestatRange{}, &cache, 0) }
	if unix.Statfs(dir, &fs) != nil || fs.Type == unix.TMPFS_MAGIC || read() != nil || cache.Cache == 0 {
		t.Skip("needs cachestat(2) and a file system on a disk")
	}
	dropPageCache(dir)
	g.Expect(read()).To(Succeed())
	g.Expect(cache.Cache).To(BeZero())
}
