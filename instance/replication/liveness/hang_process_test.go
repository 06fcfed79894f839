package liveness

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/role/hang"
	"cnmsql.co/operator/internal/protocol"
)

func TestALongCommitHangsOnlyIfTheServerIsSeenNotToWrite(t *testing.T) {
	const format = "rchar: %d\nwchar: %d\nsyscr: 0\nsyscw: 0\nread_bytes: 0\nwrite_bytes: %d\ncancelled_write_bytes: 0\n"
	const long = 2 * hang.ActiveAfter
	for name, tc := range map[string]struct {
		// counters are rchar, wchar and write_bytes in second n.
		counters func(n int) [3]int
		lasts    time.Duration
		want     protocol.Hang
	}{
		"it writes to a disk":       {func(n int) [3]int { return [3]int{1, 1, n} }, long, ""},
		"it writes only to a pipe":  {func(n int) [3]int { return [3]int{1, n, 1} }, long, protocol.HangCommits},
		"it writes under gVisor":    {func(n int) [3]int { return [3]int{1, n, 0} }, long, ""},
		"it reads under gVisor":     {func(n int) [3]int { return [3]int{n, 1, 0} }, hang.ActiveAfter / 2, ""},
		"it is stuck under gVisor":  {func(int) [3]int { return [3]int{1, 1, 0} }, long, protocol.HangCommits},
		"the kernel counts nothing": {func(int) [3]int { return [3]int{} }, long, ""},
	} {
		t.Run(name, func(t *testing.T) {
			g, p := gomega.NewWithT(t), process{mount: t.TempDir(), pid: 1}
			dir := filepath.Join(p.mount, "1")
			stat, err := os.ReadFile("/proc/self/stat")
			g.Expect(err).NotTo(gomega.HaveOccurred())
			g.Expect(os.Mkdir(dir, 0o700)).To(gomega.Succeed())
			g.Expect(os.WriteFile(filepath.Join(dir, "stat"), stat, 0o600)).To(gomega.Succeed())
			var judge hang.Judge
			var v hang.Verdict
			for n := range int(tc.lasts.Seconds()) {
				c := tc.counters(n)
				g.Expect(os.WriteFile(filepath.Join(dir, "io"), fmt.Appendf(nil, format, c[0], c[1], c[2]), 0o600)).To(gomega.Succeed())
				s := p.sample(time.Duration(n)*time.Second, false)
				s.Committing = []uint64{1}
				v = judge.Observe(s)
			}
			g.Expect(v.Hang).To(gomega.Equal(tc.want))
		})
	}
}
