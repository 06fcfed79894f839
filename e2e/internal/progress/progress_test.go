package progress

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestAStepIsOneLineAndItsDetailsAreLogged(t *testing.T) {
	const result = "ok        2 s  backup -> 3 MiB\n"
	for _, live := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var out, log strings.Builder
			d := &Display{out: &out, log: &log, live: live}
			err := d.Step("backup", func() (string, error) {
				d.Log("pending")
				time.Sleep(2200 * time.Millisecond)
				return "3 MiB", nil
			})
			drawn := strings.Split(out.String(), eraseLine)
			if err != nil || drawn[len(drawn)-1] != result || strings.Count(out.String(), "\n") != 1 {
				t.Errorf("live=%t: got %q, %v", live, out.String(), err)
			}
			if strings.Contains(out.String(), "...       1 s  backup") != live {
				t.Errorf("live=%t: got %q", live, out.String())
			}
			if !strings.Contains(log.String(), "pending\n") || !strings.HasSuffix(log.String(), result) {
				t.Errorf("the log is %q", log.String())
			}
		})
	}
}

func TestALongStepIsReportedEveryMinuteWithoutATerminal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		err := (&Display{out: &out, log: io.Discard}).Step("compile", func() (string, error) {
			time.Sleep(2 * time.Minute)
			return "", nil
		})
		const want = "...      50 s  compile\n...     100 s  compile\nok      120 s  compile\n"
		if err != nil || out.String() != want {
			t.Errorf("a step of two minutes printed %q with error %v, want %q", out.String(), err, want)
		}
	})
}

func TestTheFirstFailureStopsTheOtherTargets(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("MAKEFLAGS", "")
	const makefile = "compile:\n\t@touch started; exec tail -f /dev/null\n" +
		"download:\n\t@until [ -e started ]; do sleep 0.01; done; echo no mirror; false\n"
	if err := os.WriteFile("Makefile", []byte(makefile), 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	err := (&Display{out: &out, log: io.Discard}).Make(t.Context(), Target{"compiling", "compile"}, Target{"downloading", "download"})
	if err == nil || errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "no mirror") {
		t.Errorf("got %v, want the output of the download", err)
	}
	if got := out.String(); !strings.HasPrefix(got, "FAILED") || !strings.Contains(got, "downloading\nstopped") {
		t.Errorf("got %q", got)
	}
}

func TestAnInterruptAlsoStopsServersInOtherProcessGroups(t *testing.T) {
	t.Setenv("MAKEFLAGS", "")
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	cmd := MakeCommand(ctx, "-sf", "-")
	cmd.Stdin = strings.NewReader("test:\n\tsetsid sh -c 'printf x; sleep 60; echo survived' || echo continued\n")
	r, w, err := os.Pipe()
	cmd.Stdout = w
	if err := errors.Join(err, cmd.Start(), w.Close()); err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	if _, err := r.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	interrupt()
	// The pipe ends when its last writer has exited.
	if rest, err := io.ReadAll(r); err != nil || len(rest) > 0 || cmd.Wait() == nil {
		t.Errorf("after the interrupt: %q, %v", rest, err)
	}
}
