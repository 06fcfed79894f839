package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
)

// carry copies an earlier commit's journals to the steps that have none, and discards the results to repeat. Each
// record keeps the commit on which it ran.
func carry(ctx context.Context, s store, all plan, from string, repeat []string) error {
	if s.commit == uncommitted {
		return errUncommitted
	}
	if from == "" && len(repeat) == 0 {
		return errors.New("set FROM to the commit whose results to keep, REPEAT to what must run again, or both")
	}
	commit, err := resolve(ctx, cmp.Or(from, "HEAD"))
	if err := errors.Join(err, s.lock(all)); err != nil {
		return err
	}
	earlier := store{s.root, commit}
	if len(all.filter(earlier.has)) == 0 {
		return fmt.Errorf("commit %s has no results: set FROM to one in dist/test-all", commit)
	}
	source := func(st step) store {
		if s.has(st) {
			return s
		}
		return earlier
	}
	discards, err := findRepeats(all, repeat, source)
	if err != nil {
		return err
	}
	for _, st := range all {
		if !s.has(st) && earlier.has(st) {
			journal, err := os.ReadFile(earlier.path(st.journal()))
			if err != nil {
				return err
			}
			if err := os.WriteFile(s.path(st.journal()), journal, 0o644); err != nil {
				return err
			}
		}
		if err := s.add(st, discards[st.name]...); err != nil {
			return err
		}
	}
	byStep, err := s.loadAll(all)
	if err == nil {
		say(table(all, byStep) + "\nmake test-all runs the steps that have not passed.")
	}
	return err
}

// findRepeats returns, by step, the records that discard each STEP, STEP:TEST or STEP:PACKAGE.
func findRepeats(all plan, repeat []string, source func(step) store) (map[string][]record, error) {
	discards := map[string][]record{}
	for _, entry := range repeat {
		pattern, name, _ := strings.Cut(entry, ":")
		found := false
		for _, st := range all.filter(func(st step) bool { return st.matches(pattern) }) {
			r, err := source(st).load(st)
			if err != nil {
				return nil, err
			}
			for sub := range r.named(name) {
				discards[st.name], found = append(discards[st.name], record{subject: sub, Outcome: discarded}), true
			}
		}
		if !found {
			return nil, fmt.Errorf("REPEAT: %q matches no result: use STEP, STEP:TestName or STEP:package/folder", entry)
		}
	}
	return discards, nil
}

// named returns the top-level tests or packages of a name, or the step if the name is empty.
func (r results) named(name string) map[subject]bool {
	if name == "" {
		return map[subject]bool{{}: true}
	}
	found := map[subject]bool{}
	for s := range r {
		if s.topLevel().Test == name {
			found[s.topLevel()] = true
		} else if strings.HasSuffix("/"+s.Package, "/"+path.Clean(name)) {
			found[s.pkg()] = true
		}
	}
	return found
}
