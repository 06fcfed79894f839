// Package sidecar runs the command of a user's sidecar, as process 1 of its container.
//
// Kubernetes removes a Pod from its Services while any container is down, and gives every container the whole grace
// period, which is sized for mysqld. So this package restarts a command that exits without ending the container, and
// kills a command that ignores SIGTERM. A command that fails at its first start does end the container: that is a
// mistake in the spec, which must be visible and must halt a rollout.
package sidecar

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"cnmsql.co/operator/internal/clock"
)

// Times are the supervisor's timeouts.
type Times struct {
	// Started is how long the command must run once before it is restarted in place.
	Started time.Duration
	// FirstPause doubles with each restart in a row, up to LongestPause.
	FirstPause, LongestPause time.Duration
	// Stop is how long the command has to exit after SIGTERM.
	Stop time.Duration
}

// PodTimes are the times in a Pod.
var PodTimes = Times{Started: 10 * time.Second, FirstPause: time.Second, LongestPause: 30 * time.Second, Stop: 20 * time.Second}

// exitNotRunnable is the status with which shells report a command that cannot be run.
const exitNotRunnable = 127

// Notify returns the signals that Run needs.
func Notify() <-chan os.Signal {
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGHUP, syscall.SIGUSR1, syscall.SIGUSR2)
	return signals
}

// Run runs a command until a signal stops it or its first start fails, and returns the container's exit status. It
// reaps every child of this process.
func Run(command []string, times Times, signals <-chan os.Signal, log io.Writer) int {
	children := make(chan os.Signal, 1)
	signal.Notify(children, syscall.SIGCHLD)
	defer signal.Stop(children)
	s := supervisor{times: times, signals: signals, children: children, log: log}
	proven, pauses := false, clock.Backoff(times.FirstPause, times.LongestPause)
	for {
		began := time.Now()
		status, stopped := s.run(command)
		if time.Since(began) >= times.Started {
			proven, pauses = true, clock.Backoff(times.FirstPause, times.LongestPause)
		}
		if stopped || !proven {
			return status
		}
		pause := pauses.Step()
		s.logf("%s exited with status %d; restarting it in %s", command[0], status, pause)
		if !s.sleep(pause) {
			return 0
		}
	}
}

type supervisor struct {
	times             Times
	signals, children <-chan os.Signal
	log               io.Writer
}

func (s supervisor) logf(format string, args ...any) {
	_, _ = fmt.Fprintf(s.log, "cnmsql: "+format+"\n", args...)
}

// stops reports whether a signal asks the container to stop. Images name one of these as their stop signal.
func stops(sig os.Signal) bool {
	return sig == syscall.SIGTERM || sig == syscall.SIGINT || sig == syscall.SIGQUIT
}

// run runs the command once, in a process group of its own.
func (s supervisor) run(command []string) (status int, stopped bool) {
	pid, err := start(command)
	if err != nil {
		s.logf("cannot run %s: %v", command[0], err)
		return exitNotRunnable, false
	}
	// What the command leaves behind would hold its ports and files. An error means that nothing is left.
	defer func() { _ = syscall.Kill(-pid, syscall.SIGKILL) }()
	var deadline <-chan time.Time
	for {
		select {
		case <-s.children:
			if status, exited := reap(pid); exited {
				return status, stopped
			}
		case sig := <-s.signals:
			if number, ok := sig.(syscall.Signal); ok {
				_ = syscall.Kill(pid, number) // it may just have exited
			}
			if stops(sig) && !stopped {
				stopped, deadline = true, time.After(s.times.Stop)
			}
		case <-deadline:
			s.logf("%s did not stop within %s; killing it", command[0], s.times.Stop)
			return 128 + int(syscall.SIGKILL), true
		}
	}
}

func start(command []string) (pid int, err error) {
	program, err := exec.LookPath(command[0])
	if err != nil && !errors.Is(err, exec.ErrDot) {
		return 0, err
	}
	return syscall.ForkExec(program, command, &syscall.ProcAttr{ // #nosec G204 -- the container's own command
		Env: os.Environ(), Files: []uintptr{0, 1, 2}, Sys: &syscall.SysProcAttr{Setsid: true},
	})
}

// reap collects all children that have exited, orphans included, and returns the status of pid if it is one of them.
func reap(pid int) (status int, exited bool) {
	for {
		var w syscall.WaitStatus
		child, err := syscall.Wait4(-1, &w, syscall.WNOHANG, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case child <= 0:
			return status, exited
		case child == pid && w.Signaled():
			status, exited = 128+int(w.Signal()), true
		case child == pid:
			status, exited = w.ExitStatus(), true
		}
	}
}

// sleep returns false if the container is asked to stop meanwhile.
func (s supervisor) sleep(d time.Duration) bool {
	for over := time.After(d); ; {
		select {
		case <-over:
			return true
		case sig := <-s.signals:
			if stops(sig) {
				return false
			}
		}
	}
}
