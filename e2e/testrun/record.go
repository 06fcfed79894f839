package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
)

// recordTests is go test with the step's selection of tests. It stores their results, and prints the failures.
func recordTests(ctx context.Context, s store, st step, args []string) error {
	log, err := s.appendTo(st.name + ".tests.log")
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := child(ctx, "go", slices.Concat([]string{"test", "-json"}, st.testFlags(), args)...)
	cmd.Stdout = nil
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	if err = recordEvents(ctx, s, st, events, log); err != nil {
		say("No more results are recorded: " + err.Error())
		_, _ = io.Copy(log, events) // the tests must finish to stop their servers
	}
	return errors.Join(err, cmd.Wait())
}

func recordEvents(ctx context.Context, s store, st step, events io.Reader, log io.Writer) error {
	runs := map[string]*packageRun{}
	for decoder := json.NewDecoder(events); decoder.More(); {
		var e event
		if err := errors.Join(decoder.Decode(&e), ctx.Err()); err != nil {
			return err
		}
		if _, err := io.WriteString(log, e.Output); err != nil {
			return err
		}
		if runs[e.Package] == nil {
			runs[e.Package] = &packageRun{running: map[string][]string{}}
		}
		records, text := runs[e.Package].handle(e)
		if err := s.add(st, records...); err != nil {
			return err
		}
		// A layer of make test has a display of its own.
		if text != "" && (st.make != "" || e.Action == actionFail || e.Action == actionBuildOutput) {
			say(strings.TrimSuffix(text, "\n"))
		}
	}
	return nil
}
