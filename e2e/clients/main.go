// Command clients measures the write downtime that applications see when the primary's node is lost. It runs five
// drivers on the lab, with the settings of docs/applications.md and with their defaults, and prints that page's table. It
// fails if an acknowledged write is lost or a client with the page's settings does not resume.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"cnmsql.co/operator/e2e/clients/internal/fleet"
	"cnmsql.co/operator/e2e/framework"
)

const instances = 3

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := start(ctx)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "\nThe benchmark failed: %v\n", err)
		os.Exit(1)
	}
}

// start finds or creates the lab. It stops a lab that it created.
func start(ctx context.Context) error {
	runs := flag.Int("runs", 3, "how often the primary's node is lost")
	limit := flag.Duration("limit", 15*time.Second, "how long to wait for the clients with default settings")
	flag.Parse()
	if *runs < 1 || *limit <= 0 {
		return errors.New("-runs and -limit must be positive")
	}
	root, err := os.Getwd()
	if err != nil {
		return fmt.Errorf("finding the checkout: %w", err)
	}
	lab := framework.Lab{Script: filepath.Join(root, "e2e/lab/lab")}
	return lab.During(ctx, instances, filepath.Join(root, "dist/lab-logs"), func() error {
		e, err := framework.Open(ctx, lab, filepath.Join(root, "bin"))
		if err != nil {
			return err
		}
		b := &bench{e: e, root: root, begin: time.Now(), table: fleet.Table{Limit: *limit}}
		if err := b.setUp(ctx); err != nil {
			return fmt.Errorf("setting up: %w", err)
		}
		for run := 1; run <= *runs; run++ {
			if err := b.measure(ctx, run); err != nil {
				return fmt.Errorf("run %d (the clients' logs are in %s): %w", run, logs, err)
			}
		}
		if _, err := fmt.Fprint(os.Stdout, b.table.Markdown()); err != nil {
			return fmt.Errorf("printing the table: %w", err)
		}
		return e.DeleteNamespace(ctx, cluster.Namespace)
	}, "--restart-delay", "10s")
}
