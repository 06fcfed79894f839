package snapshot

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	. "github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/internal/mysql/flavor"
)

func TestDonorsQueryLogsAreRemoved(t *testing.T) {
	g, dir := NewWithT(t), t.TempDir()
	kept := []string{"tc.log", "ddl_recovery-backup.log", "undo_1_trunc.log", "aria_log.00000001", "a-1.log.ibd"}
	for _, name := range append([]string{"demo-1.log", "demo-1.log.1", "demo-12-slow.log", "demo-1-slow.log.rotating"}, kept...) {
		g.Expect(os.WriteFile(filepath.Join(dir, name), nil, 0o600)).To(Succeed())
	}
	g.Expect(opening{data: dir, host: scratch.Host{Dialect: flavor.Default()}}.removeIdentity()).To(Succeed())
	g.Expect(fs.Glob(os.DirFS(dir), "*")).To(ConsistOf(kept))
}
