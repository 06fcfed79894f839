package recovery

import (
	"context"
	"fmt"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Replay applies archived transactions until the server has exactly end, which is Plan.End or an earlier point of the
// same history. It can be called again with a later point.
func (r Restore) Replay(ctx context.Context, s *Server, end gtid.Set) error {
	executed, err := s.Executed(ctx)
	if err != nil {
		return err
	}
	if want := end.Minus(format.LineOf(end).Select(executed)); !want.IsEmpty() {
		if err := r.replay(ctx, s, want); err != nil {
			return fmt.Errorf("replaying the archive: %w", err)
		}
	}
	if err := requireExecuted(ctx, s.Server, end, protocol.CauseReplayFailed); err != nil {
		return fmt.Errorf("replay did not end at the target: %w", err)
	}
	return nil
}

// ReplayContinuations follows a Replay to Plan.End. It cannot be suspended.
func (r Restore) ReplayContinuations(ctx context.Context, s *Server) error {
	for _, plan := range r.Plan.Continuations {
		next := r
		next.Repository, next.Plan = r.Repository.Sibling(plan.ArchiveID), plan
		if err := next.Replay(ctx, s, plan.End); err != nil {
			return fmt.Errorf("archive %s: %w", plan.ArchiveID, err)
		}
	}
	return nil
}

func (r Restore) replay(ctx context.Context, s *Server, want gtid.Set) error {
	group, ctx := errgroup.WithContext(ctx)
	batches, meter := make(chan repository.RelayBatch), r.Progress.Start(protocol.StepReplaying, 0)
	group.Go(func() error {
		defer close(batches)
		b := repository.RelayBatcher{Prefix: filepath.Join(r.relayDir(), "batch"), Left: want, Emit: func(ctx context.Context, next repository.RelayBatch) error {
			select {
			case batches <- next:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}}
		return meter.Resume(ctx, func() (bool, error) {
			before := b.Left
			err := b.Run(ctx, s.defaults.watch(r.Repository.Chunks(ctx, r.Plan.Spans, before)))
			return !b.Left.Equal(before), err
		})
	})
	group.Go(func() error {
		a := applier{
			server: s, dir: r.relayDir(), meter: meter, volumeGrows: r.Host.VolumeGrows, total: want.Count(),
			interrupted: func() error { return context.Cause(ctx) },
		}
		statements, cancel := r.lingering(ctx)
		defer cancel()
		for next := range batches {
			if err := a.apply(statements, next); err != nil {
				return err
			}
		}
		return nil
	})
	return group.Wait()
}
