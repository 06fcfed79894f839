package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"cnmsql.co/operator/e2e/bench/internal/report"
)

// loadLog collects the runs, and appends each to a file at once.
type loadLog struct {
	folder, file string
	runs         report.Runs
	// err is what failed in this run of the program.
	err error
}

// openLoadLog creates the folder, and reads the results of an earlier run if a file is named.
func openLoadLog(folder, results string) (*loadLog, error) {
	l := &loadLog{folder: folder, file: cmp.Or(results, filepath.Join(folder, "results.jsonl"))}
	if err := errors.Join(os.MkdirAll(folder, 0o755), os.MkdirAll(filepath.Dir(l.file), 0o755)); err != nil {
		return nil, fmt.Errorf("creating the folder for results: %w", err)
	}
	content, err := os.ReadFile(l.file)
	if err != nil && !os.IsNotExist(err) {
		return nil, fmt.Errorf("reading earlier results: %w", err)
	}
	for line := range strings.Lines(string(content)) {
		var r report.Run
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			return nil, fmt.Errorf("reading earlier results in %s: %w", l.file, err)
		}
		l.runs = append(l.runs, r)
	}
	return l, nil
}

func (l *loadLog) add(r report.Run) {
	l.runs = append(l.runs, r)
	if r.Failure != "" {
		l.fail(errors.New(r.String()))
	}
	f, err := os.OpenFile(l.file, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err == nil {
		err = errors.Join(json.NewEncoder(f).Encode(r), f.Close())
	}
	if err != nil {
		l.fail(fmt.Errorf("storing a result: %w", err))
	}
}

func (l *loadLog) fail(err error) { l.err = errors.Join(l.err, err) }

// finish prints the tables, writes them and the chart to the folder, and returns every failure.
func (l *loadLog) finish(out io.Writer) error {
	tables := l.runs.Markdown()
	_, _ = fmt.Fprintf(out, "\n%s", tables)
	for name, content := range map[string]string{"results.md": tables, "commit-rate.svg": l.runs.Chart()} {
		if content == "" {
			continue
		}
		file := filepath.Join(l.folder, name)
		if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
			l.fail(err)
			continue
		}
		_, _ = fmt.Fprintln(out, "wrote", file)
	}
	return l.err
}
