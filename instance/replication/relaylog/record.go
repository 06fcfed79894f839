package relaylog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// recordFile is next to state.json, which stays as older managers wrote it.
const recordFile = "relay-log.json"

// debt is the transactions that the instance may have acknowledged and then lost. It must have them again before it
// counts in a failover.
type debt struct {
	// Position is what it held.
	Position gtid.Set `json:"position,omitzero"`
	// Unknown is set if it may have held more. Only catching up with a primary clears that.
	Unknown bool `json:"unknown,omitempty"`
	// Damaged is set with Unknown if the present relay log cannot be trusted. Only executed transactions count then.
	Damaged bool `json:"damaged,omitempty"`
	// Truncation is set if the loss includes the end of the binary log. It is replaced, never modified.
	Truncation *truncation `json:"truncation,omitempty"`
}

// stored is the content of the file.
type stored struct {
	debt

	// Unflushed is the mark: the Options.Cache that may have the only copy of the relay log's end.
	Unflushed string `json:"unflushed,omitempty"`
}

func (d debt) none() bool { return !d.Unknown && d.Position.IsEmpty() && d.Truncation == nil }

// record keeps a debt and the mark on the volume.
type record struct {
	path string
	// changed is set when the mark may have changed.
	changed clock.Signal

	// saving is held for a change, and mu only for access to the fields below: a slow volume must not block a report.
	saving sync.Mutex

	mu     sync.Mutex
	loaded bool
	stored stored
	// unsaved is set while the file lacks a part of the debt. epoch counts the calls of add.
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
	if err == nil && json.Unmarshal(text, &r.stored) != nil {
		r.stored = stored{debt: debt{Unknown: true, Damaged: true}}
	}
	r.loaded = true
	r.changed.Set()
	return nil
}

// get returns the debt and its epoch, for clear.
func (r *record) get() (debt, uint64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.loadLocked()
	return r.stored.debt, r.epoch, err
}

// mark returns the mark that is on the volume; none before the record is loaded.
func (r *record) mark() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.stored.Unflushed
}

// awaitMark returns once the volume has this mark, or ctx is done. Only one goroutine may call it.
func (r *record) awaitMark(ctx context.Context, cache string) {
	for r.mark() != cache {
		select {
		case <-ctx.Done():
			return
		case <-r.changed:
		}
	}
}

// add returns once the debt is on the volume, with any that an earlier call could not save. get returns it either way.
func (r *record) add(d debt) error {
	r.mu.Lock()
	err := r.loadLocked()
	if was := r.stored.debt; err == nil && !d.none() {
		r.epoch++
		r.unsaved = r.unsaved || d.Unknown && !was.Unknown || d.Damaged && !was.Damaged || !was.Position.Contains(d.Position) || d.Truncation != nil
		r.stored.debt = debt{
			Position: was.Position.Union(d.Position), Unknown: was.Unknown || d.Unknown, Damaged: was.Damaged || d.Damaged,
			Truncation: cmp.Or(d.Truncation, was.Truncation),
		}
	}
	r.mu.Unlock()
	if err != nil {
		return err
	}
	return r.save(func(*stored, uint64) bool { return false })
}

// setMark returns once the mark is on the volume. An empty one removes it.
func (r *record) setMark(cache string) error {
	return r.save(func(s *stored, _ uint64) bool {
		was := s.Unflushed
		s.Unflushed = cache
		return was != cache
	})
}

// clear removes the debt, unless something was added since get returned epoch.
func (r *record) clear(epoch uint64) error {
	return r.save(func(s *stored, now uint64) bool {
		if now == epoch {
			s.debt = debt{}
		}
		return now == epoch
	})
}

// save writes the record if change alters it or a debt is unsaved. The change takes effect only once it is written.
func (r *record) save(change func(s *stored, epoch uint64) bool) error {
	r.saving.Lock()
	defer r.saving.Unlock()
	r.mu.Lock()
	err := r.loadLocked()
	next, epoch, unsaved := r.stored, r.epoch, r.unsaved
	r.mu.Unlock()
	if err != nil || !change(&next, epoch) && !unsaved {
		return err
	}
	if err := r.write(next); err != nil {
		return fmt.Errorf("writing the relay log record: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stored.Unflushed = next.Unflushed
	r.changed.Set()
	if r.unsaved = r.epoch != epoch; !r.unsaved {
		r.stored.debt = next.debt
	}
	return nil
}

// write removes an empty record. That need not be durable: one that reappears after a power loss is cleared again.
func (r *record) write(s stored) error {
	if s.none() && s.Unflushed == "" {
		if err := os.Remove(r.path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return file.Replace(r.path, append(text, '\n'), 0o640)
}
