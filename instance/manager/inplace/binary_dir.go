package inplace

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The files of a Directory. The Pod's original binary reads what later ones write, so their formats cannot change.
const (
	// startingFile has a binary's hash from just before its exec until it has taken over.
	startingFile = "starting"
	// crashFile has the hash of the running binary on its first line. The Go runtime appends its report of a crash.
	crashFile  = "crash"
	failedFile = "failed.json"
)

// Directory is a directory that outlasts the container, but not the Pod.
type Directory string

func (d Directory) path(name string) string { return filepath.Join(string(d), name) }

// read returns "" for a missing file.
func (d Directory) read(name string) string {
	text, _ := os.ReadFile(d.path(name))
	return string(text)
}

// Binary is the path of the uploaded binary.
func (d Directory) Binary() string { return d.path("instance") }

// Starting records that an end of the container is this binary's fault, until Settled.
func (d Directory) Starting(hash string) error {
	return os.WriteFile(d.path(startingFile), []byte(hash), 0o600)
}

// Settled records that a working manager is in charge.
func (d Directory) Settled() { _ = os.Remove(d.path(startingFile)) }

// TakingOver reports whether Starting was called, and Settled was not.
func (d Directory) TakingOver() bool { return d.read(startingFile) != "" }

func (d Directory) recordCrashes(hash string) error {
	f, err := os.OpenFile(d.path(crashFile), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if _, err := fmt.Fprintln(f, hash); err != nil {
		return err
	}
	return debug.SetCrashOutput(f, debug.CrashOptions{})
}

// inspect records a failure if an uploaded binary ended the previous container.
func (d Directory) inspect(instance string) error {
	if hash, message := blame(d.read(startingFile), d.read(crashFile)); hash != "" {
		if err := d.setFailed(&api.FailedExecutable{Hash: hash, Instance: instance, Message: message}); err != nil {
			return err
		}
	}
	d.Settled()
	return os.RemoveAll(d.path(crashFile))
}

// blame returns the binary that ended a container, or "". A user sends SIGQUIT to get a dump.
func blame(starting, crash string) (hash, message string) {
	hash, report, _ := strings.Cut(crash, "\n")
	if cause, _, _ := strings.Cut(strings.TrimSpace(report), "\n"); cause != "" && !strings.HasPrefix(cause, "SIGQUIT") {
		return hash, fmt.Sprintf("it crashed, and the container restarted with its original binary: %.200s", cause)
	}
	return starting, "it did not take over, and the container restarted with its original binary"
}

func (d Directory) setFailed(f *api.FailedExecutable) error {
	text, err := json.Marshal(f)
	if err != nil {
		return err
	}
	return os.WriteFile(d.path(failedFile), text, 0o600)
}

func (d Directory) failed() *api.FailedExecutable {
	f := &api.FailedExecutable{}
	if json.Unmarshal([]byte(d.read(failedFile)), f) != nil {
		return nil
	}
	return f
}
