package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"cnmsql.co/operator/e2e/internal/progress"
)

// logFile has the details. make demo empties it, and logs the build there first.
const logFile = "dist/demo.log"

// say prints one line for each step of the demo. Steps run one at a time.
type say struct {
	*progress.Display
	log         *os.File
	interrupted func() error
	results     []string // of the running step
}

func newSay(ctx context.Context) (*say, error) {
	if err := os.MkdirAll(filepath.Dir(logFile), 0o755); err != nil {
		return nil, err
	}
	log, err := os.OpenFile(logFile, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	return &say{Display: progress.New(os.Stdout, log), log: log, interrupted: ctx.Err}, nil
}

func (s *say) step(what string, do func() error) error {
	return s.Step(what, func() (string, error) {
		s.results = nil
		err := do()
		return strings.Join(s.results, ", "), cmp.Or(s.interrupted(), err)
	})
}

// result adds to the line of the running step.
func (s *say) result(format string, args ...any) {
	s.results = append(s.results, fmt.Sprintf(format, args...))
}

// note prints a line between steps, aligned with their titles.
func (s *say) note(text string) { s.Print(strings.Repeat(" ", progress.TitleColumn) + text) }
