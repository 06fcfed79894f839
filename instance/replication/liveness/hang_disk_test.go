package liveness

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyADiskWithoutProgressIsStalled(t *testing.T) {
	for name, tc := range map[string]struct {
		stat    string
		stalled bool
	}{
		"nothing completes":       {"10 0 0 0 20 0 0 0 3 0 0", true},
		"frozen, with some reads": {"11 0 0 0 20 0 0 0 0 0 0", true},
		"another write completes": {"10 0 0 0 21 0 8 0 3 0 0", false},
		"saturated by reads":      {"99 0 0 0 20 0 0 0 3 0 0", false},
		"being trimmed":           {"10 0 0 0 20 0 0 0 3 0 0 5 0 0 0 0 0", false},
		"no accounting":           {"", false},
	} {
		d := disk{statFile: filepath.Join(t.TempDir(), "stat"), last: counters{reads: 10, writes: 20}}
		if err := os.WriteFile(d.statFile, []byte(tc.stat), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := d.sample(true); got.Stalled != tc.stalled {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
