package framework

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestARaceReportInAPodsLogIsAnError(t *testing.T) {
	for log, want := range map[string]error{
		`stderr F {"msg":"started"}`:                                nil,
		"stderr F ==================\nstderr F WARNING: DATA RACE":  ErrDataRace,
		`stderr F {"logger":"archiver","msg":"WARNING: DATA RACE"}`: ErrDataRace,
	} {
		t.Setenv("LAB_DIR", t.TempDir())
		var lab Lab
		dir := filepath.Join(lab.keptLogs(), "e2e_db-1_uid", "mysql")
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "0.log"), []byte(log), 0o600)); err != nil {
			t.Fatal(err)
		}
		if err := lab.DataRaces(); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", log, err, want)
		}
	}
}
