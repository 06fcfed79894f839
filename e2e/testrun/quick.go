package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"cnmsql.co/operator/e2e/internal/progress"
)

// quick is make test. It installs what the available layers need, runs them, and prints a summary.
func quick(ctx context.Context, layers []layer) error {
	// The layers have process groups of their own, which only this program can stop.
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	s, err := emptyStore("test")
	if err != nil {
		return err
	}
	log, err := s.appendTo("setup.log")
	if err != nil {
		return err
	}
	defer log.Close()
	display := progress.New(os.Stdout, log)
	display.Print("Details are in dist/test. With empty caches, compiling takes several minutes.")

	available := slices.DeleteFunc(slices.Clone(layers), func(l layer) bool { return l.unavailable != "" })
	var needs []progress.Target
	for _, l := range available {
		needs = append(needs, l.needs...)
	}
	if err := display.Make(ctx, needs...); err != nil {
		return fmt.Errorf("%w\nThe whole output is in %s", err, log.Name())
	}
	err = runLayers(ctx, s, display, available)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return errors.Join(reportLayers(s, layers), err)
}

// runLayers continues after a layer that fails, and prints its failures at once.
func runLayers(ctx context.Context, s store, display *progress.Display, layers []layer) error {
	errs := make([]error, len(layers))
	run := func(i int) {
		l := layers[i]
		errs[i] = display.Step(l.title, func() (string, error) { return runLayer(ctx, s, l) })
		if errs[i] != nil && ctx.Err() == nil {
			failures, _ := os.ReadFile(s.path(l.name + ".log"))
			display.Print(string(failures))
		}
	}
	var wg sync.WaitGroup
	for i, l := range layers {
		if !l.background {
			wg.Go(func() { run(i) })
		}
	}
	for i, l := range layers {
		if l.background && ctx.Err() == nil {
			run(i)
		}
	}
	wg.Wait()
	return errors.Join(errs...)
}

// runLayer returns how many tests passed, as text.
func runLayer(ctx context.Context, s store, l layer) (string, error) {
	goTest, err := goTestOf(s, choices{}, l.step)
	if err != nil {
		return "", err
	}
	log, err := s.appendTo(l.name + ".log")
	if err != nil {
		return "", err
	}
	defer log.Close()
	if l.background {
		goTest = "nice " + goTest
	}
	cmd := progress.MakeCommand(ctx, append(strings.Fields(l.make), "GO_TEST="+goTest)...)
	cmd.Env = append([]string{"GOGC=400"}, os.Environ()...) // speeds up the compiler, the linker and the simulators
	cmd.Stdout, cmd.Stderr = log, log
	start := time.Now()
	exit := cmd.Run()
	r, err := s.load(l.step)
	if err := errors.Join(err, ctx.Err()); err != nil {
		return "", err
	}
	if result := l.result(r, exit, start); result.Outcome != passed {
		return "", fmt.Errorf("%s; see %s", result.Reason, log.Name())
	}
	if l.plain {
		return "", nil
	}
	return fmt.Sprintf("%d passed", r.count(passed)), nil
}
