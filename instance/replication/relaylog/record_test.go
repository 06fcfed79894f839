package relaylog

import (
	"os"
	"path/filepath"
	"testing"
)

func TestARecordOutlivesTheProcessAndAStaleClear(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state", recordFile)
	reopened := func() debt {
		d, _, err := (&record{path: path}).get()
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	r := &record{path: path}
	if r.add(debt{Unknown: true}) == nil || r.add(debt{}) == nil {
		t.Fatal("a step may run although the loss could not be saved")
	}
	d, stale, err := r.get()
	if err != nil || !d.Unknown {
		t.Fatalf("an unsaved loss is not reported: %+v (%v)", d, err)
	}
	for _, err := range []error{os.Mkdir(filepath.Dir(path), 0o700), r.add(debt{Position: position(t, "0-1-7")}), r.clear(stale)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if d := reopened(); !d.Unknown || d.Position.String() != "0-1-7" {
		t.Errorf("got %+v after a restart", d)
	}
	if err := r.clear(stale + 1); err != nil || !reopened().none() {
		t.Errorf("not cleared: %v", err)
	}
	if err := os.WriteFile(path, []byte("{"), 0o600); err != nil || !reopened().Unknown {
		t.Errorf("a damaged record counts as none (%v)", err)
	}
}
