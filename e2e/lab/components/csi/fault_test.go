package main

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestAFaultEndsWithItsWait(t *testing.T) {
	onBothFileSystems(t, func(t *testing.T, r rig) {
		must(t, r.create("v", 400, ""))
		if err := inject(t.Context(), r.node.store.volume("v"), whileFrozen); err == nil {
			t.Error("a detached volume was frozen")
		}
		dir, err := os.Open(r.mount("v"))
		must(t, err)
		defer dir.Close()
		root := int(dir.Fd())
		write := func() error { return os.WriteFile(filepath.Join(dir.Name(), "data"), make([]byte, 1<<20), 0o600) }
		if err := whileFull(root, write); !errors.Is(err, unix.ENOSPC) {
			t.Errorf("a write to the full volume: %v", err)
		}
		if err := whileFrozen(root, func() error { return unix.IoctlSetInt(root, ioctlFreeze, 0) }); !errors.Is(err, unix.EBUSY) {
			t.Errorf("a second freeze: %v", err)
		}
		must(t, write())
	})
}
