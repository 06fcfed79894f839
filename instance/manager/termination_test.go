package manager

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"cnmsql.co/operator/internal/protocol"
)

func TestTerminationMessageNamesManagerAndError(t *testing.T) {
	path := filepath.Join(t.TempDir(), "termination-log")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	left := func() string {
		text, err := os.ReadFile(path) // #nosec G304 -- our own
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	if w, err := startTerminationMessage(path, 17, "boot-0"); err == nil || left() != "" {
		t.Errorf("a process other than PID 1 wrote %q, %v", left(), err)
	} else {
		w.addError(errors.New("not heard"))
	}
	w, err := startTerminationMessage(path, 1, "boot-1")
	if err != nil {
		t.Fatal(err)
	}
	w.addError(nil)
	if boot, rest := protocol.EndedBoot(left()); boot != "boot-1" || rest != "" {
		t.Errorf("killed, it leaves %q and %q", boot, rest)
	}
	w.addError(errors.New("no API server"))
	if boot, rest := protocol.EndedBoot(left()); boot != "boot-1" || rest != "instance: no API server\n" {
		t.Errorf("it leaves %q and %q", boot, rest)
	}
}
