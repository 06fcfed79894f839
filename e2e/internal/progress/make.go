package progress

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Target is a step that make carries out.
type Target struct {
	Title string
	// Args are the arguments of make, separated by spaces.
	Args string
}

// Make makes the targets in parallel. The first failure stops the others, and is returned with its last lines.
func (d *Display) Make(ctx context.Context, targets ...Target) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var wg sync.WaitGroup
	for _, t := range targets {
		wg.Go(func() {
			if err := d.Step(t.Title, func() (string, error) { return "", d.make(ctx, t) }); err != nil {
				cancel(err)
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

func (d *Display) make(ctx context.Context, t Target) error {
	var output bytes.Buffer
	cmd := MakeCommand(ctx, strings.Fields(t.Args)...)
	cmd.Stdout = io.MultiWriter(&output, d.log)
	cmd.Stderr = cmd.Stdout
	switch err := cmd.Run(); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return ctx.Err()
	default:
		lines := slices.Collect(strings.Lines(strings.TrimSpace(output.String())))
		return fmt.Errorf("%w\n  %s", err, strings.Join(lines[max(0, len(lines)-lastLines):], "  "))
	}
}

const lastLines = 12

// MakeCommand returns a make that is stopped, with all that it started, when ctx is done.
func MakeCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "make", args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return stopTree(cmd.Process.Pid) }
	cmd.WaitDelay = 10 * time.Second
	return cmd
}
