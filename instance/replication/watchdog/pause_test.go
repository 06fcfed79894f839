package watchdog

import (
	"context"
	"math"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"
	"github.com/prometheus/procfs"

	"cnmsql.co/operator/instance/server/mysqld"
)

func TestTheWatchdogPausesAServerWithoutAGrantAndResumesOnlyThat(t *testing.T) {
	g, reaper := gomega.NewWithT(t), mysqld.NewReaper(logr.Discard())
	guard, err := NewGuard(Options{Reaper: reaper, Command: func() mysqld.Command { return self("watchdog") }, Log: logr.Discard()})
	g.Expect(err).NotTo(gomega.HaveOccurred())
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	go func() { _ = guard.Run(ctx) }()
	server, err := reaper.Start(self("server"))
	g.Expect(err).NotTo(gomega.HaveOccurred())
	defer func() { _ = server.Kill() }()
	guard.SetServer(server.Pid())
	stopped := func() (bool, error) {
		p, err := procfs.NewProc(server.Pid())
		if err != nil {
			return false, err
		}
		stat, err := p.Stat()
		return stat.State == "T", err
	}

	guard.PauseAt(time.Nanosecond)
	g.Eventually(stopped).WithTimeout(timeout).Should(gomega.BeTrue(), "a server whose grant has run out")
	g.Expect(guard.process.Load().Kill()).To(gomega.Succeed())
	guard.PauseAt(math.MaxInt64)
	g.Eventually(stopped).WithTimeout(timeout).Should(gomega.BeFalse(), "a server with a new grant, under the next watchdog")
	g.Eventually(guard.Paused).WithTimeout(timeout).Should(gomega.BeFalse())
	g.Expect(guard.Pauses()).To(gomega.BeEquivalentTo(1))

	g.Expect(syscall.Kill(server.Pid(), syscall.SIGSTOP)).To(gomega.Succeed())
	g.Eventually(guard.beats).WithTimeout(timeout).Should(gomega.BeNumerically(">", guard.beats()+2))
	g.Expect(stopped()).To(gomega.BeTrue(), "a server that a debugger has stopped")
}
