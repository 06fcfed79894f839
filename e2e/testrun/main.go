// Testrun runs the steps of make test, make gate and make slice, and summarizes them. See docs/internals/testing.md.
//
// A step is a make target. The Makefile chooses its packages and environment, and calls this program in place of go test,
// which records the results for the summary. Every run starts afresh.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"time"
)

func main() { os.Exit(exitCode(allSuites, layersFor(thisPlatform()))) }

func exitCode(all func(choices) []suite, layers []layer) int {
	// The terminal also interrupts the children. Wait for them, because one may be stopping the lab.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := dispatch(ctx, all, layers); err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		return 1
	}
	return 0
}

func dispatch(ctx context.Context, all func(choices) []suite, layers []layer) error {
	flags, now := flag.NewFlagSet("testrun", flag.ExitOnError), time.Now()
	var c choices
	flags.Uint64Var(&c.seed, "seed", seedAt(now), "the first seed of the simulators and the chaos runs")
	flags.StringVar(&c.tests, "tests", "", "further lab tests of the gate, separated by spaces")
	dir := flags.String("dir", "", "internal: the folder of the run's results")
	stepName := flags.String("step", "", "internal: the step that calls go test")
	if err := flags.Parse(os.Args[1:]); err != nil {
		return err
	}
	suites, s := all(c), store{*dir}
	switch flags.Arg(0) {
	case "quick":
		return quick(ctx, layers)
	case "list":
		for _, each := range suites {
			say(each.String())
		}
		return nil
	case "go-test": // called by the Makefile
		return recordTests(ctx, s, stepNamed(suites, *stepName), flags.Args()[1:])
	case "run", "in-lab":
	default:
		return errors.New("usage: testrun [flags] quick | list | run gate | run SLICE | run")
	}
	chosen, err := choose(suites, flags.Arg(1), now)
	if err != nil {
		return err
	}
	if flags.Arg(0) == "in-lab" { // called by .ci/with-lab
		return runSteps(ctx, s, c, chosen.steps.in(inLab))
	}
	return run(ctx, chosen, c)
}

func say(text string) { _, _ = os.Stdout.WriteString(text + "\n") }
