// Package subsystem is the contract between the instance manager and its subsystems.
//
// A subsystem is a package with Options, New and a method Hooks. Its Options are an Env and what it needs of the
// subsystems that are built before it. New starts nothing. Hooks is how the subsystem runs, reports, serves requests and
// survives an in-place upgrade.
package subsystem

import (
	"context"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/report"
)

// Loop runs until ctx is done, or until it has nothing left to do. An error stops the manager.
type Loop = func(ctx context.Context) error

// Hooks is what the manager calls in a subsystem. Each field is optional.
type Hooks struct {
	// Loops run concurrently, from before the data is provisioned until after the server has stopped.
	Loops []Loop
	// Report sets the subsystem's sources of the report. The reporter determines the order in which they are read.
	Report func(*report.Options)
	// Routes adds the subsystem's part of the control API.
	Routes func(*control.Control)

	// Save records state before the exec of an in-place upgrade, while the role loop is paused. An error refuses the exec.
	Save func(*Exec) error
	// SaveFrozen is Save for state that no report may be ahead of. It runs last, while the reporter is locked, so it must
	// not ask for a report.
	SaveFrozen func(*Exec) error
	// Resume restores the state after the exec. No loop runs yet, nor does the reaper, and Env.Cluster returns nil.
	Resume func(*State) error
}

// List calls each kind of hook in the order of its subsystems, and stops at the first error.
type List []Hooks

// Loops returns all Hooks.Loops.
func (l List) Loops() []Loop {
	var loops []Loop
	for _, h := range l {
		loops = append(loops, h.Loops...)
	}
	return loops
}

// Report calls each Hooks.Report.
func (l List) Report(o *report.Options) {
	for _, h := range l {
		if h.Report != nil {
			h.Report(o)
		}
	}
}

// Routes calls each Hooks.Routes.
func (l List) Routes(c *control.Control) {
	for _, h := range l {
		if h.Routes != nil {
			h.Routes(c)
		}
	}
}

// Save calls each Hooks.Save.
func (l List) Save(e *Exec) error {
	return each(l, e, func(h Hooks) func(*Exec) error { return h.Save })
}

// SaveFrozen calls each Hooks.SaveFrozen.
func (l List) SaveFrozen(e *Exec) error {
	return each(l, e, func(h Hooks) func(*Exec) error { return h.SaveFrozen })
}

// Resume calls each Hooks.Resume.
func (l List) Resume(s *State) error {
	return each(l, s, func(h Hooks) func(*State) error { return h.Resume })
}

func each[T any](l List, argument T, pick func(Hooks) func(T) error) error {
	for _, h := range l {
		if hook := pick(h); hook != nil {
			if err := hook(argument); err != nil {
				return err
			}
		}
	}
	return nil
}

// RunAll runs the loops until all have returned. The first error stops the others.
func RunAll(ctx context.Context, loops ...Loop) error {
	running, ctx := errgroup.WithContext(ctx)
	for _, loop := range loops {
		running.Go(func() error { return loop(ctx) })
	}
	return running.Wait()
}
