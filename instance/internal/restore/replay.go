package restore

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/branch"
	"cnmsql.co/operator/instance/internal/isolated"
	"cnmsql.co/operator/instance/internal/transfer"
	"cnmsql.co/operator/instance/protocol"
)

const (
	relayName    = "relay"
	firstFile    = ".000001"
	replayRemedy = "recover from a later backup, or to a point before this transaction"
	// idlePolls is how many polls in a row, a second each, may find the applier idle before a batch counts as failed.
	idlePolls = 120
)

// Replay applies archived transactions until the server has exactly end, which is Plan.End or an earlier point of the
// same history. It can be called again with a later point.
func (r Restore) Replay(ctx context.Context, s *isolated.Server, end gtid.Set) error {
	executed, err := s.Executed(ctx)
	if err != nil {
		return err
	}
	if want := end.Minus(branch.LineOf(end).Select(executed)); !want.IsEmpty() {
		if err := r.replay(ctx, s, want); err != nil {
			return fmt.Errorf("replaying the archive: %w", err)
		}
	}
	if err := requireExecuted(ctx, s, end, protocol.CauseReplayFailed); err != nil {
		return fmt.Errorf("replay did not end at the target: %w", err)
	}
	return nil
}

func (r Restore) replay(ctx context.Context, s *isolated.Server, want gtid.Set) error {
	group, ctx := errgroup.WithContext(ctx)
	batches := make(chan batch)
	group.Go(func() error {
		defer close(batches)
		b := batcher{dir: r.relayDir(), left: want, emit: func(ctx context.Context, next batch) error {
			select {
			case batches <- next:
				return nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}}
		return transfer.Retry(ctx, func() error { return b.run(ctx, r.Repository.Chunks(ctx, r.Plan.Spans, b.left)) })
	})
	group.Go(func() error {
		a := applier{server: s, dir: r.relayDir(), meter: r.Progress.Start(protocol.StepReplaying, 0), total: want.Count()}
		for next := range batches {
			if err := a.apply(ctx, next); err != nil {
				return err
			}
		}
		return nil
	})
	return group.Wait()
}

// applier applies one batch after another in a running server.
type applier struct {
	server *isolated.Server
	dir    string
	meter  *transfer.Meter
	// total and done count transactions; size is that of the done ones.
	total, done uint64
	size        int64
}

// apply creates a channel whose only relay log is the batch, runs its applier, and removes the channel with its files.
func (a *applier) apply(ctx context.Context, b batch) error {
	base := filepath.Join(a.dir, relayName+"-"+flavor.RecoveryChannel)
	file := base + firstFile
	if err := os.Rename(b.path, file); err != nil {
		return err
	}
	if err := os.WriteFile(base+".index", []byte(file+"\n"), 0o640); err != nil {
		return err
	}
	if err := a.server.Exec(ctx, a.server.SQL.Apply(file)...); err != nil {
		return fmt.Errorf("starting the applier: %w", err)
	}
	if err := a.await(ctx, b); err != nil {
		return err
	}
	a.report(b, b.gtids.Count())
	a.done, a.size = a.done+b.gtids.Count(), a.size+b.size
	if err := a.server.Exec(ctx, a.server.SQL.Reset...); err != nil {
		return fmt.Errorf("stopping the applier: %w", err)
	}
	return nil
}

func (a *applier) await(ctx context.Context, b batch) error {
	left, line := b.gtids, branch.LineOf(b.gtids)
	for idle := 0; idle < idlePolls; idle++ {
		if err := a.server.Exec(ctx, a.server.SQL.Wait(b.logged.String())); err != nil {
			return fmt.Errorf("waiting for the applier: %w", err)
		}
		executed, err := a.server.Executed(ctx)
		if err != nil {
			return err
		}
		before := left
		if left = left.Minus(line.Select(executed)); left.IsEmpty() {
			return nil
		}
		a.report(b, b.gtids.Count()-left.Count())
		busy, err := a.busy(ctx, b)
		if err != nil && branch.IsPosition(executed) {
			err = fmt.Errorf("after %s: %w", executed, err) // MariaDB's error does not name the transaction.
		}
		if err != nil {
			return err
		}
		if busy || !left.Equal(before) {
			idle = 0
		}
	}
	return protocol.Failf(protocol.CauseReplayFailed, "the applier is idle and has not applied %.300s", branch.Text(left))
}

// busy reports whether a transaction is being applied. An applier that has stopped is an error.
func (a *applier) busy(ctx context.Context, b batch) (bool, error) {
	status, err := a.server.Rows(ctx, a.server.SQL.Status)
	if err != nil || len(status) != 1 {
		return false, fmt.Errorf("reading the applier's status: %w", cmp.Or(err, os.ErrNotExist))
	}
	s := status[0]
	at, _ := strconv.ParseInt(s["Relay_Log_Pos"], 10, 64)
	busy := at < b.end && filepath.Ext(s["Relay_Log_File"]) == firstFile
	if a.server.SQL.Workers != "" {
		if busy, err = a.workersBusy(ctx); err != nil {
			return false, err
		}
	}
	if s[a.server.SQL.Running] != "Yes" {
		// The statement follows the error. MariaDB logs passwords in account statements as the client sent them.
		reason, _, _ := strings.Cut(s["Last_SQL_Error"], " Query: ")
		return false, protocol.Failf(protocol.CauseReplayFailed, "the applier stopped with error %s: %s; %s", s["Last_SQL_Errno"], reason, replayRemedy)
	}
	return busy, nil
}

func (a *applier) workersBusy(ctx context.Context) (busy bool, err error) {
	workers, err := a.server.Rows(ctx, a.server.SQL.Workers)
	if err != nil {
		return false, fmt.Errorf("reading the applier's status: %w", err)
	}
	for _, w := range workers {
		if w["LAST_ERROR_NUMBER"] != "0" {
			return false, protocol.Failf(protocol.CauseReplayFailed, "error %s: %s; %s", w["LAST_ERROR_NUMBER"], w["LAST_ERROR_MESSAGE"], replayRemedy)
		}
		busy = busy || w["APPLYING_TRANSACTION"] != ""
	}
	return busy, nil
}

// report estimates bytes and commit time from the number of applied transactions of the current batch.
func (a *applier) report(b batch, applied uint64) {
	share := float64(applied) / float64(b.gtids.Count())
	a.meter.Update(func(p *protocol.Progress) {
		p.Bytes = a.size + int64(share*float64(b.size))
		p.TotalBytes = int64(float64(p.Bytes) * float64(a.total) / float64(max(a.done+applied, 1)))
		p.CommitTime = b.first.Add(time.Duration(share * float64(b.last.Sub(b.first)))).UTC()
	})
}
