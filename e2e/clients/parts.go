package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/e2e/internal/steal"
)

// part is a measurement that -parts selects.
type part struct {
	name string
	run  func(*bench, context.Context, *report) error
}

// parts ends with the faults, which may need a re-clone.
var parts = []part{
	{"planned", (*bench).planned},
	{"cpu", (*bench).cpu},
	{"idle", (*bench).idleMemory},
	{"stream", (*bench).streamMemory},
	{"kill", (*bench).killedServer},
	{"node", (*bench).lostNode},
	{"timeouts", (*bench).timeouts},
}

// runParts prints each part's report when it ends. A part that fails does not stop the others.
func (b *bench) runParts(ctx context.Context, out io.Writer) error {
	var errs []error
	for _, p := range b.parts {
		b.say("part %s", p.name)
		before, err := steal.Read()
		if err := errors.Join(err, b.e.AwaitHealed(ctx, cluster, readyWithin, b.progress)); err != nil {
			return errors.Join(append(errs, err)...)
		}
		r := &report{}
		if err := p.run(b, ctx, r); err != nil {
			r.verdicts = append(r.verdicts, "- FAILED: "+err.Error())
			errs = append(errs, fmt.Errorf("part %s: %w", p.name, err))
		}
		after, err := steal.Read()
		_, printErr := fmt.Fprintf(out, "\n## %s, %s\n\n%s\n- CPU steal: %.1f%%\n\n", p.name, b.flavor.Image, r, 100*after.StealSince(before))
		errs = append(errs, err, printErr)
	}
	return errors.Join(errs...)
}

// report is a part's results in Markdown.
type report struct{ lines, verdicts []string }

func (r *report) line(format string, args ...any) {
	r.lines = append(r.lines, fmt.Sprintf(format, args...))
}

func (r *report) header(columns ...string) {
	r.line("| %s |\n|%s", strings.Join(columns, " | "), strings.Repeat(" --- |", len(columns)))
}

func (r *report) target(met bool, format string, args ...any) {
	verdict := "- MISSED: "
	if met {
		verdict = "- met: "
	}
	r.verdicts = append(r.verdicts, verdict+fmt.Sprintf(format, args...))
}

func (r *report) String() string {
	return strings.Join(slices.Concat(r.lines, []string{""}, r.verdicts), "\n")
}

// median needs at least one value.
func median(values []time.Duration) time.Duration {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}
