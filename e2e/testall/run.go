package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

// run runs the selected steps that have not passed, and prints the summary.
func run(ctx context.Context, s store, all, selected plan) error {
	if err := s.lock(selected); err != nil {
		return err
	}
	if s.commit == uncommitted {
		say("The tree has uncommitted changes, so this run cannot be resumed.")
		all = selected
		for _, st := range selected {
			if err := errors.Join(os.RemoveAll(s.path(st.journal())), os.RemoveAll(s.path(st.name+".log")), os.RemoveAll(s.path(st.name+".tests.log"))); err != nil {
				return err
			}
		}
	}
	byStep, err := s.loadAll(selected)
	if err != nil {
		return err
	}
	pending := selected.filter(func(st step) bool { return byStep[st.name].step().Outcome != passed })
	return errors.Join(
		runSteps(ctx, s, pending.in(noLab)),
		runInLab(ctx, s, pending.in(inLab)),
		runSteps(ctx, s, pending.in(afterLab)),
		report(s, all, selected),
	)
}

// child returns a command that is left to handle an interrupt itself.
func child(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Cancel, cmd.Stdout, cmd.Stderr = nil, os.Stdout, os.Stderr
	return cmd
}

func runInLab(ctx context.Context, s store, steps plan) error {
	if len(steps) == 0 {
		return nil
	}
	self, err := os.Executable()
	if err := errors.Join(err, s.checkTree(ctx)); err != nil {
		return err
	}
	if err := child(ctx, ".ci/with-lab", self, "-commit", s.commit, "-steps", strings.Join(steps.names(), " "), "in-lab").Run(); err != nil {
		return fmt.Errorf("running the lab's steps: %w", err)
	}
	return nil
}

// runSteps continues after a step that fails.
func runSteps(ctx context.Context, s store, steps plan) (failures error) {
	for _, st := range steps {
		say("=== " + st.name)
		result, err := runStep(ctx, s, st)
		if err != nil {
			return fmt.Errorf("%s: %w", st.name, err)
		}
		say(fmt.Sprintf("=== %s %s in %.0f s", st.name, result.Outcome, result.Seconds))
		if result.Outcome != passed {
			failures = errors.Join(failures, fmt.Errorf("%s: %s", st.name, result.Reason))
		}
	}
	return failures
}

func runStep(ctx context.Context, s store, st step) (record, error) {
	self, err := os.Executable()
	if err := errors.Join(err, s.checkTree(ctx)); err != nil {
		return record{}, err
	}
	log, err := s.appendTo(st.name + ".log")
	if err != nil {
		return record{}, err
	}
	defer log.Close()
	if err := s.add(st, record{Outcome: incomplete}); err != nil {
		return record{}, err
	}
	defaults := []string{"CNMSQL_TEST_ALL=1", "FEATURE=", fmt.Sprintf("GO_TEST='%s' -commit %s -steps %s go-test", self, s.commit, st.name)}
	cmd := child(ctx, "make", append(defaults, strings.Fields(st.make)...)...)
	cmd.Stdout = io.MultiWriter(log, os.Stdout)
	cmd.Stderr = cmd.Stdout
	start := time.Now()
	exit := cmd.Run()
	r, err := s.load(st)
	if err := errors.Join(err, s.checkTree(ctx)); err != nil {
		return record{}, err
	}
	result := st.result(r, exit, start)
	return result, s.add(st, result)
}

// result judges a step by its tests and by the exit of its make.
func (st step) result(r results, exit error, start time.Time) record {
	result := record{Outcome: failed, Seconds: time.Since(start).Seconds()}
	switch {
	case exit != nil:
		result.Reason = fmt.Sprintf("make %s: %v", st.make, exit)
	case !st.plain && r.count(passed) == 0:
		result.Reason = "no test ran"
	default:
		result.Outcome = passed
	}
	return result
}
