package rewind

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/protocol"
)

const acksFile = "acks.json"

// acks keeps the role.AckRecord of the running server on the volume.
type acks struct {
	path string

	mu    sync.Mutex
	watch role.AckWatch
	// timeouts outlasts the resets of watch.
	timeouts role.TimeoutWatch
	// stored is what the file may hold. written is false if it may also be missing.
	stored  role.AckRecord
	written bool
	// changes counts the updates of watch. unenforcing counts the running calls of Unenforce.
	changes     uint64
	unenforcing int
}

// Observe reads the server, and returns its state once the volume has no record that contradicts it.
func (r *Rewinder) Observe(ctx context.Context, read func(context.Context) (*protocol.MySQL, error)) (*protocol.MySQL, error) {
	a := &r.acks
	a.mu.Lock()
	began := a.changes
	a.mu.Unlock()
	m, err := read(ctx)
	if err != nil {
		return nil, err
	}
	cluster := r.o.Cluster()
	a.mu.Lock()
	defer a.mu.Unlock()
	// An overlapping read may be from before a timeout was set, so it cannot show that the timeout is gone.
	if m != nil && (began == a.changes || m.SemiSync.TimeoutMillis < api.LongestSemiSyncTimeout) {
		a.timeouts = a.timeouts.Observe(m.SemiSync)
	}
	next := a.watch.Observe(r.o.Instance, a.timeouts.InForce(m), cluster)
	// The order of overlapping reads is unknown, so they can only confirm a record or end it.
	confirms := !next.Record.IsZero() && next.Record.Equal(a.watch.Record)
	if !confirms && (began != a.changes || a.unenforcing > 0) {
		next = role.AckWatch{}
	}
	if err := a.set(next); err != nil {
		return nil, err
	}
	if err := a.write(); err != nil {
		// Without the record the primary works, and is not rewound. The next read tries again.
		r.o.Log.V(1).Info("cannot write the record of acknowledgements", "error", err.Error())
	}
	return m, nil
}

// Unenforce runs a change after which commits may return without an acknowledgement. It removes the record first,
// because the server may crash before it is read again.
func (r *Rewinder) Unenforce(change func() error) error {
	a := &r.acks
	a.mu.Lock()
	a.unenforcing++
	err := a.set(role.AckWatch{})
	a.mu.Unlock()
	if err == nil {
		err = change()
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.unenforcing--
	a.changes++
	return err
}

// set replaces the watch, and removes a stored record that differs from the new one. The caller holds mu.
func (a *acks) set(next role.AckWatch) error {
	a.watch = next
	a.changes++
	if a.stored.IsZero() || a.stored.Equal(next.Record) {
		return nil
	}
	return a.remove()
}

// write stores the watch's record, if it has one. The caller holds mu.
func (a *acks) write() error {
	if a.written || a.watch.Record.IsZero() {
		return nil
	}
	text, err := json.Marshal(a.watch.Record)
	if err != nil {
		return err
	}
	a.stored = a.watch.Record
	err = file.Replace(a.path, append(text, '\n'), 0o640)
	a.written = err == nil
	return err
}

// remove returns once the file is durably gone. It needs no disk space. The caller holds mu.
func (a *acks) remove() error {
	a.written = false
	_, err := os.Lstat(a.path)
	if err == nil {
		err = os.Remove(a.path)
	}
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		err = ignoreMissing(file.Sync(filepath.Dir(a.path)))
	}
	if err != nil {
		return fmt.Errorf("removing the record of acknowledgements: %w", err)
	}
	a.stored = role.AckRecord{}
	return nil
}

// reset prepares for a new server.
func (a *acks) reset() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.watch = role.AckWatch{}
	a.changes++
	return a.remove()
}

// load returns the record on the volume. It is zero if the file is missing, and after an error.
func (a *acks) load() (role.AckRecord, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	text, err := os.ReadFile(a.path)
	if err != nil {
		return role.AckRecord{}, ignoreMissing(err)
	}
	var record role.AckRecord
	if err := json.Unmarshal(text, &record); err != nil {
		return role.AckRecord{}, err
	}
	return record, nil
}

// Resume replaces Inspect and BeforeStart for a server from before an exec. The first Observe removes the record of
// acknowledgements, which this process has not watched, and a later one writes a new record.
func (r *Rewinder) Resume() {
	r.acks.stored = role.AckRecord{Generation: -1}
	if last, err := r.o.Volume.Last(); err == nil {
		r.last.Store(last)
	}
}
