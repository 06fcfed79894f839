// Package gtidhistory tracks which numbering of GTIDs an instance's data belongs to.
//
// A reset of the primary's binary log gives old GTIDs to new transactions. Its replicas skip those, and their GTID sets
// soon look correct again. So the primary starts a new history when it finds its log reset. A replica takes the
// primary's history when it is new or was reset too, and otherwise keeps its own. The operator compares the two.
//
// A primary that has lost transactions, as with a restored volume, reuses GTIDs without a reset. Each volume therefore also
// records protocol.Origins, and a replica that finds other transactions in the primary's log leaves its history.
package gtidhistory

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

const (
	recordFile = "history.json"
	// first is the history of a Cluster whose primary was never reset. Later ones are Unix times, so that they stay
	// distinct if a record is lost.
	first = 1
	// adoptInterval is how often a replica without a history queries the primary.
	adoptInterval = 250 * time.Millisecond
)

// Options configures a Tracker.
type Options struct {
	Read             func(context.Context) (*protocol.MySQL, error)
	StateDir, LogDir string
	// Role reports whether this instance is the current primary. known is false while its data is incomplete or the
	// Cluster has not been read.
	Role func() (primary, known bool)
	// Primary returns the state of the primary if it leads, or nil.
	Primary func(context.Context) *protocol.MySQL
	// Standby reports whether the Cluster follows a source. Its transactions then have no origins. It may be nil.
	Standby func() bool
	// Fingerprints returns the primary's Logs.Export.
	Fingerprints func(context.Context, gtid.Set) (io.ReadCloser, error)
	// ForgetApplied is mysql.ForgetApplied.
	ForgetApplied func(context.Context) error
	Log           logr.Logger
}

// record is what the volume keeps.
type record struct {
	// History is negated on a replica that was reset alone or has other transactions, so that it matches no primary's.
	History int64 `json:"history,omitempty"`
	// Cleared is true for a replica that has forgotten its GTIDs. It belongs to the history that it replicates next.
	Cleared bool `json:"cleared,omitempty"`
	// Unfinished is true from the reset of a primary until Options.ForgetApplied has succeeded.
	Unfinished bool `json:"unfinished,omitempty"`
	// Loss is the argument of the last Restart.
	Loss string `json:"loss,omitempty"`
	// Anchor was the newest binary log at a time when the server had executed transactions.
	Anchor logFile `json:"anchor,omitzero"`
}

// Tracker keeps the record. It is safe for concurrent use.
type Tracker struct {
	o Options

	mu            sync.Mutex
	loaded        bool
	record, saved record
	origins       *protocol.Origins
	// resumed has yet to be compared with the primary; see aroundEnd.
	resumed gtid.Set

	// saving is locked before mu.
	saving       sync.Mutex
	savedOrigins string
}

// New returns a Tracker that has not read its record yet.
func New(o Options) *Tracker { return &Tracker{o: o} }

// Read is ReadWith for Options.Read.
func (t *Tracker) Read(ctx context.Context) (*protocol.MySQL, error) {
	return t.ReadWith(ctx, t.o.Read)
}

// ReadWith adds History and Origins to a reading. It checks the log after the server, so GTIDs from after a reset never
// come with the earlier history.
func (t *Tracker) ReadWith(ctx context.Context, read func(context.Context) (*protocol.MySQL, error)) (*protocol.MySQL, error) {
	m, err := read(ctx)
	if err != nil {
		return nil, err
	}
	primary, known := t.o.Role()
	standby := t.o.Standby != nil && t.o.Standby()
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := errors.Join(t.update(ctx, m, primary, known), t.finishReset(ctx, m), t.save()); err != nil {
		// A full volume or a log that is being created must not make the instance unreadable. The next call retries.
		t.o.Log.V(1).Info("cannot track resets of the binary log", "error", err.Error())
	}
	if !t.record.Cleared {
		m.History = t.record.History
	}
	if known {
		m.Origins = t.currentOrigins(m, primary, standby)
	}
	return m, nil
}

