package cmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

const (
	// A waiting verb polls after a tenth of the time that it has waited, within these bounds. A quick operation is seen
	// at once, and a slow one does not load the API server.
	soonest, latest = 200 * time.Millisecond, 2 * time.Second
	// grace is how long a poll that began before the timeout may continue.
	grace = 5 * time.Second
)

// waiting is whether, and for how long, a verb waits for its request to complete.
type waiting struct {
	wait    bool
	timeout time.Duration
	// explicit is set if the user has given the timeout.
	explicit bool
}

// flags adds --wait and --timeout. until is what is waited for.
func (w *waiting) flags(cmd *cobra.Command, until string, timeout time.Duration) {
	cmd.Flags().BoolVar(&w.wait, "wait", false, "wait until "+until)
	cmd.Flags().DurationVar(&w.timeout, "timeout", timeout, "how long to wait; the operation continues after a timeout")
	inner := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		w.explicit = cmd.Flags().Changed("timeout")
		switch {
		case w.timeout <= 0:
			return fmt.Errorf("--timeout %s: must be positive, such as 90s or 5m", w.timeout)
		case !w.wait && w.explicit:
			return errors.New("--timeout requires --wait; nothing was changed")
		}
		return inner(cmd, args)
	}
}

// look reports whether the request is complete, and the progress. An error means that it was refused or ended
// otherwise.
type look func(context.Context) (done bool, how string, err error)

// until polls until the request is complete, and prints the progress whenever it changes. The operation continues after
// a timeout or an interrupt; undo is the command that cancels it.
func (w *waiting) until(ctx context.Context, out io.Writer, undo string, see look) error {
	reading, cancel := context.WithTimeout(ctx, w.timeout+grace)
	defer cancel()
	from, printed := time.Now(), ""
	for {
		waited := time.Since(from)
		done, how, err := see(reading)
		switch {
		case ctx.Err() != nil:
			return interrupted(undo)
		case err != nil && reading.Err() == nil && !transient(err):
			return err
		case err != nil:
			how = fmt.Sprintf("cannot read the progress, retrying (%s)", err)
		}
		if how != printed {
			_, _ = fmt.Fprintln(out, how)
			printed = how
		}
		switch {
		case done:
			return nil
		case waited >= w.timeout || reading.Err() != nil:
			return timeUpf("timed out after %s, but the operation continues: %s", w.timeout, how)
		}
		select {
		case <-ctx.Done():
			return interrupted(undo)
		case <-time.After(min(max(waited/10, soonest), latest, w.timeout-waited)):
		}
	}
}

// transient reports whether an API error is transient, as during a restart, rather than a refusal.
func transient(err error) bool {
	if answer, is := errors.AsType[*apierrors.StatusError](err); is {
		return answer.ErrStatus.Code == http.StatusTooManyRequests || answer.ErrStatus.Code >= http.StatusInternalServerError
	}
	_, is := errors.AsType[net.Error](err)
	return is
}

func interrupted(undo string) error {
	return interruption{fmt.Errorf("interrupted, but the operation continues; to undo it: %s", undo)}
}
