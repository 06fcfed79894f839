package sysbench

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const summary = `SQL statistics:
    queries performed:
        read:                            0
        write:                           23312
    transactions:                        5828   (966.41 per sec.)
    queries:                             34968  (5798.46 per sec.)
    ignored errors:                      0      (0.00 per sec.)

Latency (ms):
         max:                                  120.11
         95th percentile:                       56.50
`

const report = "[ 1s ] thds: 4 tps: 99.75 qps: 598.51 (r/w/o: 0.00/399.01/199.50) lat (ms,95%): 4.10 err/s: 0.00 reconn/s: 0.00\n" +
	"[ 1s ] queue length: 0, concurrency: 0\n"

func TestSummaryIsParsed(t *testing.T) {
	got, err := parseResult(summary)
	if want := (Result{Commits: 5828, Rate: 966.41, P95: 56500 * time.Microsecond}); err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	if _, err := parseResult(report); err == nil {
		t.Error("output without a summary was accepted")
	}
	if _, err := parseResult("transactions: 0 (0.00 per sec.)\n95th percentile: 0.00\n"); !errors.Is(err, ErrNoCommits) {
		t.Errorf("a run without commits returned %v", err)
	}
}

func TestFailurePrefersTheServersError(t *testing.T) {
	const refused = "FATAL: error 2002: Can't connect to server on '127.0.0.1' (115)"
	for out, want := range map[string]string{
		"FATAL: unable to connect to MySQL server, aborting...\n" + refused + "\nFATAL: Thread initialization failed!\n": refused,
		"FATAL: The event queue is full.\nFATAL: other\nlast\n":                                                          "FATAL: The event queue is full.",
		"first\nsh: sysbench: not found\n\n":                                                                             "sh: sysbench: not found",
	} {
		if got := failure(out); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestMissingSysbenchIsReported(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if err := Check(); !errors.Is(err, exec.ErrNotFound) {
		t.Errorf("got %v", err)
	}
}

func TestStopKillsTheProcess(t *testing.T) {
	dir := t.TempDir()
	// The output closes, and Stop returns, only when this process has exited.
	script := "#!/bin/sh\nprintf %s '" + report + "'\nexec tail -f /dev/null\n"
	if err := os.WriteFile(filepath.Join(dir, "sysbench"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	b := Client{Prefix: []string{"env"}}.Start(t.Context(), Load{}, func(time.Time) bool { return false })
	if rate, err := b.AwaitRate(t.Context(), 1, time.Minute); err != nil || rate != 100 {
		t.Errorf("got %v, %v", rate, err)
	}
	if got := b.Stop(); got.Commits != 100 {
		t.Errorf("got %+v", got)
	}
}

func TestFailedLoadRestartsOnceTheServerIsWritable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var writable atomic.Bool
		b := start(t.Context(), func(time.Time) bool { return writable.Swap(false) }, func(_ context.Context, out io.Writer) error {
			io.WriteString(out, report)
			return io.ErrUnexpectedEOF
		})
		time.Sleep(time.Minute)
		if got := b.Totals(); got != (Totals{Commits: 100, Restarts: 1}) {
			t.Errorf("before the server is writable: %+v", got)
		}
		writable.Store(true)
		time.Sleep(time.Minute)
		if got := b.Stop(); got != (Totals{Commits: 200, Restarts: 2}) {
			t.Errorf("afterwards: %+v", got)
		}
	})
}

func TestStalledLoadRestartsAndCommitsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := start(t.Context(), func(time.Time) bool { return true }, func(ctx context.Context, out io.Writer) error {
			for poll(ctx, func() bool { return true }) {
				io.WriteString(out, "[ 1s ] thds: 4 tps: 0.00 qps: 0.00\n")
			}
			return ctx.Err()
		})
		if _, err := b.AwaitRate(t.Context(), 1, stallAfter*5/2); !errors.Is(err, ErrStalled) {
			t.Errorf("got %v", err)
		}
		if got := b.Stop(); got != (Totals{Restarts: 2}) {
			t.Errorf("got %+v", got)
		}
	})
}
