package recoverymodel

import (
	"strings"
	"testing"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/protocol"
)

// A scenario is a fault that random histories have found. It starts with an empty Cluster of two instances that archives.
type scenario struct {
	name    string
	mariadb bool
	script  func(w *world, c *cluster)
}

// begin commits on the primary only, and archives that with a base backup.
func begin(w *world, c *cluster) {
	c.insert()
	c.backUp(c.primary)
	w.observe()
}

// revive loses the primary's last transaction in a failover, and promotes its holder again. No window may then have
// that transaction's time, because no log has it.
func revive(w *world, c *cluster) {
	last := w.tip()
	c.failOver(c.servers[1])
	w.observe()
	c.failOver(c.servers[0])
	if w.observe().covers(last.at) {
		w.expect(query{protocol.Recovery{Cluster: clusterName, Target: protocol.Target{Kind: protocol.TargetTime, Time: last.at}}, []*state{last}, true})
	}
}

func (c *cluster) lose(key string) { c.world.lose(clusterName + "/" + c.info.ID + "/" + key) }

var scenarios = []scenario{
	{"a transaction that is archived late for a lagging backup keeps an early commit time", true, func(w *world, c *cluster) {
		begin(w, c)
		c.startBackup(c.servers[1])
		w.observe()
		target := time.Now().Add(time.Minute - time.Second/2)
		time.Sleep(3 * time.Minute)
		c.insert()
		w.observe()
		c.finishBackup()
		w.observe()
		w.expect(w.queryAt(target, false))
	}},
	{"retention does not postpone the check of the store", false, func(w *world, c *cluster) {
		begin(w, c)
		c.lose(format.PartKey(w.backups[0].manifest.ID, 0))
		for range 3 {
			time.Sleep(2 * time.Minute)
			c.prune()
			w.observe()
		}
	}},
	{"an empty transaction does not revive one that only a backup has", false, func(w *world, c *cluster) {
		begin(w, c)
		c.insert()
		w.observe()
		c.failOver(c.servers[1])
		c.commit(c.lost[0].id, time.Now(), "empty")
	}},
	{"a primary with earlier transactions under archived GTIDs starts a history", false, func(w *world, c *cluster) {
		begin(w, c)
		c.replicate()
		c.reset()
		c.insert()
		w.observe()
		c.backUp(c.primary)
		c.failOver(c.servers[1])
	}},
	{"archiving older transactions for a lagging backup does not hide a restored volume", true, func(w *world, c *cluster) {
		begin(w, c)
		snapshot := c.primary.snapshot()
		c.insert()
		w.observe()
		c.backUp(c.servers[1])
		w.observe()
		c.putBack(snapshot)
		c.insert()
	}},
	{"a peer that supplies a part of a gap does not extend the window", true, func(w *world, c *cluster) {
		begin(w, c)
		c.insert()
		c.replicate()
		c.insert()
		c.primary.rotate()
		c.primary.purge(1)
		time.Sleep(checkInterval)
		for _, window := range w.observe().windows {
			w.expect(w.queryAt(window.To, true))
		}
	}},
	{"a stale archiver does not keep a store that was emptied", false, func(w *world, c *cluster) {
		begin(w, c)
		c.restartArchiver()
		w.observe()
		former := c.manager
		c.replicate()
		c.failOver(c.servers[1])
		emptyBucket(w, c)
		time.Sleep(checkInterval)
		c.stale = former
		w.observe()
		begin(w, c)
		c.insert()
	}},
	{"a lagging backup does not stand in for an older one that is lost", false, func(w *world, c *cluster) {
		begin(w, c)
		c.lose(format.PartKey(w.backups[0].manifest.ID, 0))
		c.backUp(c.servers[1])
		w.expect(w.latestQuery(status{}))
	}},
	{"a gap in a dead branch does not outlast archiving", false, func(w *world, c *cluster) {
		c.backUp(c.primary)
		c.insert()
		c.primary.rotate()
		c.primary.purge(1)
		w.observe()
		toggleArchiving(w, c)
		c.failOver(c.servers[1])
	}},
	{"a GTID of another server does not select a recovered Cluster's backup", true, func(w *world, c *cluster) {
		begin(w, c)
		c.replicate()
		c.insert()
		lost := w.tip()
		c.failOver(c.servers[1])
		c.insert()
		w.production = w.newCluster(clusterSpec{namespace: "shop", parent: c.info.ID, production: true, instances: 1, data: w.tip()})
		w.production.backUp(w.production.primary)
		q := w.newQuery(protocol.Target{Kind: protocol.TargetGTID, GTIDs: lost.id.set()}, []*state{lost}, false)
		q.request.ArchiveID = w.production.info.ID
		w.expect(q)
	}},
	{"a backup from a reverted upgrade does not displace an older one", false, func(w *world, c *cluster) {
		begin(w, c)
		c.replicate()
		c.servers[1].release.series++
		c.backUp(c.servers[1])
		time.Sleep(retention + day)
		c.backUp(c.primary)
		w.observe()
		c.prune()
		w.expect(w.queryAt(time.Now().Add(-retention), true))
	}},
	{"a rehearsal does not stand in for a source without backups", false, func(w *world, c *cluster) {
		begin(w, c)
		rehearsal := w.newCluster(clusterSpec{namespace: "staging", parent: c.info.ID, instances: 1, data: w.tip()})
		rehearsal.insert()
		rehearsal.backUp(rehearsal.primary)
		c.lose(format.ManifestKey(w.backups[0].manifest.ID))
		w.rehearsed = true
		w.expect(query{request: protocol.Recovery{Cluster: clusterName, Target: protocol.Target{Kind: protocol.TargetLatest}}})
	}},
	{"a damaged backup that a lost expired.json brings back is in no window", false, func(w *world, c *cluster) {
		begin(w, c)
		c.lose(format.PartKey(w.backups[0].manifest.ID, 0))
		time.Sleep(retention + day)
		c.insert()
		c.backUp(c.primary)
		c.prune()
		w.observe()
		c.lose(format.ExpiredKey)
		time.Sleep(checkInterval)
		w.observe()
		for _, window := range w.observe().windows {
			w.expect(w.queryAt(window.From, true))
		}
	}},
	{"a former primary does not continue the empty transaction that replaced its own", false, func(w *world, c *cluster) {
		begin(w, c)
		c.insert()
		c.replicate()
		c.insert()
		c.failOver(c.servers[1])
		c.commit(c.lost[0].id, time.Now(), "empty")
		w.observe()
		c.failOver(c.servers[0])
	}},
	{"an expired GTID is archived when it is used again", false, func(w *world, c *cluster) {
		begin(w, c)
		c.prune()
		c.failOver(c.servers[1])
		begin(w, c)
		c.commit(c.lost[0].id, time.Now(), "empty")
	}},
	{"a replica from before a reset fills no gap", false, func(w *world, c *cluster) {
		begin(w, c)
		c.insert()
		c.replicate()
		c.reset()
		w.observe()
		begin(w, c)
		c.insert()
		c.primary.rotate()
		c.primary.purge(1)
	}},
	{"a reset after a backup without transactions is noticed", false, func(w *world, c *cluster) {
		c.backUp(c.primary)
		c.insert()
		c.reset()
		c.insert()
	}},
	{"a lagging backup that no archiver has seen does not shorten a time target", false, func(w *world, c *cluster) {
		begin(w, c)
		c.startBackup(c.servers[1])
		time.Sleep(checkInterval)
		s := w.observe()
		c.finishBackup()
		w.expect(w.queryAt(s.windows[0].To, true))
	}},
	{"a backup after a failover replaces an old one from the dead branch", false, func(w *world, c *cluster) {
		begin(w, c)
		toggleArchiving(w, c)
		c.failOver(c.servers[1])
		time.Sleep(2 * donorLag)
		c.backUp(c.primary)
	}},
	{"a revived branch can be backed up without archiving", false, func(w *world, c *cluster) {
		begin(w, c)
		c.failOver(c.servers[1])
		w.observe()
		toggleArchiving(w, c)
		c.failOver(c.servers[0])
	}},
	{"a backup heals a lost index without archiving", false, func(w *world, c *cluster) {
		begin(w, c)
		c.insert()
		w.observe()
		toggleArchiving(w, c)
		c.lose(format.IndexKey(format.Writer{Term: 2, Generation: 1}))
		w.forgetArchived()
	}},
	{"the primary is the donor if a replica's backup has another version", false, func(_ *world, c *cluster) {
		c.insert()
		c.servers[1].release.patch++
	}},
	{"a session's time does not make a recovered Cluster overlap its source", true, func(w *world, c *cluster) {
		begin(w, c)
		w.production = w.newCluster(clusterSpec{namespace: "shop", parent: c.info.ID, production: true, archiving: true, instances: 1, data: w.tip()})
		c = w.production
		c.commit(c.primary.nextID(), time.Now().Add(day), "row")
		c.backUp(c.primary)
		q := w.latestQuery(w.observe())
		q.request.ArchiveID = ""
		w.expect(q)
	}},
	{"a former primary does not continue a backup of the empty transaction that replaced its own", false, func(w *world, c *cluster) {
		c.insert()
		c.failOver(c.servers[1])
		c.commit(c.lost[0].id, time.Now(), "empty")
		c.backUp(c.primary)
		w.observe()
		c.failOver(c.servers[0])
	}},
	{"a former primary does not continue such a backup that completed during a term", false, func(w *world, c *cluster) {
		c.insert()
		c.primary.rotate()
		c.primary.purge(1)
		c.failOver(c.servers[1])
		w.observe()
		c.commit(c.lost[0].id, time.Now(), "empty")
		c.backUp(c.primary)
		w.observe()
		c.failOver(c.servers[0])
	}},
	{"a former primary that purged the original does not continue the empty transaction", false, func(w *world, c *cluster) {
		begin(w, c)
		c.primary.rotate()
		c.primary.purge(1)
		c.failOver(c.servers[1])
		c.commit(c.lost[0].id, time.Now(), "empty")
		w.observe()
		c.backUp(c.primary)
		c.failOver(c.servers[0])
	}},
	{"a former primary that purged a reused GTID later does not continue the archive", false, func(w *world, c *cluster) {
		begin(w, c)
		c.failOver(c.servers[1])
		c.backUp(c.primary)
		w.observe()
		c.commit(c.lost[0].id, time.Now(), "empty")
		w.observe()
		c.servers[0].rotate()
		c.servers[0].purge(1)
		c.failOver(c.servers[0])
	}},
	{"a new history remembers which GTIDs were reused", false, func(w *world, c *cluster) {
		begin(w, c)
		c.failOver(c.servers[1])
		c.commit(c.lost[0].id, time.Now(), "empty")
		w.observe()
		c.primary.rotate()
		c.primary.purge(1)
		c.failOver(c.servers[0])
		w.observe()
		c.backUp(c.primary)
		w.observe()
		c.failOver(c.servers[1])
	}},
	{"a peer fills no gap with the empty transaction that replaced the primary's", false, func(w *world, c *cluster) {
		begin(w, c)
		c.backUp(c.servers[1])
		c.primary.rotate()
		c.primary.purge(1)
		c.failOver(c.servers[1])
		c.commit(c.lost[0].id, time.Now(), "empty")
		c.failOver(c.servers[0])
	}},
	{"no window covers a revived transaction that is missing", false, func(w *world, c *cluster) {
		begin(w, c)
		c.insert()
		c.replicate()
		c.insert()
		w.observe()
		c.primary.rotate()
		c.primary.purge(1)
		revive(w, c)
	}},
	{"no window covers a revived transaction that only a backup had", false, func(w *world, c *cluster) {
		begin(w, c)
		c.insert()
		c.replicate()
		c.insert()
		c.backUp(c.primary)
		c.primary.rotate()
		c.primary.purge(1)
		revive(w, c)
	}},
	{"an older backup with the same GTIDs does not stand in for a snapshot after a reset", false, func(w *world, c *cluster) {
		toggleArchiving(w, c)
		c.backUp(c.primary)
		c.insert()
		time.Sleep(2 * donorLag)
		c.reset()
		c.startBackup(c.primary)
		c.cutSnapshot()
		c.finishBackup()
		q := w.latestQuery(status{})
		q.request.Snapshots = elsewhere
		w.expect(q)
	}},
	{"disowning the newest backup does not make the latest point an older backup", true, func(w *world, c *cluster) {
		toggleArchiving(w, c)
		begin(w, c)
		c.insert()
		c.replicate()
		time.Sleep(2 * donorLag)
		c.insert()
		c.backUp(c.primary)
		c.failOver(c.servers[1])
		w.link.outage, w.link.putsLeft = true, 1
		toggleArchiving(w, c)
		w.expect(w.latestQuery(w.observe()))
	}},
}

func (s scenario) run(t *testing.T, host *host, withoutOrigins bool) {
	t.Helper()
	var h history
	if s.mariadb {
		h.seed = 1
	}
	var trace strings.Builder
	var v *violation
	bubble(t, func() {
		v = h.play(host, &trace, func(w *world) {
			w.withoutOrigins = withoutOrigins
			w.production = w.newCluster(clusterSpec{namespace: "shop", production: true, archiving: true, instances: 2, data: &state{}})
			s.script(w, w.production)
		})
	})
	if v != nil {
		t.Errorf("%s on %s (without origins: %t)\n%s%s", v.code, h.flavor(), withoutOrigins, &trace, v.message)
	}
}

func TestScenariosRecoverWhatWasCommitted(t *testing.T) {
	host := newHost(t)
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			s.run(t, host, false)
			s.run(t, host, true)
		})
	}
}
