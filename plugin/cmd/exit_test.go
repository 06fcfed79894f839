package cmd

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

func TestExitCodes(t *testing.T) {
	ended := exec.CommandContext(t.Context(), "sh", "-c", "exit 7").Run()
	killed := exec.CommandContext(t.Context(), "sh", "-c", "kill -9 $$").Run()
	for _, tc := range []struct {
		err  error
		want int
		told bool
	}{
		{nil, 0, false},
		{errors.New("refused"), ExitFailed, false},
		{fmt.Errorf("promote: %w", timeUpf("time is up after %s: %w", "1s", errors.New("no answer"))), ExitTimeUp, false},
		{ended, 7, true},
		{killed, ExitFailed, true},
	} {
		if got := ExitCode(tc.err); got != tc.want || Told(tc.err) != tc.told {
			t.Errorf("%v: %d, told %t", tc.err, got, Told(tc.err))
		}
	}
}

// Every verb that waits distinguishes an operation that continues from one that failed.
func TestTimeoutIsNotAFailure(t *testing.T) {
	for _, args := range [][]string{
		{"promote", "c1", "2"}, {"fence", "on", "c1", "2"}, {"fence", "off", "c1", "2"}, {"restart", "c1", "--yes"}, {"reinit", "c1", "2", "--yes"},
	} {
		w := newWorld(t, diverged(), aPod("c1-1", "x"), aPod("c1-2", "x"), aPod("c1-3", "x"))
		_, err := w.call(append(args, "--wait", "--timeout", "10ms")...)
		if ExitCode(err) != ExitTimeUp || !strings.Contains(err.Error(), "timed out") {
			t.Errorf("%q: %d, %v", args, ExitCode(err), err)
		}
	}
}
