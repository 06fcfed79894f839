package querylog

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
)

const (
	// rotateAt is the size at which a file is rotated. One that has oversize times as much is not read or kept.
	rotateAt = 16 << 20
	oversize = 4
	// The files are checked at busyInterval until they have not changed for busyFor.
	idleInterval = time.Second
	busyInterval = 100 * time.Millisecond
	busyFor      = 10 * time.Second
	// errorInterval is the least time between two logged errors.
	errorInterval = time.Minute
)

// Options configure a Keeper.
type Options struct {
	// Instance is the name in each line. Hostname is what the server names its logs after.
	Instance, Hostname string
	// DataDir is the server's data directory, and StateDir the manager's directory on the same volume.
	DataDir, StateDir string
	// Server reports whether the server accepts statements, and whether it has no process.
	Server  func() (running, stopped bool)
	Execute func(ctx context.Context, statement string) error
	// Named reports whether the user's configuration names a file. Such a file is left alone.
	Named func(path string) bool
	// OwnUsers are the manager's accounts. Their statements are not written.
	OwnUsers []string
	// Output must be the os.File that the manager's logger writes to.
	Output *os.File
	Log    logr.Logger
}

// Keeper rotates both logs and writes the slow queries.
type Keeper struct {
	o             Options
	maxSize       int64
	slow, general logFile
	// started is true once the server has run. Until then, another Pod may hold the volume.
	started bool
	// changed is when a file last changed its size, and failed when an error was last logged.
	changed, failed time.Time
}

// New returns a Keeper that does nothing until Run.
func New(o Options) *Keeper {
	base := filepath.Join(o.DataDir, o.Hostname)
	return &Keeper{
		o: o, maxSize: rotateAt,
		general: logFile{path: base + flavor.GeneralLogSuffix, reopen: flavor.ReopenGeneralLog},
		slow: logFile{path: base + flavor.SlowLogSuffix, reopen: flavor.ReopenSlowLog, shipper: &shipper{
			out: output{file: o.Output, instance: o.Instance}, ownUsers: o.OwnUsers, maxBacklog: oversize * rotateAt,
			positionFile: filepath.Join(o.StateDir, "slow-log.position"),
		}},
	}
}

// Run works until ctx ends, and then writes the last entries.
func (k *Keeper) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		k.pass(ctx)
		interval := idleInterval
		if time.Since(k.changed) < busyFor {
			interval = busyInterval
		}
		select {
		case <-ctx.Done():
		case <-time.After(clock.UntilTick(interval)):
		}
	}
	k.pass(context.WithoutCancel(ctx))
	k.slow.shipper.reportDropped(0)
	return nil
}

func (k *Keeper) pass(ctx context.Context) {
	running, stopped := k.o.Server()
	if k.started = k.started || running; !k.started {
		return
	}
	s := k.slow.shipper
	s.out.beginPass()
	s.reportDropped(reportEvery) // first, so that queries cannot crowd it out of a slow output
	err := s.storeErr
	for _, f := range []*logFile{&k.general, &k.slow} {
		if k.o.Named(f.path) {
			continue
		}
		before := f.size
		err = errors.Join(err, k.keep(ctx, f, stopped))
		if size, _ := sizeOf(f.path); size != before {
			k.changed = time.Now()
		}
	}
	if err != nil && running && ctx.Err() == nil && time.Since(k.failed) >= errorInterval && s.out.ready() {
		k.failed = time.Now()
		k.o.Log.Error(err, "maintaining the slow query log and the general log")
	}
}
