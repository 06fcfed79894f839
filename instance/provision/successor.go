package provision

import (
	"context"
	"errors"

	"cnmsql.co/operator/instance/backup/recovery"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// initWithoutArchive runs initdb once bootstrap.recoverIfExists has found the store empty.
func (m *provisioner) initWithoutArchive(ctx context.Context, accounts Accounts) error {
	m.p.Log.Info("initializing, because the store has no archive of this Cluster's name")
	if m.recovering = false; m.cause != "" {
		m.forgetFailure()
	}
	if err := m.emptyServer(ctx, accounts); err != nil {
		return err
	}
	if err := m.initDB(ctx, accounts); err != nil {
		return err
	}
	// The user may have corrected the store's path meanwhile.
	if err := m.stillRequested(ctx, m.attempted); err != nil {
		return err
	}
	return writeRecovered(m.p.Layout.State, protocol.Recovered{Automatic: true})
}

// awaitPredecessor holds recovered data back until the Cluster that archived it counts as stopped. A failure of the
// store does not discard the data.
func (m *provisioner) awaitPredecessor(ctx context.Context, r recovery.Restore, request protocol.Recovery) error {
	if request.Successor == nil {
		return nil
	}
	for {
		err := r.Repository.ConfirmSuccessor(ctx, request, r.Plan)
		switch {
		case err == nil:
			return nil
		case errors.Is(err, repository.ErrArchiveChanged):
			m.p.Log.Info("restarting the recovery", "reason", err.Error())
			return errReplan
		case protocol.CauseOf(err) == protocol.CauseArchiveInUse:
			m.lastError, m.cause = err.Error(), protocol.CauseArchiveInUse
			if m.report(m.step, m.percent); !clock.Sleep(ctx, pollInterval) {
				return ctx.Err()
			}
		default:
			if err := m.failed(ctx, err); err != nil {
				return err
			}
		}
	}
}
