package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// uncommitted replaces the commit while the tree has changes. No later run uses its results.
const uncommitted = "uncommitted"

var errUncommitted = errors.New("results count only for a clean tree: commit or remove what git status lists")

// store has the journals and logs of one commit.
type store struct{ root, commit string }

// quickStore is the store of make test. It belongs to no commit.
func quickStore(root string) store { return store{root: root} }

func (s store) quick() bool { return s.commit == "" }

// openStore opens a commit's store, by default that of the working tree.
func openStore(ctx context.Context, commit string) (store, error) {
	root, err := output(ctx, "git", "rev-parse", "--show-toplevel")
	if err == nil && commit == "" {
		commit, err = currentCommit(ctx)
	}
	if err != nil {
		return store{}, err
	}
	s := store{root, commit}
	return s, os.MkdirAll(s.path(""), 0o755)
}

func output(ctx context.Context, program string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", cmd, err)
	}
	return strings.TrimSpace(string(out)), nil
}

func resolve(ctx context.Context, revision string) (string, error) {
	return output(ctx, "git", "rev-parse", "--short=12", "--verify", "--end-of-options", revision+"^{commit}")
}

func currentCommit(ctx context.Context) (string, error) {
	changes, err := output(ctx, "git", "--no-optional-locks", "status", "--porcelain", "--untracked-files=normal")
	if err != nil || changes != "" {
		return uncommitted, err
	}
	return resolve(ctx, "HEAD")
}

// checkTree fails if a new result would not be that of the store's commit.
func (s store) checkTree(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if s.quick() {
		return nil
	}
	now, err := currentCommit(ctx)
	if err == nil && s.commit != uncommitted && now != s.commit {
		return fmt.Errorf("the tree changed during the run: restore commit %s to resume", s.commit)
	}
	return err
}

func (s store) path(name string) string {
	if s.quick() {
		return filepath.Join(s.root, "dist", "test", name)
	}
	return filepath.Join(s.root, "dist", "test-all", s.commit, name)
}

func (s store) appendTo(name string) (*os.File, error) {
	return os.OpenFile(s.path(name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
}

func (st step) journal() string { return st.name + ".jsonl" }

func (s store) add(st step, records ...record) error {
	if len(records) == 0 {
		return nil
	}
	var lines []byte
	for _, r := range records {
		r.Commit = s.commit
		line, err := json.Marshal(r)
		if err != nil {
			return err
		}
		// The newline comes first, to end a line that a killed run left unfinished.
		lines = append(append(lines, '\n'), line...)
	}
	f, err := s.appendTo(st.journal())
	if err != nil {
		return err
	}
	_, err = f.Write(lines)
	return errors.Join(err, f.Close())
}

func (s store) load(st step) (results, error) {
	journal, err := os.ReadFile(s.path(st.journal()))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	r := results{}
	for line := range bytes.Lines(journal) {
		var next record
		if json.Unmarshal(line, &next) == nil {
			r.apply(next)
		}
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

func (s store) has(st step) bool {
	_, err := os.Stat(s.path(st.journal()))
	return err == nil
}

// lock reserves the steps in this checkout until the process exits. The lab's steps share one lock.
func (s store) lock(steps plan) error {
	names := steps.in(noLab).names()
	if len(names) < len(steps) {
		names = append(names, "lab")
	}
	for _, name := range names {
		// The garbage collector would close an os.File.
		fd, err := syscall.Open(s.path("../."+name+".lock"), syscall.O_CREAT|syscall.O_RDWR|syscall.O_CLOEXEC, 0o644)
		if err == nil {
			err = syscall.Flock(fd, syscall.LOCK_EX|syscall.LOCK_NB)
		}
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return fmt.Errorf("another run of %q is using this checkout: wait for it to end", name)
		}
		if err != nil {
			return fmt.Errorf("locking %s: %w", name, err)
		}
	}
	return nil
}
