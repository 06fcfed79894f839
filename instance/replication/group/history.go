package group

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"

	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/protocol"
)

// historyFile is next to state.json.
const historyFile = "group-history.json"

// historyContent is the format of the file. Later formats may only add fields.
type historyContent struct {
	Format int `json:"format"`
	protocol.GroupHistory
}

// history is the record of the recoveries that the volume's data has gone through.
type history struct {
	path string
	// loaded is nil until the file was read or written. It points to nil if there is none.
	loaded atomic.Pointer[*protocol.GroupHistory]
}

// read returns nil if the volume has no record. The volume must be locked. A damaged record proves no recovery, and is
// read again each time.
func (h *history) read() *protocol.GroupHistory {
	if loaded := h.loaded.Load(); loaded != nil {
		return *loaded
	}
	var content historyContent
	found := &content.GroupHistory
	switch text, err := os.ReadFile(h.path); {
	case errors.Is(err, fs.ErrNotExist):
		found = nil
	case err != nil || json.Unmarshal(text, &content) != nil || content.Format < 1:
		return &protocol.GroupHistory{}
	}
	h.loaded.CompareAndSwap(nil, &found)
	return *h.loaded.Load()
}

// write returns once the record is on the disk. nil removes it.
func (h *history) write(next *protocol.GroupHistory) error {
	if err := h.store(next); err != nil {
		return fmt.Errorf("recording the group's recoveries: %w", err)
	}
	h.loaded.Store(&next)
	return nil
}

func (h *history) store(next *protocol.GroupHistory) error {
	if next == nil {
		if err := os.Remove(h.path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text, err := json.Marshal(historyContent{Format: recordFormat, GroupHistory: *next})
	if err != nil {
		return err
	}
	return file.Replace(h.path, append(text, '\n'), 0o640)
}

// InheritHistory gives the volume the history of the member that it is about to clone. The volume must be locked.
func (l *Loop) InheritHistory(donor *protocol.Report) error {
	return l.history.write(donor.GroupHistory())
}
