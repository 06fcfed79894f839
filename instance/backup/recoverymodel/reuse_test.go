package recoverymodel

import (
	"testing"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

func purgeAll(s *server) {
	s.rotate()
	s.purge(1)
}

// restoreAndReuse archives a transaction, puts the primary's volume back, and commits another one under its GTID.
func restoreAndReuse(w *world, c *cluster) {
	begin(w, c)
	snapshot := c.primary.snapshot()
	c.insert()
	w.observe()
	c.putBack(snapshot)
	c.insert()
}

// reuses are scenarios that no binary log shows. Each runs on both flavors.
var reuses = map[string]func(w *world, c *cluster){
	"the reused GTIDs are purged before an archiver reads them": func(w *world, c *cluster) {
		restoreAndReuse(w, c)
		purgeAll(c.primary)
	},
	"a clone of a restored primary is promoted": func(w *world, c *cluster) {
		restoreAndReuse(w, c)
		c.servers[1].load(c.primary.state)
		c.servers[1].inherit()
		c.failOver(c.servers[1])
	},
	"a replica from before a reset is promoted before an archiver has seen the backup": func(_ *world, c *cluster) {
		c.insert()
		c.replicate()
		c.reset()
		c.insert()
		c.backUp(c.primary)
		c.failOver(c.servers[1])
	},
	"the replacement's holder is promoted after a backup of the purged original": func(w *world, c *cluster) {
		begin(w, c)
		c.failOver(c.servers[1])
		c.backUp(c.primary)
		applyAgain(w, c)
		w.observe()
		c.failOver(c.servers[0])
		purgeAll(c.primary)
		w.observe()
		c.backUp(c.primary)
		c.failOver(c.servers[1])
	},
	"without archiving, a backup just after a restore is the latest point": func(w *world, c *cluster) {
		toggleArchiving(w, c)
		c.insert()
		snapshot := c.primary.snapshot()
		begin(w, c)
		c.putBack(snapshot)
		c.backUp(c.primary)
	},
	"a backup just after a disowned GTID is committed again is the latest point": func(w *world, c *cluster) {
		begin(w, c)
		c.failOver(c.servers[1])
		begin(w, c)
		toggleArchiving(w, c)
		applyAgain(w, c)
		c.backUp(c.primary)
	},
	"no window covers a revived transaction that was never stored": func(w *world, c *cluster) {
		begin(w, c)
		c.insert()
		c.replicate()
		c.insert()
		purgeAll(c.primary)
		revive(w, c)
	},
	"a backup just after a branch is revived is the latest point": func(w *world, c *cluster) {
		begin(w, c)
		c.failOver(c.servers[1])
		begin(w, c)
		toggleArchiving(w, c)
		c.failOver(c.servers[0])
		c.backUp(c.primary)
	},
}

func TestOriginsSeparateReusedGTIDs(t *testing.T) {
	host := newHost(t)
	for name, script := range reuses {
		t.Run(name, func(t *testing.T) {
			scenario{name, false, script}.run(t, host, false)
			scenario{name, true, script}.run(t, host, false)
		})
	}
}

func TestOnlyAShutdownConfirmsTheLatestPoint(t *testing.T) {
	scenario{script: func(w *world, c *cluster) {
		unconfirmed := func(target protocol.Target) time.Time {
			return must(w.recover(protocol.Recovery{Cluster: clusterName, Target: target})).plan.Unconfirmed
		}
		latest := protocol.Target{Kind: protocol.TargetLatest}
		begin(w, c)
		c.insert()
		w.observe()
		archived := w.tip().at
		c.insert()
		if at := unconfirmed(latest); at.Before(archived) || !at.Before(w.tip().at) {
			t.Errorf("the plan is complete up to %s, want a time from %s to %s", at, archived, w.tip().at)
		}
		if !unconfirmed(protocol.Target{Kind: protocol.TargetTime, Time: archived}).IsZero() {
			t.Error("a time target is unconfirmed")
		}
		c.manager.final = true
		if c.manager.round(); !unconfirmed(latest).IsZero() {
			t.Error("the latest point is unconfirmed after a shutdown")
		}
		restart(w, c)
		if w.observe(); unconfirmed(latest).IsZero() {
			t.Error("the latest point is still confirmed after a restart")
		}
	}}.run(t, newHost(t), false)
}
