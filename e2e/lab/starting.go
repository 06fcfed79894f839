package main

import (
	"fmt"
	"os"
	"syscall"
)

// markStarting creates and locks the file that shows a start in progress. The caller removes it once the lab is ready.
func (l lab) markStarting() (*os.File, error) {
	f, err := os.Create(l.dir.Starting())
	if err != nil {
		return nil, fmt.Errorf("mark the lab as starting: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		f.Close()
		return nil, fmt.Errorf("lock %s: %w", f.Name(), err)
	}
	return f, nil
}

// startWasAbandoned reports whether lab up failed or was interrupted. Such a lab runs, but may never get its add-ons.
func (l lab) startWasAbandoned() bool {
	f, err := os.Open(l.dir.Starting())
	if err != nil {
		return false
	}
	defer f.Close()
	if syscall.Flock(int(f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB) != nil {
		return false
	}
	_, err = os.Stat(f.Name()) // the start may have finished since the file was opened
	return err == nil
}
