package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/manager"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/testing/tier"
)

// The test binary also plays the parent and the manager.
func TestMain(m *testing.M) {
	switch args := os.Args; {
	case len(args) == 3 && args[1] == "parent":
		hung := func() bool { return args[2] == "hang" }
		os.Exit(orPanic(parent{path: args[0], args: []string{args[0], manager.CommandManage, args[2]}, hung: hung}.run()))
	case len(args) == 3 && args[1] == manager.CommandManage:
		playManager(args[2])
	}
	os.Exit(m.Run())
}

func orPanic[T int | []byte | *mysqld.Process | mysqld.Exit](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// playManager execs itself again and again with one child. After a stop signal it exits with the number of the signal that
// ended the child.
func playManager(arg string) {
	signals, pipes := stopSignals()
	reaper := mysqld.NewIdleReaper(logr.Discard())
	var server *mysqld.Process
	if child := (mysqld.Child{}); json.Unmarshal([]byte(arg), &child) == nil {
		server = reaper.Adopt(child, nil)
	}
	_, _ = fmt.Fprintln(os.Stdout, "started")
	if arg == "report" {
		_, _ = fmt.Fprintln(os.Stdout, <-signals)
		os.Exit(0)
	}
	go func() {
		if arg == "hang" {
			return
		}
		sleep := mysqld.Command{Args: []string{"sleep", "600"}}
		if server == nil {
			server = orPanic(reaper.Start(sleep))
		}
		select {
		case <-signals:
			os.Exit(int(orPanic(server.Stop(context.Background())).Signal))
		case <-time.After(time.Millisecond):
		}
		other := orPanic(reaper.Start(sleep))
		next := mysqld.Successor{
			Path: "/nonexistent", Args: []string{os.Args[0], manager.CommandManage, string(orPanic(json.Marshal(server.Child())))},
			Files: []int{int(pipes[0].Fd()), int(pipes[1].Fd())}, Children: []mysqld.Child{server.Child()},
		}
		if err := reaper.Exec(next); !errors.Is(err, mysqld.ErrOtherChildren) {
			panic(err)
		}
		next.Path, next.Expendable = os.Args[0], other
		panic(reaper.Exec(next))
	}()
	reaper.Run()
}

// stopParent sends SIGTERM a delay after the manager has started so many times, and returns the exit code.
func stopParent(t *testing.T, part string, starts int, delay time.Duration) int {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c := exec.CommandContext(ctx, os.Args[0], "parent", part)
	c.Stderr = os.Stderr
	out, err := c.StdoutPipe()
	if err = errors.Join(err, c.Start()); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(out); starts > 0 && lines.Scan(); {
		starts--
	}
	time.AfterFunc(delay, func() { _ = c.Process.Signal(syscall.SIGTERM) })
	go func() { _, _ = io.Copy(io.Discard, out) }()
	_ = c.Wait()
	return c.ProcessState.ExitCode()
}

func TestTheServerAndASIGTERMSurviveRepeatedExecs(t *testing.T) {
	tier.Slow(t)
	for delay := time.Duration(0); delay < 20*time.Millisecond; delay += time.Millisecond {
		if code := stopParent(t, "exec", 3, delay); code != int(syscall.SIGTERM) {
			t.Errorf("SIGTERM after %s: exit code %d", delay, code)
		}
	}
}

func TestAManagerThatHangsInItsTakeoverIsKilled(t *testing.T) {
	if code := stopParent(t, "hang", 1, 0); code != 128+int(syscall.SIGKILL) {
		t.Errorf("exit code %d", code)
	}
}

func TestAKilledParentIsNoRequestToStop(t *testing.T) {
	for signal, stops := range map[syscall.Signal]bool{syscall.SIGTERM: true, syscall.SIGKILL: false} {
		c := exec.CommandContext(t.Context(), os.Args[0], "parent", "report")
		out, err := c.StdoutPipe()
		if err = errors.Join(err, c.Start()); err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(out)
		if !lines.Scan() || c.Process.Signal(signal) != nil {
			t.Fatal("the manager did not start")
		}
		if reported := lines.Scan(); reported != stops {
			t.Errorf("the parent was %s, and the manager reported a stop: %t", signal, reported)
		}
		_ = c.Wait() // it reports the kill
	}
}
