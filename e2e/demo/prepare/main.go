// Command prepare shows the progress of make demo until the demo itself is compiled. Each argument is TITLE=TARGETS, and
// they are made in parallel. Their output is appended to dist/demo.log.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"cnmsql.co/operator/e2e/internal/progress"
)

const logFile = "dist/demo.log"

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintf(os.Stderr, "\nThe demo stopped: %v\nDetails are in %s.\n", err, logFile)
		os.Exit(1)
	}
}

func run(args []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	log, err := os.OpenFile(logFile, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	var targets []progress.Target
	for _, arg := range args {
		title, names, _ := strings.Cut(arg, "=")
		targets = append(targets, progress.Target{Title: title, Args: names})
	}
	return progress.New(os.Stdout, log).Make(ctx, targets...)
}
