package framework

import (
	"context"
	"fmt"
	"time"
)

// pause is Await's polling interval.
const pause = 200 * time.Millisecond

// Await polls look until it reports done, for at most limit. now describes the observed state, for progress and for the
// timeout error. An error from look is remembered and retried, because a server under test may be briefly unavailable.
func Await(ctx context.Context, what string, limit time.Duration, look func(context.Context) (done bool, now string, err error)) error {
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	ticker := time.NewTicker(pause)
	defer ticker.Stop()
	// The last poll often fails only because of the timeout, so its error must not hide the earlier state.
	seen, failed := "nothing", ""
	for {
		done, now, err := look(bounded)
		switch {
		case err == nil && done:
			return nil
		case err == nil:
			seen, failed = now, ""
		case bounded.Err() == nil:
			failed = "; then: " + err.Error()
		}
		select {
		case <-bounded.Done():
			if ctx.Err() != nil {
				return fmt.Errorf("waiting for %s: %w", what, ctx.Err())
			}
			return fmt.Errorf("timed out after %s waiting for %s; last seen: %s%s", limit, what, seen, failed)
		case <-ticker.C:
		}
	}
}
