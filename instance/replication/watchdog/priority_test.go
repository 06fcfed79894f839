package watchdog

import (
	"context"
	"testing"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"
	"github.com/prometheus/procfs"

	"cnmsql.co/operator/instance/server/mysqld"
)

func TestTheNiceValueGrowsWithTheNumberOfThreads(t *testing.T) {
	for threads, want := range map[int]int{40: 0, 127: 0, 128: 5, 500: 11, 3000: 19, 50000: 19} {
		if got := niceFor(threads); got != want {
			t.Errorf("%d threads get the nice value %d, want %d", threads, got, want)
		}
	}
}

func TestEveryThreadOfACrowdedServerGetsANiceValue(t *testing.T) {
	g, reaper := gomega.NewWithT(t), mysqld.NewReaper(logr.Discard())
	defer reaper.Close()
	guard, err := NewGuard(Options{Reaper: reaper, Command: func() mysqld.Command { return self("watchdog") }, Log: logr.Discard()})
	g.Expect(err).NotTo(gomega.HaveOccurred())
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	go func() { _ = guard.Run(ctx) }()
	server, err := reaper.Start(self("crowded server"))
	g.Expect(err).NotTo(gomega.HaveOccurred())
	guard.SetServer(server.Pid())

	niceValues := func() (values []int, err error) {
		threads, err := procfs.AllThreads(server.Pid())
		for _, thread := range threads {
			if stat, err := thread.Stat(); err == nil {
				values = append(values, stat.Nice)
			}
		}
		return values, err
	}
	g.Eventually(niceValues).WithTimeout(timeout).Should(gomega.HaveEach(gomega.BeNumerically(">=", niceFor(crowd))))
}
