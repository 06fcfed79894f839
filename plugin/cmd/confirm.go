package cmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
)

// errNotConfirmed is returned if the user did not confirm. Nothing was changed.
var errNotConfirmed = errors.New("not confirmed: nothing was changed")

// yesFlag adds --yes.
func yesFlag(cmd *cobra.Command, yes *bool) {
	cmd.Flags().BoolVarP(yes, "yes", "y", false, "do not ask for confirmation")
}

// confirm prompts the user, unless yes is set. Without a terminal it returns an error.
func confirm(o Options, yes bool, question string) error {
	if yes {
		return nil
	}
	if !o.Terminal || o.In == nil {
		return errors.New("confirmation is required, but there is no terminal: nothing was changed; add --yes to confirm")
	}
	if _, err := fmt.Fprintf(o.Out, "%s [y/N] ", question); err != nil {
		return err
	}
	answer, err := bufio.NewReader(o.In).ReadString('\n')
	switch {
	case errors.Is(err, context.Canceled):
		return interruption{errors.New("interrupted: nothing was changed")}
	case err != nil && !errors.Is(err, io.EOF):
		return fmt.Errorf("reading the answer: %w", err)
	}
	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	return errNotConfirmed
}

// warnOfBlockedCommits prints a warning if commits will block while these instances are taken out of service, one at a
// time. It reports whether it did.
func (r *request) warnOfBlockedCommits(c *api.Cluster, instances []string) bool {
	for _, name := range instances {
		if warning := health.AckWarning(c, name); warning != "" {
			r.say("Warning: %s.", warning)
			return true
		}
	}
	return false
}

// Typed returns a reader of terminal input that ends with ctx. A plain read blocks until Enter is pressed, even after
// an interrupt.
func Typed(ctx context.Context, terminal io.Reader) io.Reader {
	in, typed := io.Pipe()
	// Start only at the first read: the input may be meant for a subprocess.
	begin := sync.OnceFunc(func() {
		context.AfterFunc(ctx, func() { _ = typed.CloseWithError(ctx.Err()) })
		go func() {
			_, err := io.Copy(typed, terminal)
			_ = typed.CloseWithError(err)
		}()
	})
	return reader(func(p []byte) (int, error) {
		begin()
		return in.Read(p)
	})
}

type reader func([]byte) (int, error)

func (r reader) Read(p []byte) (int, error) { return r(p) }
