package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
)

// goTest is go test without the packages and top-level tests that have passed. Packages must begin with "./".
func goTest(ctx context.Context, s store, st step, args []string) error {
	var flags, patterns, fresh []string
	for _, arg := range args {
		if strings.HasPrefix(arg, "./") {
			patterns = append(patterns, arg)
		} else {
			flags = append(flags, arg)
		}
	}
	packages, err := output(ctx, "go", append([]string{"list", "-e", "-find"}, patterns...)...)
	if err != nil {
		return err
	}
	r, err := s.load(st)
	if err != nil {
		return err
	}
	for pkg := range strings.FieldsSeq(packages) {
		switch done := r.passedTests(pkg); {
		case r[subject{Package: pkg}].Outcome == passed:
		case len(done) == 0:
			fresh = append(fresh, pkg)
		default: // It runs alone, because another package may have tests of the same names.
			err = errors.Join(err, runTests(ctx, s, st, slices.Concat(flags, []string{skipFlag(slices.Concat(done, st.except)), pkg})))
		}
	}
	if len(fresh) > 0 {
		err = errors.Join(err, runTests(ctx, s, st, slices.Concat(flags, []string{skipFlag(st.except)}, fresh)))
	}
	return err
}

func skipFlag(tests []string) string {
	var exact []string
	for _, test := range tests {
		exact = append(exact, "^"+strings.ReplaceAll(test, "/", "$/^")+"$")
	}
	return "-skip=" + strings.Join(exact, "|")
}

func runTests(ctx context.Context, s store, st step, args []string) error {
	log, err := s.appendTo(st.name + ".tests.log")
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := child(ctx, "go", append([]string{"test", "-json"}, args...)...)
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
		// A package starts once it is compiled. Running git after each of the fast tests would take too long.
		if e.Action == actionStart || e.slow() {
			if err := s.checkTree(ctx); err != nil {
				return err
			}
		}
		if runs[e.Package] == nil {
			runs[e.Package] = &packageRun{running: map[string][]string{}}
		}
		records, text := runs[e.Package].handle(e)
		if err := s.add(st, records...); err != nil {
			return err
		}
		if text != "" && (!s.quick() || e.Action == actionFail || e.Action == actionBuildOutput) {
			say(strings.TrimSuffix(text, "\n"))
		}
	}
	return nil
}
