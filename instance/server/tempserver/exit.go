package tempserver

import (
	"cmp"
	"context"
	"fmt"
	"syscall"
	"time"

	"cnmsql.co/operator/instance/server/mysqld"
)

// exitDelay is how long after losing its connections a dying server may still exist.
const exitDelay = time.Second

// ExitError means that the server exited too early, or not cleanly.
type ExitError struct {
	Exit mysqld.Exit
	// Logged is the first error in the server's log, or "".
	Logged string
	// Aborted is why the caller stopped waiting and had the server killed, or nil.
	Aborted error
}

func (e *ExitError) Error() string {
	switch {
	case e.Aborted != nil:
		return e.Aborted.Error()
	case e.Exit.Signal == syscall.SIGKILL:
		return "mysqld was killed, probably OOM-killed; raise the memory limit"
	}
	return fmt.Sprintf("mysqld exited with %s: %s", e.Exit, cmp.Or(e.Logged, "its log has no error"))
}

func (e *ExitError) Unwrap() error { return e.Aborted }

// FirstError returns the first error in the server's log, or "". It is usually the cause of the others.
func (s *Server) FirstError() string { return s.lines.FirstError() }

// Explain adds the server's exit, if there is one, to the error of a lost connection.
func (s *Server) Explain(ctx context.Context, lost error) error {
	select {
	case <-s.process.Gone():
		return fmt.Errorf("%w: %w", lost, s.exited(ctx))
	case <-time.After(exitDelay):
		return lost
	}
}

// exited describes the exit of a server that is gone, once the rest of its log is read.
func (s *Server) exited(ctx context.Context) error {
	exit, err := s.process.Wait(ctx)
	if err != nil {
		return err
	}
	return &ExitError{Exit: exit, Logged: s.FirstError()}
}
