package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// store is the folder with the results and logs of one run.
type store struct{ dir string }

// emptyStore reserves the folder dist/NAME until the process exits, and empties it.
func emptyStore(name string) (store, error) {
	dir, err := filepath.Abs(filepath.Join("dist", name))
	if err == nil {
		err = os.MkdirAll(dir, 0o755)
	}
	if err != nil {
		return store{}, err
	}
	// The garbage collector would close an os.File.
	fd, err := syscall.Open(dir+".lock", syscall.O_CREAT|syscall.O_RDWR|syscall.O_CLOEXEC, 0o644)
	if err == nil {
		err = syscall.Flock(fd, syscall.LOCK_EX|syscall.LOCK_NB)
	}
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return store{}, fmt.Errorf("another run of %q is using this checkout: wait for it to end", name)
	}
	if err != nil {
		return store{}, fmt.Errorf("locking %s: %w", dir, err)
	}
	return store{dir}, errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755))
}

func (s store) path(name string) string { return filepath.Join(s.dir, name) }

func (s store) appendTo(name string) (*os.File, error) {
	return os.OpenFile(s.path(name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
}

func (st step) resultsFile() string { return st.name + ".jsonl" }

func (s store) add(st step, records ...record) error {
	if len(records) == 0 {
		return nil
	}
	f, err := s.appendTo(st.resultsFile())
	if err != nil {
		return err
	}
	for _, r := range records {
		err = errors.Join(err, json.NewEncoder(f).Encode(r))
	}
	return errors.Join(err, f.Close())
}

func (s store) load(st step) (results, error) {
	text, err := os.ReadFile(s.path(st.resultsFile()))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	r := results{}
	for line := range bytes.Lines(text) {
		var next record
		if err := json.Unmarshal(line, &next); err != nil {
			return nil, fmt.Errorf("reading the results of %s: %w", st.name, err)
		}
		r[next.subject] = next
	}
	return r, nil
}

func (s store) loadAll(steps plan) (byStep map[string]results, err error) {
	byStep = map[string]results{}
	for _, st := range steps {
		if byStep[st.name], err = s.load(st); err != nil {
			return nil, err
		}
	}
	return byStep, nil
}
