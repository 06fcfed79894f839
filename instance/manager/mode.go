package manager

import (
	"context"
	"os"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/server"
)

// mode is all that depends on the replication mode; see async and group. A mode's constructor also creates the
// manager's watcher and reporter.
type mode interface {
	// Run runs the instance's role until ctx is done.
	Run(ctx context.Context) error
	// Wake makes the role's loop decide again now.
	Wake()
	// Pause waits for the loop's running step, and blocks the next one until resume is called.
	Pause(ctx context.Context) (resume func(), err error)
	// Shutdown waits for a signal, gives up the role and stops the server.
	Shutdown(ctx context.Context, signals <-chan os.Signal) error
	// probes returns the kubelet's probes.
	probes() *server.Probes
	// addRoutes adds the mode's own part of the control API.
	addRoutes(c *server.Control)
	// mayOpen returns why the manager must not make the server writable now.
	mayOpen() error
	// donor waits until there is an instance to clone.
	donor(ctx context.Context) (string, error)
}

// runAll runs the parts until all have returned. The first error ends the others.
func runAll(ctx context.Context, parts ...func(context.Context) error) error {
	running, ctx := errgroup.WithContext(ctx)
	for _, part := range parts {
		running.Go(func() error { return part(ctx) })
	}
	return running.Wait()
}
