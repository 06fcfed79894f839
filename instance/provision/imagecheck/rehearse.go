package imagecheck

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"cnmsql.co/operator/instance/backup/scratch"
	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/rehearsal"
)

// Rehearse creates the definitions in a directory on a temporary server, and writes what would break to ResultFile. That
// may be shortened, so log receives every finding. A failed rehearsal is a result, not an error.
func Rehearse(ctx context.Context, o Options, reaper *mysqld.Reaper, definitions string, log io.Writer) error {
	ctx, report, stop := watchProgress(ctx, log)
	defer stop()
	result, err := o.rehearse(ctx, reaper, definitions, log, report)
	if err != nil {
		result = rehearsal.Result{Error: cmp.Or(context.Cause(ctx), err).Error()}
	}
	raw, err := result.Encode()
	if err == nil {
		err = os.WriteFile(o.ResultFile, raw, 0o600)
	}
	if err != nil {
		return fmt.Errorf("writing the result: %w", err)
	}
	return nil
}

// watchProgress returns a context that ends when the calls of report stall. report also logs the progress of a long rehearsal.
func watchProgress(ctx context.Context, log io.Writer) (_ context.Context, report func(rehearsal.Progress), stop func()) {
	const logEvery = 30 * time.Second
	ctx, cancel := context.WithCancelCause(ctx)
	stall, logged := time.AfterFunc(rehearsal.StallTimeout, func() { cancel(rehearsal.ErrStalled) }), time.Now()
	report = func(p rehearsal.Progress) {
		stall.Reset(rehearsal.StallTimeout)
		if time.Since(logged) >= logEvery {
			logged = time.Now()
			_, _ = fmt.Fprintln(log, rehearsal.ProgressMark, p)
		}
	}
	return ctx, report, func() {
		stall.Stop()
		cancel(nil)
	}
}

func (o Options) rehearse(ctx context.Context, reaper *mysqld.Reaper, definitions string, log io.Writer,
	report func(rehearsal.Progress),
) (result rehearsal.Result, err error) {
	request, err := o.request()
	if err != nil {
		return result, err
	}
	data, err := readParts(definitions)
	if err != nil {
		return result, err
	}
	dir, err := os.MkdirTemp("", "rehearsal-")
	if err != nil {
		return result, fmt.Errorf("creating a directory for the server: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	space, err := scratch.Scratch{Reaper: reaper, Mysqld: o.Mysqld, Dir: dir, RunDir: dir}.Prepare(ctx, request.Settings)
	if err == nil {
		err = o.Dialect.CheckImage(space.Dialect)
	}
	if err != nil {
		return result, err
	}
	space.Command.Args = append(space.Command.Args, "--table-definition-cache=400", "--loose-disabled-storage-engines=")
	server, err := space.StartEmpty(ctx)
	if err != nil {
		return result, err
	}
	defer server.Kill()
	problems, warnings, err := dump.Rehearse(ctx, server.DB, o.Dialect, bytes.NewReader(data), report)
	if err != nil {
		return result, server.Explain(ctx, err)
	}
	result = summarize(problems, warnings, log)
	result.Version = space.Server.Version + "-" + o.Dialect.Name
	return result, nil
}

func readParts(dir string) (data []byte, err error) {
	for n := 0; ; n++ {
		part, err := os.ReadFile(filepath.Join(dir, strconv.Itoa(n)))
		if n > 0 && errors.Is(err, fs.ErrNotExist) {
			return data, nil
		}
		if err != nil {
			return nil, fmt.Errorf("reading the definitions: %w", err)
		}
		data = append(data, part...)
	}
}

func summarize(problems, warnings []rehearsal.Finding, log io.Writer) (result rehearsal.Result) {
	const mostObjects = 5
	const mostLogged = 10_000 // the kubelet rotates a log at 10 MiB, which would lose the first findings
	sentences := func(mark string, findings []rehearsal.Finding) (short []string) {
		for _, f := range findings {
			_, _ = fmt.Fprintln(log, mark, f.Sentence(mostLogged))
			short = append(short, f.Sentence(mostObjects))
			result.Shortened = result.Shortened || len(f.Objects) > mostObjects
		}
		return short
	}
	result.Problems, result.Warnings = sentences("✗", problems), sentences("!", warnings)
	return result
}
