package volume

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestARecloneDiscardsOnlyTheDataFromBeforeIt(t *testing.T) {
	now, dir := time.Now(), t.TempDir()
	l := Layout{State: filepath.Join(dir, "cnmsql"), Data: filepath.Join(dir, "data"), Binlog: filepath.Join(dir, "binlog")}
	first := Reclone{"c", "c1-2", now}
	if err := first.DiscardReused(l, now); err != nil {
		t.Fatalf("on an empty volume: %v", err)
	}
	for _, step := range []struct {
		name    string
		reclone Reclone
		kept    bool
	}{
		{"the container restarts after the clone", first, true},
		{"another Pod", Reclone{"c", "c1-2", time.Time{}}, true},
		{"the next re-clone gets the same directory", Reclone{"c", "c1-2", now.Add(1)}, false},
		{"its container restarts", Reclone{"c", "c1-2", now.Add(1)}, true},
		{"another instance's data", Reclone{"c", "c1-3", now.Add(2)}, true},
		{"another Cluster's data", Reclone{"d", "c1-2", now.Add(3)}, true},
		{"files that were restored a day later", Reclone{"c", "c1-2", now.Add(-24 * time.Hour)}, true},
	} {
		files := []string{filepath.Join(l.Data, "ibdata1"), filepath.Join(l.Binlog, "binlog.000001"), filepath.Join(l.State, "lag.json")}
		err := WriteState(l.State, State{ClusterUID: "c", Instance: "c1-2", Stage: Complete})
		for _, name := range files {
			err = errors.Join(err, os.MkdirAll(filepath.Dir(name), 0o750), os.WriteFile(name, nil, 0o600))
		}
		if err := errors.Join(err, step.reclone.DiscardReused(l, now)); err != nil {
			t.Fatal(err)
		}
		for _, name := range append(files, filepath.Join(l.State, StateFile)) {
			if _, err := os.Stat(name); (err == nil) != step.kept {
				t.Errorf("%s: reading %s gives %v; want it kept: %t", step.name, name, err, step.kept)
			}
		}
	}
}
