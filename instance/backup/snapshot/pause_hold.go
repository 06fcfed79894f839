package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// beginTimeout is shorter than the control API's timeout for a response.
	beginTimeout = 10 * time.Second
	// endTimeout bounds each thing that a failover may have to wait for.
	endTimeout = time.Second
	// checkTimeout bounds the last read of a paused server.
	checkTimeout = 2 * time.Second
	// watchEvery is how often the Cluster and the report are read.
	watchEvery = 25 * time.Millisecond
)

// hold carries out one pause.
type hold struct {
	PauserOptions
	name string
	end  context.CancelCauseFunc
	// rolesOnly makes watch ignore the changes that matter only to a volume.
	rolesOnly bool

	pause *mysql.Pause
	mark  Mark
	// pausedAt is later than the last commit.
	pausedAt time.Time
}

// run closes begun once the snapshot can be taken, and lasts until ctx ends. It returns a time after which the snapshot
// has no commit, or else why the snapshot cannot be trusted.
func (h *hold) run(ctx context.Context, begun chan<- struct{}) (time.Time, error) {
	c, report := h.Cluster(), h.Report()
	before, err := situationOf(c, &report)
	if err != nil {
		return time.Time{}, err
	}
	how, limit, err := choose(c, &report, h.Server.Dialect().Snapshot(), h.SharedVolume)
	if err != nil {
		return time.Time{}, err
	}
	h.mark = Mark{Snapshot: h.name, Binlog: h.SharedVolume, Timeline: protocol.ArchiveTimeline(&c.Status)}
	limit = cmp.Or(h.Limit, configuredLimit(c), limit)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, tooLong(limit))
	defer cancel()
	go h.watch(ctx, before, report.MySQL)
	defer h.resume(context.WithoutCancel(ctx))
	if err := h.begin(ctx, how); err != nil {
		return time.Time{}, cmp.Or(context.Cause(ctx), err)
	}
	h.Log.Info("ready for a volume snapshot", "snapshot", h.name, "method", string(how), "gtids", h.mark.GTIDs.String(), "limit", limit.String())
	close(begun)
	<-ctx.Done()
	if why := context.Cause(ctx); !errors.Is(why, errReleased) {
		return time.Time{}, why
	}
	return cmp.Or(h.pausedAt, time.Now().UTC()), h.check(context.WithoutCancel(ctx))
}

// watch tolerates a server that does not respond, because a CSI driver may freeze the file system.
func (h *hold) watch(ctx context.Context, before situation, last *protocol.MySQL) {
	for clock.Sleep(ctx, watchEvery) {
		report := h.Report()
		last = cmp.Or(report.MySQL, last)
		report.MySQL = last
		now, err := situationOf(h.Cluster(), &report)
		if h.rolesOnly {
			now.spec, now.durable = before.spec, before.durable
		}
		if err != nil || now != before {
			h.end(cmp.Or(err, errChanged))
		}
	}
}

func (h *hold) begin(ctx context.Context, how method) (err error) {
	ctx, cancel := context.WithTimeout(ctx, beginTimeout)
	defer cancel()
	// A later step interrupts this pause first.
	if err := h.AwaitStep(ctx); err != nil {
		return err
	}
	switch how {
	case stopApplier:
		h.pause, err = mysql.PauseApplier(ctx, h.Server)
	case blockCommits:
		h.pause, err = mysql.PauseCommits(ctx, h.Server)
	case keepRunning:
		h.pause, err = mysql.PauseDDL(ctx, h.Server)
	}
	if h.mark.Paused = how != keepRunning; err == nil && h.mark.Paused {
		h.pausedAt = time.Now().UTC()
		err = h.pause.Flush(ctx)
	}
	if err != nil {
		return err
	}
	m, err := h.Server.Read(ctx)
	if err != nil {
		return err
	}
	h.mark.GTIDs = m.Executed
	return within(ctx, func() error { return h.Volume.SetMark(h.mark) })
}

// check fails if a transaction has committed during the pause.
func (h *hold) check(ctx context.Context) error {
	if !h.mark.Paused {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	m, err := h.Server.Read(ctx)
	if err == nil && !m.Executed.Equal(h.mark.GTIDs) {
		return errors.New("a transaction committed during the pause")
	}
	return err
}

// resume removes the mark first. If the disk is too slow for that, the mark's GTID set exposes a late snapshot.
func (h *hold) resume(ctx context.Context) {
	unmarking, cancel := context.WithTimeout(ctx, endTimeout)
	defer cancel()
	if err := within(unmarking, h.Volume.Unmark); err != nil {
		h.Log.Error(err, "the volume keeps the mark of a snapshot")
	}
	if h.pause == nil {
		return
	}
	ctx, cancel = context.WithTimeout(ctx, endTimeout)
	defer cancel()
	if err := h.pause.End(ctx); err != nil {
		h.Log.Info("the role loop will start the applier", "reason", err.Error())
	}
}

// within stops waiting for a file operation when ctx ends.
func within(ctx context.Context, operation func() error) error {
	done := make(chan error, 1)
	go func() { done <- operation() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("waiting for the volume: %w", context.Cause(ctx))
	}
}
