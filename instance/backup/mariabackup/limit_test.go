package mariabackup_test

import (
	"io"
	"syscall"
	"testing"

	"github.com/onsi/gomega"
)

func TestProgramsMayOpenMoreFilesThanTheSoftLimit(t *testing.T) {
	g := gomega.NewWithT(t)
	var limit syscall.Rlimit
	g.Expect(syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit)).To(gomega.Succeed())
	g.Expect(syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 256, Max: limit.Max})).To(gomega.Succeed())
	t.Cleanup(func() { g.Expect(syscall.Setrlimit(syscall.RLIMIT_NOFILE, &limit)).To(gomega.Succeed()) })
	tools := fakeTools(t, `cat >/dev/null; test "$(ulimit -Sn)" -gt 256`)
	g.Expect(tools.Extract(t.Context(), io.MultiReader(), t.TempDir())).To(gomega.Succeed())
}
