package mysqltest

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/onsi/gomega"
)

// Hang stops the server's process until resume is called or the test ends. It returns only when every thread has
// stopped, because a thread on another core keeps running for a moment after the signal, long enough to answer a query.
func (s *Server) Hang(t testing.TB) (resume func()) {
	t.Helper()
	pid := s.Supervisor.State().Pid
	check(t, syscall.Kill(pid, syscall.SIGSTOP))
	resume = func() { _ = syscall.Kill(pid, syscall.SIGCONT) }
	t.Cleanup(resume)
	gomega.NewWithT(t).Eventually(func() ([]string, error) { return runningThreads(pid) }).
		WithTimeout(10*time.Second).WithPolling(time.Millisecond).Should(gomega.BeEmpty(), "threads that are still running")
	return resume
}

// runningThreads returns the threads of a process that are not stopped.
func runningThreads(pid int) ([]string, error) {
	tasks, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid))
	if err != nil {
		return nil, err
	}
	if len(tasks) == 0 {
		return nil, fmt.Errorf("process %d has no threads", pid)
	}
	var found []string
	for _, task := range tasks {
		stat, err := os.ReadFile(task)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ESRCH) {
			continue // the thread has exited
		}
		if err != nil {
			return nil, err
		}
		// The state is the field after the name, which is in parentheses and may hold anything.
		state := string(stat[bytes.LastIndexByte(stat, ')')+1:])
		if !strings.HasPrefix(state, " T ") {
			found = append(found, string(stat))
		}
	}
	return found, nil
}
