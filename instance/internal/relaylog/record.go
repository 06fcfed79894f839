package relaylog

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/file"
)

// recordFile is next to state.json, which stays as older managers wrote it.
const recordFile = "relay-log.json"

// debt is what the instance may have acknowledged and must have again before it counts in a failover.
type debt struct {
	// Position is what it held.
	Position gtid.Set `json:"position,omitzero"`
	// Unknown is set if it may have held more. Only catching up with a primary clears that.
	Unknown bool `json:"unknown,omitempty"`
}

func (d debt) none() bool { return !d.Unknown && d.Position.IsEmpty() }

// record keeps a debt on the volume.
type record struct {
	path string

	mu     sync.Mutex
	loaded bool
	debt   debt
	// unsaved is set while the file lacks a part of debt. epoch counts the calls of add.
	unsaved bool
	epoch   uint64
}

func (r *record) loadLocked() error {
	if r.loaded {
		return nil
	}
	text, err := os.ReadFile(r.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("reading the relay log record: %w", err)
	}
	if err == nil && json.Unmarshal(text, &r.debt) != nil {
		r.debt = debt{Unknown: true}
	}
	r.loaded = true
	return nil
}

// get returns the debt and its epoch, for clear.
func (r *record) get() (debt, uint64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.loadLocked()
	return r.debt, r.epoch, err
}

// add returns once the debt is on the volume, with any that an earlier call could not save. get returns it either way.
func (r *record) add(d debt) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if err := r.loadLocked(); err != nil {
		return err
	}
	if !d.none() {
		r.epoch++
	}
	if d.Unknown && !r.debt.Unknown || !r.debt.Position.Contains(d.Position) {
		r.debt, r.unsaved = debt{Position: r.debt.Position.Union(d.Position), Unknown: r.debt.Unknown || d.Unknown}, true
	}
	if !r.unsaved {
		return nil
	}
	text, err := json.Marshal(r.debt)
	if err == nil {
		err = file.Replace(r.path, append(text, '\n'), 0o640)
	}
	if err != nil {
		return fmt.Errorf("writing the relay log record: %w", err)
	}
	r.unsaved = false
	return nil
}

// clear removes the debt, unless something was added since get returned epoch. The removal need not be durable: a
// record that reappears after a power loss is cleared again.
func (r *record) clear(epoch uint64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if epoch != r.epoch {
		return nil
	}
	if err := os.Remove(r.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("removing the relay log record: %w", err)
	}
	r.debt, r.unsaved = debt{}, false
	return nil
}
