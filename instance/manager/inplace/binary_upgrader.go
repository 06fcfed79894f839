package inplace

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"sync"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// The code in binary*.go receives and checks the binary of an in-place manager upgrade, and records a binary that fails. Package
// manager performs the exec.
//
// Invariants:
//   - Nothing runs a binary unless its SHA-256 is the one in the Cluster's status.
//   - The directory holds at most one binary, and only from its upload until it runs or is given up.
//   - A binary is blamed only if it fails a check, does not take over, or crashes. Any other end of the container is not
//     its fault.

// An accepted binary is tried every execPause. After execAttempts it is removed, because the operator's checks are stale.
const (
	execPause    = 250 * time.Millisecond
	execAttempts = 40
)

// UpgraderOptions configure an Upgrader.
type UpgraderOptions struct {
	Instance string
	Dir      Directory
	Reaper   *mysqld.Reaper
	// TestArgs are the arguments of the test run, which must print the line TestOutput.
	TestArgs   []string
	TestOutput string
	// Cluster returns the cached Cluster, or nil.
	Cluster func() *api.Cluster
	// Exec replaces the manager, or returns why it cannot now. It calls Directory.Starting first.
	Exec    func(ctx context.Context, hash string) error
	Changed func()
	Log     logr.Logger
}

// Upgrader takes one binary at a time.
type Upgrader struct {
	o UpgraderOptions
	// busy is held from an upload until its binary is removed.
	busy     sync.Mutex
	accepted chan string
	hashOnce sync.Once

	mu    sync.Mutex
	state protocol.Executable
}

// NewUpgrader returns the Upgrader of a manager. hash is that of its binary if that was uploaded, and otherwise empty.
func NewUpgrader(o UpgraderOptions, hash string) *Upgrader {
	u := &Upgrader{o: o, accepted: make(chan string, 1), state: protocol.Executable{Hash: hash, Architecture: runtime.GOARCH}}
	_ = os.Remove(o.Dir.Binary()) // the kernel keeps it for as long as it runs
	var err error
	if hash != "" {
		u.state.UpgradedAt = time.Now()
		err = o.Dir.recordCrashes(hash)
	} else {
		err = o.Dir.inspect(o.Instance)
	}
	if err != nil {
		o.Log.Error(err, "a crash of an uploaded instance manager may not be reported")
	}
	u.state.Failed = o.Dir.failed()
	return u
}

// Report returns Report.Executable.
func (u *Upgrader) Report() *protocol.Executable {
	u.mu.Lock()
	e := u.state
	u.mu.Unlock()
	if c := u.o.Cluster(); c != nil && c.Spec.InPlaceInstanceManagerUpdates {
		e.Wanted = c.Status.OperatorExecutableHash
	}
	if e.Wanted != "" && e.Hash == "" {
		u.hashOnce.Do(func() { go u.hashSelf() })
	}
	return &e
}

func (u *Upgrader) hashSelf() {
	hash, err := hashFile("/proc/self/exe")
	if err != nil {
		u.o.Log.Error(err, "this instance manager cannot be upgraded in place")
	}
	u.update(func(e *protocol.Executable) { e.Hash = hash })
}

func (u *Upgrader) update(change func(*protocol.Executable)) {
	u.mu.Lock()
	change(&u.state)
	u.mu.Unlock()
	u.o.Changed()
}

// Accept stores and checks a binary, and leaves it to Run.
func (u *Upgrader) Accept(ctx context.Context, binary io.Reader) error {
	e := u.Report()
	switch {
	case e.Wanted == "":
		return errors.New("spec.inPlaceInstanceManagerUpdates or status.operatorExecutableHash is not set")
	case e.Wanted == e.Hash:
		return errors.New("this instance manager is up to date")
	case e.Failed != nil && e.Failed.Hash == e.Wanted:
		return errors.New("this binary has failed before: " + e.Failed.Message)
	case !u.busy.TryLock():
		return errors.New("another upload is in progress")
	}
	u.update(func(e *protocol.Executable) { e.Waiting = "" })
	err := store(u.o.Dir, binary, e.Wanted)
	if err == nil {
		err = u.check(ctx)
	}
	if err == nil {
		u.accepted <- e.Wanted
		return nil
	}
	if fault, ok := errors.AsType[faultError](err); ok {
		failed := &api.FailedExecutable{Hash: e.Wanted, Instance: u.o.Instance, Message: string(fault)}
		u.update(func(e *protocol.Executable) { e.Failed = failed })
		err = errors.Join(err, u.o.Dir.setFailed(failed))
	}
	u.discard()
	u.o.Log.Error(err, "refused an uploaded instance manager", "hash", e.Wanted)
	return fmt.Errorf("the binary was refused: %w", err)
}

func (u *Upgrader) discard() {
	_ = os.Remove(u.o.Dir.Binary()) // the next upload overwrites it otherwise
	u.busy.Unlock()
}

// Run starts each accepted binary, until ctx ends.
func (u *Upgrader) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case hash := <-u.accepted:
			u.start(ctx, hash)
		}
	}
}

// start returns only if it gives up.
func (u *Upgrader) start(ctx context.Context, hash string) {
	defer u.discard()
	u.o.Log.Info("replacing the instance manager in place", "hash", hash)
	var err error
	for range execAttempts {
		if !clock.Sleep(ctx, execPause) || u.Report().Wanted != hash {
			return
		}
		err = u.o.Exec(ctx, hash)
		u.o.Dir.Settled()
	}
	u.o.Log.Info("postponing the in-place upgrade", "reason", err.Error())
	u.update(func(e *protocol.Executable) { e.Waiting = err.Error() })
}
