package relaylog

import (
	"cmp"
	"context"
	"fmt"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication/rewind"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// How often a crashed primary reads the Cluster from the API server, and from its cache.
const (
	livePoll  = 500 * time.Millisecond
	cachePoll = 20 * time.Millisecond
)

// reconcileRetry is the pause after a failure of AfterStart.
const reconcileRetry = 2 * time.Second

// BeforeStart settles what crash recovery does with the tail of the binary log, and returns the extra options for the
// next start. It must succeed before any server starts on the volume. A crashed primary waits here, for as long as
// role.DecideRecovery says or until ctx ends. cluster returns the Cluster as last seen, or nil.
func (g *Guard) BeforeStart(ctx context.Context, instance string, cluster func() *api.Cluster) ([]string, error) {
	if g.o.Rewinder != nil {
		crash, err := g.o.Rewinder.Inspect()
		if err == nil {
			crash, _, err = g.awaitDecision(ctx, crash, cluster)
		}
		if err != nil {
			return nil, err
		}
		return nil, g.o.Rewinder.BeforeStart(ctx, crash)
	}
	if !g.Dialect().IsMariaDB() {
		return nil, nil
	}
	replica, err := g.checkChannel()
	if err != nil {
		return nil, fmt.Errorf("checking the replication files: %w", err)
	}
	crash := role.Crash{Instance: instance, Replica: replica, Refused: g.truncating.Load(), Lapsed: g.o.Lapsed != nil && g.o.Lapsed()}
	if crash.Unclean, err = (rewind.Volume{LogDir: g.o.LogDir}).Unclean(); err != nil {
		return nil, fmt.Errorf("checking whether the server crashed: %w", err)
	}
	crash, c, err := g.awaitDecision(ctx, crash, cluster)
	if err != nil || role.DecideRecovery(crash) == role.KeepTail {
		return nil, err
	}
	return g.truncate(c.Status.MariaDBTimeline[crash.LastTenure()+1]), nil
}

// awaitDecision returns the crash as it is when role.DecideRecovery no longer waits, and the Cluster that is in it.
// Time without the API server does not count as waited: a partitioned primary must not commit its tail before it knows
// whether it was replaced.
func (g *Guard) awaitDecision(ctx context.Context, crash role.Crash, cluster func() *api.Cluster) (role.Crash, *api.Cluster, error) {
	defer g.delayStart("")
	for {
		began, c := time.Now(), cluster()
		now := crash.WithCluster(c)
		recalled := now.Recalled
		if role.DecideRecovery(now) == role.AwaitSuccessor {
			g.delayStart(cmp.Or(g.StartDelay(), startDelay(now))) // The read may take until its timeout.
			if live, err := g.o.Live(ctx); err == nil {
				c, now = live, crash.WithCluster(live)
				now.Live = true
			}
		}
		if role.DecideRecovery(now) != role.AwaitSuccessor {
			return now, c, nil
		}
		g.delayStart(startDelay(now))
		if !pauseUnless(ctx, func() bool { return !recalled && crash.WithCluster(cluster()).Recalled }) {
			return now, c, ctx.Err()
		}
		if now.Live {
			crash.Waited += time.Since(began)
		}
	}
}

// pauseUnless waits for livePoll, or until urgent returns true. It returns false if ctx ended.
func pauseUnless(ctx context.Context, urgent func() bool) bool {
	for end := time.Now().Add(livePoll); time.Now().Before(end) && !urgent(); {
		if !clock.Sleep(ctx, cachePoll) {
			return false
		}
	}
	return true
}

// startDelay returns what an undecided start waits for.
func startDelay(crash role.Crash) string {
	if crash.Cuts {
		return role.DecideRewind(crash).Why
	}
	return "waiting to learn whether this instance is still the primary"
}

// StartDelay returns what BeforeStart or AfterStart is waiting for, or "".
func (g *Guard) StartDelay() string {
	if why := g.delay.Load(); why != nil {
		return *why
	}
	return ""
}

func (g *Guard) delayStart(why string) {
	if why == g.StartDelay() {
		return
	}
	g.delay.Store(&why)
	if why != "" {
		g.o.Log.Info("delaying crash recovery", "reason", why)
	}
	if g.o.Changed != nil {
		g.o.Changed()
	}
}

// Answered must be called when the server accepts connections. Until then, no further start truncates.
func (g *Guard) Answered() { g.truncating.Store(false) }

// AfterStart finishes MariaDB's crash recovery, once the manager can log in. It must succeed before the server counts as
// running, so it tries again until ctx ends.
func (g *Guard) AfterStart(ctx context.Context) error {
	if !g.Dialect().IsMariaDB() {
		return nil
	}
	defer g.delayStart("")
	for {
		err := reconcileXA(ctx, g.Server, g.o.LogDir, g.o.Log)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		g.delayStart(fmt.Sprintf("cannot recover the XA transactions: %v; if that lasts, re-clone the instance with kubectl cnmsql reinit", err))
		if !clock.Sleep(ctx, reconcileRetry) {
			return ctx.Err()
		}
	}
}

// truncate first records the successor's handoff. The tail may be the second copy of a confirmed commit, so this
// instance must not count in another failover until it has that again. Without the record it keeps the tail.
func (g *Guard) truncate(successor api.TimelineEntry) []string {
	handoff, err := gtid.ParseAny(successor.Handoff)
	if err == nil {
		err = g.recordTruncation(handoff.Position())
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

// Resume replaces CheckFiles and BeforeStart for a server from before an exec.
func (g *Guard) Resume() {
	g.checked.Store(true)
	if g.o.Rewinder != nil {
		g.o.Rewinder.Resume()
	}
}
