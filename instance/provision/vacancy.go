package provision

import (
	"context"
	"fmt"

	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// vacancyRetry is the longest pause between two listings of a store that blocks the bootstrap.
const vacancyRetry = 5 * pollInterval

// awaitVacancy waits until the Cluster's first data may be created from origin. It returns errReplan if the user has
// chosen another origin meanwhile.
func (m *provisioner) awaitVacancy(ctx context.Context, origin Origin) error {
	if origin == Join || m.p.Vacant == nil {
		return nil
	}
	backoff, blocked := clock.Backoff(pollInterval, vacancyRetry), false
	for err := m.p.Vacant(ctx); err != nil; err = m.p.Vacant(ctx) {
		if err.Error() != m.lastError {
			m.p.Log.Error(err, "the bootstrap waits")
		}
		blocked, m.lastError, m.cause = true, err.Error(), protocol.CauseOf(err)
		if m.report(protocol.StepWaiting, 0); !clock.Sleep(ctx, backoff.Step()) {
			return fmt.Errorf("checking the store for an archive: %w", ctx.Err())
		}
	}
	if blocked {
		m.forgetFailure()
		m.report(protocol.StepWaiting, 0)
	}
	now, err := m.p.Origin(ctx)
	if err == nil && now != origin {
		return errReplan
	}
	return err
}
