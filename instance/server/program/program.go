// Package program runs the programs that come with a MariaDB server, such as mariadb-backup and mariadb-upgrade. The
// error of a failed program has its last lines.
package program

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysqld"
)

// Runner runs the programs of the image.
type Runner struct {
	Reaper *mysqld.Reaper
	// Program returns the command for a program. Nil looks it up in PATH.
	Program func(name string, args ...string) mysqld.Command
	Log     logr.Logger
}

// Command returns the command for a program.
func (r Runner) Command(name string, args ...string) mysqld.Command {
	if r.Program != nil {
		return r.Program(name, args...)
	}
	return mysqld.Command{Args: append([]string{name}, args...)}
}

// Run returns an error unless the program succeeds.
func (r Runner) Run(ctx context.Context, name string, args ...string) error {
	p, err := r.Start(ctx, name, r.Command(name, args...))
	if err != nil {
		return err
	}
	return p.Wait(ctx)
}

// keptLines is how many of a failed program's last lines are in the error.
const keptLines = 4

// Process is a running program. It is killed when the context of its start ends.
type Process struct {
	child   *mysqld.Process
	name    string
	release func() bool

	mu   sync.Mutex
	tail []string
}

// Start starts the Command of a program. Call Wait or Abort.
func (r Runner) Start(ctx context.Context, name string, c mysqld.Command) (*Process, error) {
	p := &Process{name: name}
	c.Output = func(line string) {
		r.Log.V(1).Info(line, "program", name)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.tail = append(p.tail[max(0, len(p.tail)+1-keptLines):], fmt.Sprintf("%.300s", line))
	}
	var err error
	if p.child, err = r.Reaper.Start(c); err != nil {
		return nil, fmt.Errorf("%w; spec.imageName must have %s, as the official image does", err, name)
	}
	if err := raiseOpenFiles(p.child.Pid()); err != nil {
		r.Log.Error(err, "a copy of many tables may fail", "program", name)
	}
	p.release = context.AfterFunc(ctx, func() { _ = p.child.Kill() })
	return p, nil
}

// Pid returns the ID of the process.
func (p *Process) Pid() int { return p.child.Pid() }

// Abort kills the program and Waits until it is gone.
func (p *Process) Abort() {
	p.release()
	_ = p.child.Kill()
	<-p.child.Gone()
}

// Wait returns an error unless the program succeeds.
func (p *Process) Wait(ctx context.Context) error {
	defer p.release()
	exit, err := p.child.Wait(context.WithoutCancel(ctx))
	switch {
	case err != nil:
		return err
	case exit.Code == 0:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("%s: %w", p.name, context.Cause(ctx))
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return fmt.Errorf("%s failed with %s: %s", p.name, exit, strings.Join(p.tail, "; "))
}
