package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// run runs all steps of a suite, and prints the summary.
func run(ctx context.Context, chosen suite, c choices) error {
	s, err := emptyStore(chosen.name)
	if err != nil {
		return err
	}
	// Without Git, the summary only lacks the commit.
	commit, _ := exec.CommandContext(ctx, "git", "describe", "--always", "--dirty").Output()
	start := time.Now()
	err = errors.Join(
		runSteps(ctx, s, c, chosen.steps.in(noLab)),
		runInLab(ctx, s, c, chosen),
		runSteps(ctx, s, c, chosen.steps.in(afterLab)),
	)
	title := fmt.Sprintf("%s on %s, in %s", chosen.name, strings.TrimSpace(string(commit)), time.Since(start).Round(time.Second))
	return errors.Join(err, report(s, title, chosen.steps))
}

// child returns a command that is left to handle an interrupt itself.
func child(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Cancel, cmd.Stdout, cmd.Stderr = nil, os.Stdout, os.Stderr
	return cmd
}

func runInLab(ctx context.Context, s store, c choices, chosen suite) error {
	if len(chosen.steps.in(inLab)) == 0 {
		return nil
	}
	self, err := os.Executable()
	if err := errors.Join(err, ctx.Err()); err != nil {
		return err
	}
	if err := child(ctx, ".ci/with-lab", slices.Concat([]string{self, "-dir", s.dir}, c.flags(), []string{"in-lab", chosen.name})...).Run(); err != nil {
		return fmt.Errorf("running the lab's steps: %w", err)
	}
	return nil
}

// runSteps runs steps in turn. It continues after one that fails.
func runSteps(ctx context.Context, s store, c choices, steps plan) (failures error) {
	for _, st := range steps {
		say("=== " + st.name + ": make " + st.make)
		result, err := runStep(ctx, s, c, st)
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

// goTestOf returns the shell command that replaces go test in a step.
func goTestOf(s store, c choices, st step) (string, error) {
	self, err := os.Executable()
	return "'" + strings.Join(slices.Concat([]string{self, "-dir", s.dir, "-step", st.name}, c.flags(), []string{"go-test"}), "' '") + "'", err
}

func runStep(ctx context.Context, s store, c choices, st step) (record, error) {
	goTest, err := goTestOf(s, c, st)
	if err := errors.Join(err, ctx.Err()); err != nil {
		return record{}, err
	}
	log, err := s.appendTo(st.name + ".log")
	if err != nil {
		return record{}, err
	}
	defer log.Close()
	cmd := child(ctx, "make", append(strings.Fields(st.make), "GO_TEST="+goTest)...)
	cmd.Stdout = io.MultiWriter(log, os.Stdout)
	cmd.Stderr = cmd.Stdout
	start := time.Now()
	exit := cmd.Run()
	r, err := s.load(st)
	if err := errors.Join(err, ctx.Err()); err != nil {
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
