package mysqld

import (
	"syscall"
	"testing"
)

func TestAThreadIsInterruptedOnlyByASignalThatTheServerHandles(t *testing.T) {
	for mask, want := range map[string]syscall.Signal{
		"00000001000066e9": syscall.SIGALRM, // MariaDB 10.11
		"00000001000044e9": libcSignal,      // MariaDB 11.8
		"00000000000044e9": 0,
		"":                 0,
	} {
		if got, handled := wakeSignal("Name:\tmariadbd\nSigCgt:\t" + mask + "\nCapInh:\t0\n"); got != want || handled != (want != 0) {
			t.Errorf("%q: signal %d, handled %t; want %d", mask, got, handled, want)
		}
	}
}
