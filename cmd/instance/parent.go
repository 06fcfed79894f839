package main

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"
)

// The manager reads the first and the second stop signal as the end of the pipes on these descriptors.
const firstStop, secondStop = 3, 4

// takeoverGrace is how long after a stop signal an uploaded manager may take to start. One that hangs before that would
// otherwise keep the container until the Pod's grace period ends.
const takeoverGrace = 20 * time.Second

// parent is PID 1. It runs the manager, and exits with it.
//
// The manager cannot be PID 1 itself, because it may exec: the Go runtime unblocks SIGTERM before main runs, and the
// signal is then lost or fatal. The parent closes a pipe instead, which stays closed for every later binary.
type parent struct {
	// path and args are the manager's command.
	path string
	args []string
	// hung reports whether the manager must be killed, grace after the first stop signal.
	hung  func() bool
	grace time.Duration
}

// run returns the manager's exit code, or 128 plus the number of the signal that killed it.
func (p parent) run() (int, error) {
	signals, ended := make(chan os.Signal, 3), make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT)
	signal.Notify(ended, syscall.SIGCHLD)
	pid, stops, err := p.start()
	if err != nil {
		return 0, fmt.Errorf("starting the instance manager: %w", err)
	}
	debug.FreeOSMemory()
	var overdue <-chan time.Time
	for {
		select {
		case s := <-signals:
			if s == syscall.SIGQUIT {
				_ = syscall.Kill(pid, syscall.SIGQUIT) // for a dump of its goroutines
			} else if len(stops) > 0 {
				_ = syscall.Close(stops[0])
				stops, overdue = stops[1:], time.After(p.grace)
			}
		case <-overdue:
			if p.hung() {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		case <-ended:
			if code, exited := reap(pid); exited {
				return code, nil
			}
		}
	}
}

// start returns the manager's process ID and the write ends of its pipes.
func (p parent) start() (pid int, stops []int, err error) {
	files := []uintptr{0, 1, 2}
	for len(files) <= secondStop {
		var pipe [2]int
		if err := syscall.Pipe2(pipe[:], syscall.O_CLOEXEC|syscall.O_NONBLOCK); err != nil {
			return 0, nil, err
		}
		files, stops = append(files, uintptr(pipe[0])), append(stops, pipe[1])
	}
	pid, err = syscall.ForkExec(p.path, p.args, &syscall.ProcAttr{Env: os.Environ(), Files: files})
	return pid, stops, err
}

// reap collects the processes that have exited, including the orphans of kubectl exec.
func reap(manager int) (code int, exited bool) {
	for {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG, nil); {
		case errors.Is(err, syscall.EINTR):
		case pid <= 0:
			return 0, false
		case pid == manager && status.Signaled():
			return 128 + int(status.Signal()), true
		case pid == manager:
			return status.ExitStatus(), true
		}
	}
}

// stopSignals returns the manager's signals: those that the parent has ever received, and its own. The pipes must stay
// open across an exec.
func stopSignals() (<-chan os.Signal, []*os.File) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	var pipes []*os.File
	for _, fd := range []int{firstStop, secondStop} {
		syscall.CloseOnExec(fd)
		pipes = append(pipes, os.NewFile(uintptr(fd), "stop"))
	}
	parentDied := watchParent()
	go func() {
		for _, pipe := range pipes {
			_, _ = pipe.Read(make([]byte, 1)) // nothing is ever written
			if parentDied() {
				// The container is being killed. Reporting a stop would start a switchover, which skips failoverDelay.
				os.Exit(128 + int(syscall.SIGKILL))
			}
			signals <- syscall.SIGTERM
		}
	}()
	return signals, pipes
}

// watchParent returns a check whether the parent has died. Linux releases a process's executable before it closes its
// pipes, and only then kills or reparents its children.
func watchParent() (died func() bool) {
	executable := fmt.Sprintf("/proc/%d/exe", os.Getppid())
	readable := func() bool {
		_, err := os.Readlink(executable)
		return err == nil
	}
	wasReadable := readable()
	return func() bool { return wasReadable && !readable() }
}
