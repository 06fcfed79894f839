package mysqld

import (
	"context"
	"errors"
)

// ErrHeld is for a Prepare that gives up because of a Hold. It is called again after Release.
var ErrHeld = errors.New("the server is kept stopped")

// UntilHeld returns a context that a Hold ends, with the cause ErrHeld.
func (s *Supervisor) UntilHeld(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	held := s.held()
	go func() {
		select {
		case <-held:
			cancel(ErrHeld)
		case <-ctx.Done():
		}
	}()
	return ctx, func() { cancel(nil) }
}
