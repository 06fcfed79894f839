package relaylog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/binlog"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/role"
)

const (
	// binlogIndex lists the binary log files; package mycnf sets the name.
	binlogIndex = "binlog.index"
	// successorPoll is how often a crashed primary checks the cached Cluster.
	successorPoll = 50 * time.Millisecond
)

// BeforeStart returns the extra options for the next start of the server, which must not be running. It can wait for
// role.SuccessorWait. cluster returns the Cluster as last seen, or nil.
func (g *Guard) BeforeStart(ctx context.Context, instance string, cluster func() *api.Cluster) ([]string, error) {
	if g.Dialect().RelayLog.TruncateOption == "" {
		return nil, nil
	}
	replica, err := g.checkChannel()
	if err != nil {
		return nil, fmt.Errorf("checking the replication files: %w", err)
	}
	crash := role.Crash{Instance: instance, Replica: replica, Refused: g.truncating.Load()}
	if crash.Unclean, err = unclean(g.o.LogDir); err != nil {
		return nil, fmt.Errorf("checking whether the server crashed: %w", err)
	}
	for began := time.Now(); ; crash.Waited = time.Since(began) {
		c := cluster()
		known := crash.WithCluster(c)
		switch role.DecideRecovery(known) {
		case role.KeepTail:
			return nil, nil
		case role.TruncateTail:
			return g.truncate(c.Status.MariaDBTimeline[known.LastTenure()+1]), nil
		case role.AwaitSuccessor:
		}
		if !clock.Sleep(ctx, successorPoll) {
			return nil, ctx.Err()
		}
	}
}

// Answered must be called when the server accepts connections. Until then, no further start truncates.
func (g *Guard) Answered() { g.truncating.Store(false) }

// truncate first records the successor's handoff. The tail may be the second copy of a confirmed commit, so this
// instance must not count in another failover until it has that again. Without the record it keeps the tail.
func (g *Guard) truncate(successor api.TimelineEntry) []string {
	handoff, err := gtid.ParseAny(successor.Handoff)
	if err == nil {
		err = g.record.add(debt{Position: handoff.Position()})
	}
	if err != nil {
		g.o.Log.Error(err, "starting without truncating the binary log")
		return nil
	}
	g.o.Log.Info("crash recovery will remove uncommitted transactions from the binary log, because the primary was replaced without loss",
		"successor", successor.Instance, "handoff", successor.Handoff)
	g.truncating.Store(true)
	return []string{g.Dialect().RelayLog.TruncateOption}
}

// unclean reports whether the last binary log is marked as in use, which is what makes the server run crash recovery.
func unclean(dir string) (bool, error) {
	const flagInUse = 1
	names, err := listed(filepath.Join(dir, binlogIndex))
	if err != nil || len(names) == 0 {
		return false, err
	}
	f, err := os.Open(filepath.Join(dir, names[len(names)-1]))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	defer f.Close()
	head, err := io.ReadAll(io.NewSectionReader(f, int64(len(binlog.Magic)), binlog.HeaderSize))
	h, malformed := binlog.ParseHeader(head)
	return malformed == nil && h.Flags&flagInUse != 0, err
}
