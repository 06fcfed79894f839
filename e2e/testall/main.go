// Testall runs the steps of make test-all, and records their results so that a later run can resume. See docs/testing.md.
//
// A step is a make target. The Makefile chooses its packages and environment, and calls this program in place of go test.
// Results are appended to dist/test-all/COMMIT/STEP.jsonl.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
)

func main() { os.Exit(exitCode(fullPlan())) }

func exitCode(all plan) int {
	// The terminal also interrupts the children. Wait for them, because one may be stopping the lab.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := dispatch(ctx, all); err != nil {
		fmt.Fprintln(os.Stderr, "test-all:", err)
		return 1
	}
	return 0
}

func dispatch(ctx context.Context, all plan) error {
	flags := flag.NewFlagSet("testall", flag.ExitOnError)
	patterns := flags.String("steps", "", "names or patterns of steps, lab or no-lab")
	feature := flags.String("feature", "", "select only this feature's steps")
	from := flags.String("from", "", "carry: the commit whose results to keep")
	repeat := flags.String("repeat", "", "carry: a list of STEP, STEP:TEST or STEP:PACKAGE")
	commit := flags.String("commit", "", "internal: the commit on which the run started")
	if err := flags.Parse(os.Args[1:]); err != nil {
		return err
	}
	selected, err := all.choose(strings.Fields(*patterns), *feature)
	if err != nil {
		return err
	}
	s, err := openStore(ctx, *commit)
	if err != nil {
		return err
	}
	switch flags.Arg(0) {
	case "run":
		return run(ctx, s, all, selected)
	case "list":
		_, err := os.Stdout.WriteString(selected.String())
		return err
	case "summary":
		if s.commit == uncommitted {
			return errUncommitted
		}
		return report(s, all, selected)
	case "carry":
		return carry(ctx, s, all, *from, strings.Fields(*repeat))
	case "in-lab": // called by .ci/with-lab
		return runSteps(ctx, s, selected)
	case "go-test": // called by the Makefile
		return goTest(ctx, s, selected[0], flags.Args()[1:])
	default:
		return errors.New("usage: testall [flags] run|list|summary|carry")
	}
}

func say(text string) { _, _ = os.Stdout.WriteString(text + "\n") }
