package sidecar

import (
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	. "github.com/onsi/gomega"
)

// The tests do not run in parallel: Run reaps every child of the process.

const awaitTimeout = time.Minute

type running struct {
	signals chan os.Signal
	status  chan int
	file    string
}

// supervise runs a script whose $0 is a file to write to.
func supervise(t *testing.T, times Times, script string) *running {
	t.Helper()
	r := &running{signals: make(chan os.Signal, 1), status: make(chan int, 1), file: filepath.Join(t.TempDir(), "lines")}
	go func() { r.status <- Run([]string{"sh", "-c", script, r.file}, times, r.signals, io.Discard) }()
	return r
}

func (r *running) lines() []string {
	text, _ := os.ReadFile(r.file)
	return strings.Fields(string(text))
}

func TestACommandThatFailsAtItsFirstStartEndsTheContainer(t *testing.T) {
	g := NewWithT(t)
	for script, want := range map[string]int{"exit 3": 3, "kill -9 $$": 137, "true": 0} {
		g.Eventually(supervise(t, Times{Started: time.Hour}, script).status, awaitTimeout).Should(Receive(Equal(want)), script)
	}
	var log strings.Builder
	g.Expect(Run([]string{"no-such-program"}, PodTimes, nil, &log)).To(Equal(exitNotRunnable))
	g.Expect(log.String()).To(ContainSubstring("cannot run no-such-program"))
}

func TestACommandThatHasRunIsRestartedInPlace(t *testing.T) {
	g := NewWithT(t)
	r := supervise(t, Times{FirstPause: time.Millisecond, LongestPause: time.Millisecond, Stop: time.Hour}, `echo started >> "$0"; exit 1`)
	g.Eventually(func() int { return len(r.lines()) }, awaitTimeout).Should(BeNumerically(">=", 3))
	g.Expect(r.status).NotTo(Receive())
	r.signals <- syscall.SIGTERM
	g.Eventually(r.status, awaitTimeout).Should(Receive())
}

func TestSignalsReachTheCommand(t *testing.T) {
	g := NewWithT(t)
	// Under nohup the shell would inherit SIGHUP as ignored, unless this process handles it as the real program does.
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, syscall.SIGHUP)
	defer signal.Stop(handled)
	r := supervise(t, Times{Stop: time.Hour}, `trap 'echo hup >> "$0"' HUP; trap 'exit 7' TERM; echo ready >> "$0"; while :; do sleep 0.05; done`)
	g.Eventually(r.lines, awaitTimeout).Should(Equal([]string{"ready"}))
	r.signals <- syscall.SIGHUP
	g.Eventually(r.lines, awaitTimeout).Should(Equal([]string{"ready", "hup"}))
	r.signals <- syscall.SIGTERM
	g.Eventually(r.status, awaitTimeout).Should(Receive(Equal(7)))
}

func TestACommandThatIgnoresSIGTERMIsKilled(t *testing.T) {
	g := NewWithT(t)
	r := supervise(t, Times{Stop: 50 * time.Millisecond}, `trap '' TERM; echo ready >> "$0"; exec sleep 600`)
	g.Eventually(r.lines, awaitTimeout).ShouldNot(BeEmpty())
	r.signals <- syscall.SIGTERM
	g.Eventually(r.status, awaitTimeout).Should(Receive(Equal(137)))
	g.Eventually(func() error {
		_, err := syscall.Wait4(-1, nil, syscall.WNOHANG, nil)
		return err
	}, awaitTimeout).Should(MatchError(syscall.ECHILD))
}
