package reload

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"cnmsql.co/operator/instance/storage/file"
)

// record is what the managers of one Pod remember across container restarts.
type record struct {
	// Revision is the one that the Pod started with.
	Revision string `json:"revision"`
	// Request is the last value of the reload annotation that was handled, or that the Pod started with.
	Request string `json:"request,omitempty"`
}

// Begin records what a new Pod starts with. Call it before the Pod's first my.cnf is written.
func Begin(path, revision, request string) error {
	return record{Revision: revision, Request: request}.write(path)
}

func (r record) write(path string) error {
	text, err := json.Marshal(r)
	if err == nil {
		err = file.Replace(path, text, 0o640)
	}
	if err != nil {
		return fmt.Errorf("recording the state of reloads: %w", err)
	}
	return nil
}

// readRecord treats a missing or damaged file as that of an unknown Pod, in which every change needs a restart.
func readRecord(path string) (record, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return record{}, fmt.Errorf("reading the state of reloads: %w", err)
	}
	var r record
	if json.Unmarshal(text, &r) != nil {
		r = record{}
	}
	return r, nil
}
