package cost

import (
	"testing"
	"time"
)

func TestCPUTimeIsUserPlusSystemTime(t *testing.T) {
	got, err := parseCPUTime("7 (a) b) S 1 7 7 0 -1 4194304 90 1 2 3 120 30 4 5 20 0 1\n")
	if err != nil || got != 1500*time.Millisecond {
		t.Errorf("got %s, %v; want 1.5s", got, err)
	}
	if got, err := parseCPUTime("7 (a) S 1 7"); err == nil {
		t.Errorf("a truncated line gave %s", got)
	}
}
