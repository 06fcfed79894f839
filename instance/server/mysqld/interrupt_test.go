package mysqld

import (
	"syscall"
	"testing"
)

func TestAThreadIsInterruptedOnlyByASignalThatTheServerHandles(t *testing.T) {
	for _, c := range []struct {
		blocked, caught string
		want            syscall.Signal
	}{
		{"0000000000085007", "00000001000066e9", syscall.SIGALRM},
		{"0000000000087007", "00000001000066e9", libcSignal}, // MariaDB 10.11
		{"0000000000085007", "00000001000044e9", libcSignal}, // MariaDB 11.8
		{"0000000000085007", "00000000000044e9", 0},
		{"", "", 0},
	} {
		got, handled := wakeSignal("Name:\tmariadbd\nSigBlk:\t" + c.blocked + "\nSigCgt:\t" + c.caught + "\nCapInh:\t0\n")
		if got != c.want || handled != (c.want != 0) {
			t.Errorf("%+v: signal %d, handled %t", c, got, handled)
		}
	}
}