func (t *Tracker) update(ctx context.Context, m *protocol.MySQL, primary, known bool) error {
	if err := t.load(); err != nil || !known {
		return err
	}
	r := &t.record
	if primary {
		r.History, r.Cleared = max(r.History, -r.History, first), false
	}
	if r.Anchor != (logFile{}) {
		// On MariaDB, clearing a replica's position is a step of its own.
		r.Cleared = r.Cleared || !primary && m.Executed.IsEmpty()
		if intact, err := r.Anchor.exists(t.o.LogDir); intact || err != nil {
			return err
		}
		// The first read may predate the removal.
		current, err := t.o.Read(ctx)
		if err != nil {
			return err
		}
		if err := t.anchorRemoved(current, primary); err != nil {
			return err
		}
		m = current
	}
	if m.Executed.IsEmpty() {
		return nil
	}
	var err error
	r.Anchor, err = newestLog(t.o.LogDir)
	return err
}

// anchorRemoved distinguishes a reset from a purge.
func (t *Tracker) anchorRemoved(m *protocol.MySQL, primary bool) error {
	r := &t.record
	reset, err := wasReset(t.o.LogDir, r.Anchor, m)
	switch {
	case err != nil:
		return err
	case reset && primary:
		r.History, r.Unfinished = after(r.History), true
		t.o.Log.Info("the binary log was reset, so GTIDs are reused; replicas with earlier transactions must be re-cloned")
	case reset:
		// On MariaDB, RESET MASTER alone leaves a replica at its position.
		r.Cleared = r.Cleared || m.Replicated.IsEmpty()
	}
	r.Anchor = logFile{}
	return nil
}

// finishReset clears what a writable primary still remembers from before its reset, and updates m.
func (t *Tracker) finishReset(ctx context.Context, m *protocol.MySQL) error {
	if !t.record.Unfinished || !m.Writable() {
		return nil
	}
	if err := t.o.ForgetApplied(ctx); err != nil {
		return err
	}
	current, err := t.o.Read(ctx)
	if err == nil {
		*m, t.record.Unfinished = *current, false
	}
	return err
}

func after(history int64) int64 { return max(history+1, time.Now().Unix()) }

// Restart starts a new history on a primary that is about to reuse GTIDs. It returns once that is on the volume. loss
// identifies the cause, which starts only one history.
func (t *Tracker) Restart(loss string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := t.load(); err != nil {
		return err
	}
	if r := &t.record; r.Loss != loss {
		r.History, r.Loss = after(r.History), loss
	}
	return t.save()
}

// Run gives a new or cleared replica the primary's history. It returns when ctx ends.
func (t *Tracker) Run(ctx context.Context) error {
	for clock.Tick(ctx, adoptInterval) {
		t.adopt(ctx)
	}
	return nil
}

func (t *Tracker) adopt(ctx context.Context) {
	_, known := t.o.Role()
	t.mu.Lock()
	due := known && t.loaded && (t.record.History == 0 || t.record.Cleared)
	t.mu.Unlock()
	if !due {
		return
	}
	// The primary is read last: it then reports the history of everything that this replica has from it.
	m, err := t.Read(ctx)
	if err != nil || m.History != 0 {
		return
	}
	primary := t.o.Primary(ctx)
	if primary == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	// A primary that has recorded no history yet starts with the first.
	t.record.join(max(primary.History, first), m)
}

// join gives a new or cleared replica the history that it replicates.
func (r *record) join(history int64, m *protocol.MySQL) {
	switch {
	case r.Cleared && m.Executed.IsEmpty():
		// The primary may yet be reset too.
	case r.Cleared && max(r.History, -r.History) == history && m.Purged.IsEmpty() && m.Replicated.IsEmpty():
		// It has kept its data, and would apply the forgotten transactions again at its next connection.
		r.History, r.Cleared = -history, false
	default:
		r.History, r.Cleared = history, false
	}
}

func (t *Tracker) load() error {
	if t.loaded {
		return nil
	}
	content, err := os.ReadFile(filepath.Join(t.o.StateDir, recordFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err == nil && json.Unmarshal(content, &t.record) != nil {
		t.o.Log.Info("replacing a damaged record", "file", recordFile)
		t.record = record{}
	}
	t.loadOrigins()
	t.loaded, t.saved = true, t.record
	return nil
}

func (t *Tracker) save() error {
	if t.record == t.saved {
		return nil
	}
	content, err := json.Marshal(t.record)
	if err == nil {
		err = file.Replace(filepath.Join(t.o.StateDir, recordFile), content, 0o600)
	}
	if err == nil {
		t.saved = t.record
	}
	return err
}
