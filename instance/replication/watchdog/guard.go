package watchdog

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/clock"
)

const (
	// beatCheck is how often the manager checks the watchdog's heartbeat. After stalledAfter consecutive checks without
	// one, the watchdog counts as stalled. The limit counts checks and not time, because a manager that stalled itself
	// has observed nothing.
	beatCheck    = 250 * time.Millisecond
	stalledAfter = 8
	// restartPause is the delay between a watchdog's exit and the start of the next.
	restartPause = 100 * time.Millisecond
	// trustAfter is the number of consecutive checks without a watchdog after which the server must not be writable.
	trustAfter = 16
)

// Options configures a Guard.
type Options struct {
	Reaper *mysqld.Reaper
	// Command returns the watchdog's command. The Board is passed as descriptor 3.
	Command func() mysqld.Command
	Log     logr.Logger
}

// Guard is the manager's side: it keeps a watchdog running.
type Guard struct {
	*Board
	o Options

	alive   atomic.Bool
	missing atomic.Int32 // consecutive checks without a live watchdog
	starts  atomic.Int32
	process atomic.Pointer[mysqld.Process]
	// former is the watchdog from before an exec, or nil. It belongs to Run.
	former *mysqld.Process
}

// NewGuard creates the Board. It does not start the watchdog.
func NewGuard(o Options) (*Guard, error) {
	b, err := NewBoard()
	if err != nil {
		return nil, err
	}
	return &Guard{Board: b, o: o}, nil
}

// ErrUnwatched means that the server must not be made writable now.
var ErrUnwatched = errors.New("the watchdog process is not running or does not monitor mysqld yet")

// Ready returns an error if the server with this process ID must not be made writable.
func (g *Guard) Ready(pid int) error {
	if _, armed := g.Deadline(); !armed || !g.alive.Load() || g.Server() != pid {
		return ErrUnwatched
	}
	return nil
}

// Trusted reports whether a server may stay writable: a watchdog is alive, or was very recently.
func (g *Guard) Trusted() bool { return g.alive.Load() || g.missing.Load() < trustAfter }

// Starts returns how many watchdogs have been started.
func (g *Guard) Starts() int { return int(g.starts.Load()) }

// Run keeps a watchdog running until ctx ends.
func (g *Guard) Run(ctx context.Context) error {
	for failing := false; ctx.Err() == nil; g.missing.Add(1) {
		err := g.once(ctx)
		g.alive.Store(false)
		if err != nil && !failing && ctx.Err() == nil {
			g.o.Log.Error(err, "the watchdog is not running")
		}
		failing = err != nil
		g.pause(ctx, restartPause)
	}
	return nil
}

// once runs one watchdog until it exits or stalls.
func (g *Guard) once(ctx context.Context) error {
	command := g.o.Command()
	command.Files = append(command.Files, g.File())
	command.Output = g.logLine
	before := g.beats()
	p, err := g.o.Reaper.Start(command)
	if err != nil {
		return fmt.Errorf("starting the watchdog: %w", err)
	}
	g.starts.Add(1)
	g.process.Store(p)
	g.o.Log.V(1).Info("watchdog started", "pid", p.Pid())
	defer func() {
		if err := p.Kill(); err != nil {
			g.o.Log.Error(err, "stopping the watchdog")
		}
	}()
	for missed := 0; missed < stalledAfter; {
		select {
		case <-ctx.Done():
			return nil
		case <-p.Gone():
			exit, _ := p.Wait(ctx)
			return fmt.Errorf("it exited: %s", exit)
		case <-time.After(clock.UntilTick(beatCheck)):
		}
		if now := g.beats(); now != before {
			before, missed = now, 0
			g.alive.Store(true)
			g.missing.Store(0)
			g.retireFormer()
			continue
		}
		missed++
		if !g.alive.Load() || missed >= stalledAfter/2 {
			g.missing.Add(1)
		}
	}
	return errors.New("it hangs")
}

func (g *Guard) pause(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
