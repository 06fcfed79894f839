package group

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"cnmsql.co/operator/instance/storage/file"
)

// recordFile is next to state.json, which stays as older managers wrote it.
const (
	recordFile   = "group-bootstrap.json"
	recordFormat = 1
)

// recordContent is the format of the file. Later formats may only add fields.
type recordContent struct {
	Format  int    `json:"format"`
	Attempt string `json:"attempt"`
}

// record is the last attempt that this instance was about to bootstrap. It keeps a restarted manager from running that
// attempt again, which could create a second group.
type record struct {
	path string

	mu      sync.Mutex
	loaded  bool
	attempt string
}

// last returns the attempt, or "" if there is none. The volume must be locked. A damaged file is read again each time.
func (r *record) last() (attempt string, damaged bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.loaded {
		return r.attempt, false
	}
	var content recordContent
	text, err := os.ReadFile(r.path)
	if !errors.Is(err, fs.ErrNotExist) &&
		(err != nil || json.Unmarshal(text, &content) != nil || content.Format < 1 || content.Attempt == "") {
		return "", true
	}
	r.loaded, r.attempt = true, content.Attempt
	return r.attempt, false
}

// write returns once the attempt is on the disk. It does not hold the lock meanwhile, since the disk may hang.
func (r *record) write(attempt string) error {
	text, err := json.Marshal(recordContent{Format: recordFormat, Attempt: attempt})
	if err == nil {
		err = file.Replace(r.path, append(text, '\n'), 0o640)
	}
	if err != nil {
		return fmt.Errorf("recording the bootstrap: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.loaded, r.attempt = true, attempt
	return nil
}
