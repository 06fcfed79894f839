package framework

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestAPanicInAnEarlierContainersLogIsAnError(t *testing.T) {
	const earlier, later = "2030-01-01T09:59:59.5Z stderr F ", "2030-01-01T10:00:00.5Z stderr F "
	for log, want := range map[string]error{
		later + "panic: runtime error: invalid memory address or nil pointer dereference": ErrPanic,
		later + "fatal error: concurrent map writes":                                      ErrPanic,
		later + `{"logger":"archiver","msg":"panic: send on closed channel"}`:             ErrPanic,
		later + `{"level":"error","msg":"Observed a panic","panic":"index out of range"}`: ErrPanic,
		later + "2030/01/01 10:00:00 http: panic serving 10.244.1.3:4711: nil map":        ErrPanic,
		later + `{"logger":"mysqld","msg":"Got fatal error 1236 from source"}`:            nil,
		earlier + "panic: of an earlier run":                                              nil,
	} {
		t.Setenv("LAB_DIR", t.TempDir())
		var lab Lab
		dir := filepath.Join(lab.keptLogs(), "e2e_db-1_uid", "mysql")
		err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "0.log"), []byte(log), 0o600),
			os.WriteFile(filepath.Join(dir, "1.log"), []byte(later+`{"msg":"started"}`), 0o600))
		if err != nil {
			t.Fatal(err)
		}
		if err := lab.Panics(time.Date(2030, 1, 1, 10, 0, 0, 0, time.UTC)); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", log, err, want)
		}
	}
}
