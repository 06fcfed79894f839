package gtidhistory

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/protocol"
)

// originsFile is apart from recordFile, because a replica rewrites it often and Read must not wait for that.
const originsFile = "origins.json"

// currentOrigins returns the origins of a reading. The caller holds the lock.
func (t *Tracker) currentOrigins(m *protocol.MySQL, primary, standby bool) *protocol.Origins {
	switch history := max(m.History, -m.History); {
	case history == 0 || standby:
		t.origins = nil
		return nil
	case t.origins == nil || t.origins.History != history:
		t.origins = &protocol.Origins{History: history}
	}
	if primary && m.Writable() && t.origins.Open == 0 { // After a reset, or an in-place upgrade from an earlier release.
		t.origins = format.OpenOrigin(t.origins, m.Executed, time.Now())
	}
	return format.OriginAt(t.origins, m.Executed)
}

// BeforeWrites starts an epoch. m is the result of a Read of the read-only server.
func (t *Tracker) BeforeWrites(m *protocol.MySQL) error {
	return t.endEpoch(func(o *protocol.Origins) *protocol.Origins { return format.OpenOrigin(o, m.Executed, time.Now()) })
}

// BeforeFollow ends the epoch of a former primary, and schedules a comparison where the replica resumes.
func (t *Tracker) BeforeFollow(ctx context.Context) error {
	m, err := t.Read(ctx)
	if err != nil {
		return err
	}
	return t.endEpoch(func(o *protocol.Origins) *protocol.Origins {
		t.resumed = t.resumed.Union(aroundEnd(m.Executed))
		return format.CloseOrigin(o, m.Executed)
	})
}

// endEpoch waits for the volume only if an epoch was open: after a crash, that would claim the next transactions. So a
// failover does not wait. next is called with the lock held.
func (t *Tracker) endEpoch(next func(*protocol.Origins) *protocol.Origins) error {
	t.mu.Lock()
	before := t.origins
	if before != nil {
		t.origins = next(before)
	}
	t.mu.Unlock()
	if before == nil || before.Open == 0 {
		return nil
	}
	return t.saveOrigins()
}

// BeforeClone records the history of the data that is about to be copied, because the primary may be reset or restored
// before the copy first replicates. If the primary does not respond, the copy gets its history later.
func (t *Tracker) BeforeClone(ctx context.Context) error {
	primary := t.o.Primary(ctx)
	t.mu.Lock()
	err := t.load()
	if t.record, t.origins = (record{}), nil; primary != nil {
		t.record.History, t.origins = primary.History, format.InheritOrigins(primary.Origins, primary.Executed)
	}
	err = errors.Join(err, t.save())
	t.mu.Unlock()
	return errors.Join(err, t.saveOrigins())
}

// loadOrigins leaves them unknown if the file is absent or damaged. The caller holds the lock.
func (t *Tracker) loadOrigins() {
	content, err := os.ReadFile(filepath.Join(t.o.StateDir, originsFile))
	if err != nil || json.Unmarshal(content, &t.origins) != nil {
		t.origins = nil
	}
}

// saveOrigins removes the file if it cannot be replaced, as on a full volume: unknown origins are safe, outdated ones not.
func (t *Tracker) saveOrigins() error {
	t.saving.Lock()
	defer t.saving.Unlock()
	t.mu.Lock()
	origins, loaded := t.origins, t.loaded
	t.mu.Unlock()
	content, err := json.Marshal(origins)
	if err != nil || !loaded || string(content) == t.savedOrigins {
		return err
	}
	path := filepath.Join(t.o.StateDir, originsFile)
	if file.Replace(path, content, 0o600) == nil {
		t.savedOrigins = string(content)
		return nil
	}
	t.savedOrigins = ""
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
