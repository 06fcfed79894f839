package mysqld

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"
)

// libcSignal is reserved by the C library for its threads. Its handler ignores the signal from another process.
const libcSignal = syscall.Signal(33)

// Interrupt ends the system call in which one thread of the running server waits, with a signal whose handler does
// nothing. It does nothing if the server handles no such signal or has no such thread, or if none runs.
func (s *Supervisor) Interrupt(thread int) error {
	s.mu.Lock()
	p := s.process
	s.mu.Unlock()
	if p == nil {
		return nil
	}
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/status", p.Pid(), thread))
	if signal, handled := wakeSignal(string(status)); err == nil && handled {
		err = syscall.Tgkill(p.Pid(), thread, signal)
	}
	if err != nil && !errors.Is(err, syscall.ESRCH) && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("interrupting thread %d of the server: %w", thread, err)
	}
	return nil
}

// wakeSignal chooses a signal by a thread's status file. MySQL sends SIGALRM to its own threads for this purpose. MariaDB
// 10.11 blocks it, and 11.8 has no handler for it and would exit.
func wakeSignal(status string) (signal syscall.Signal, handled bool) {
	delivered := signalMask(status, "SigCgt") &^ signalMask(status, "SigBlk")
	switch {
	case delivered&(1<<(syscall.SIGALRM-1)) != 0:
		return syscall.SIGALRM, true
	case delivered&(1<<(libcSignal-1)) != 0:
		return libcSignal, true
	}
	return 0, false
}

// signalMask returns 0 if the status file has no such mask.
func signalMask(status, name string) uint64 {
	_, rest, _ := strings.Cut(status, "\n"+name+":")
	text, _, _ := strings.Cut(rest, "\n")
	mask, err := strconv.ParseUint(strings.TrimSpace(text), 16, 64)
	if err != nil {
		return 0
	}
	return mask
}
