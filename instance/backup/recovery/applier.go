package recovery

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/instance/backup/repository"
	"cnmsql.co/operator/instance/backup/store"
	"cnmsql.co/operator/internal/protocol"
)

const (
	relayName    = "relay"
	firstFile    = ".000001"
	replayRemedy = "recover from a later backup, or to a point before this transaction"
	// idlePolls is how many polls in a row, a second each, may find the applier idle before a batch counts as failed.
	idlePolls = 120
)

// applier applies one batch after another in a running server.
type applier struct {
	server *Server
	dir    string
	meter  *store.Meter
	// volumeGrows is as in scratch.Host.
	volumeGrows bool
	// total and done count transactions; size is that of the done ones.
	total, done uint64
	size        int64
	// interrupted returns why to stop, or nil. It is checked between statements, which leaves the session usable.
	interrupted func() error
}

// apply applies a batch and removes its file.
//
// Rules are relaxed for single DDL statements, and a table is skipped only between them, because a filter would skip
// the table's DDL too. A batch that needs either is split at its DDL statements.
func (a *applier) apply(ctx context.Context, b repository.RelayBatch) error {
	defer func() { _ = os.Remove(b.Path) }()
	if b.Content == repository.Mixed && len(a.server.ignored) > 0 {
		return b.Split(ctx, b.GTIDs, a.apply)
	}
	stop, err := a.run(ctx, b)
	if err != nil {
		return err
	}
	executed, err := a.server.Executed(ctx)
	if err != nil {
		return err
	}
	left := b.GTIDs.Minus(format.LineOf(b.GTIDs).Select(executed))
	applied := b.GTIDs.Count() - left.Count()
	a.report(b, applied)
	a.done, a.size = a.done+applied, a.size+int64(float64(b.Size)*float64(applied)/float64(b.GTIDs.Count()))
	switch {
	case stop == nil && b.Content == repository.OneDDL:
		return a.server.afterDDL(ctx)
	case stop == nil:
		return nil
	case a.volumeGrows && stop.mayLackSpace():
		return protocol.Failf(protocol.CauseVolumeFull, "the applier stopped with error %d: %s", stop.errno, stop.message)
	}
	retry, err := a.adapt(ctx, b, stop)
	switch {
	case err != nil:
		return err
	case retry:
		return b.Split(ctx, left, a.apply)
	}
	err = protocol.Failf(protocol.CauseReplayFailed, "the applier stopped with error %d: %s; %s", stop.errno, stop.message, replayRemedy)
	if format.IsPosition(executed) {
		err = fmt.Errorf("after %s: %w", executed, err) // MariaDB's error does not name the transaction.
	}
	return err
}

// adapt reports whether another attempt may get past an error, and prepares the server for it.
func (a *applier) adapt(ctx context.Context, b repository.RelayBatch, stop *stopped) (retry bool, err error) {
	if b.Content != repository.OneDDL {
		retry, err = a.server.ignoreIncomplete(ctx, stop)
		return retry || b.Content == repository.Mixed, err
	}
	next, retry := a.server.rules.relaxed(stop)
	if !retry {
		return false, nil
	}
	a.server.relaxed = true
	return true, a.server.adopt(ctx, next)
}

// run creates a channel whose only relay log is the batch, runs its applier, and removes the channel with its files.
func (a *applier) run(ctx context.Context, b repository.RelayBatch) (*stopped, error) {
	// The server deletes its link, and may do so before it has applied everything.
	file, err := Install(a.dir, func(file string) error { return link(b.Path, file) })
	if err != nil {
		return nil, err
	}
	var ignored [][2]string
	for _, t := range a.server.ignored {
		if b.Content != repository.OneDDL {
			ignored = append(ignored, t)
		}
	}
	start := a.server.SQL.Apply(file)
	a.server.applying = true
	if err := a.server.Exec(ctx, slices.Insert(start, len(start)-1, a.server.rules.flavor.Ignore(ignored)...)...); err != nil {
		return nil, fmt.Errorf("starting the applier: %w", err)
	}
	stop, err := a.await(ctx, b)
	if err != nil {
		return nil, err
	}
	return stop, a.server.stopApplier(ctx)
}

// stopApplier removes the channel, if there is one. The server lets running statements finish.
func (s *Server) stopApplier(ctx context.Context) error {
	if !s.applying {
		return nil
	}
	if err := s.Exec(ctx, s.SQL.Reset...); err != nil {
		return fmt.Errorf("stopping the applier: %w", err)
	}
	s.applying = false
	return nil
}

// link copies the file on a volume without hard links.
func link(from, to string) error {
	if os.Link(from, to) == nil {
		return nil
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return cmp.Or(err, out.Close())
}

// await returns nil once the batch is applied, or the error that stopped the applier.
func (a *applier) await(ctx context.Context, b repository.RelayBatch) (*stopped, error) {
	left, line := b.GTIDs, format.LineOf(b.GTIDs)
	for idle := 0; idle < idlePolls; idle++ {
		if err := a.interrupted(); err != nil {
			return nil, err
		}
		if err := a.server.Exec(ctx, a.server.SQL.Wait(b.Logged.String())); err != nil {
			return nil, fmt.Errorf("waiting for the applier: %w", err)
		}
		executed, err := a.server.Executed(ctx)
		if err != nil {
			return nil, err
		}
		before := left
		if left = left.Minus(line.Select(executed)); left.IsEmpty() {
			return nil, nil
		}
		a.report(b, b.GTIDs.Count()-left.Count())
		busy, stop, err := Channel{SQL: a.server.SQL, Rows: a.server.Rows}.state(ctx, b.End)
		if stop != nil || err != nil {
			return stop, err
		}
		if busy || !left.Equal(before) {
			idle = 0
		}
	}
	return nil, protocol.Failf(protocol.CauseReplayFailed, "the applier is idle and has not applied %.300s", format.PositionText(left))
}

func stoppedWith(number, message string) *stopped {
	errno, _ := strconv.ParseUint(number, 10, 16)
	return &stopped{errno: uint16(errno), message: message}
}

// report estimates bytes and commit time from the number of applied transactions of the current batch.
func (a *applier) report(b repository.RelayBatch, applied uint64) {
	share := float64(applied) / float64(b.GTIDs.Count())
	a.meter.Update(func(p *protocol.Progress) {
		p.Bytes = a.size + int64(share*float64(b.Size))
		p.TotalBytes = int64(float64(p.Bytes) * float64(a.total) / float64(max(a.done+applied, 1)))
		p.CommitTime = b.First.Add(time.Duration(share * float64(b.Last.Sub(b.First)))).UTC()
	})
}
