package recoverymodel

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/backup/format"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// An action is something that happens to production. It does nothing if it does not apply.
type action struct {
	name string
	// weight is its relative frequency in the histories that have it, and share the percentage of those histories.
	weight, share int
	do            func(w *world, c *cluster)
}

var actions = []action{
	{"commit", 8, 100, commitSome},
	{"backup", 3, 100, takeBackup},
	{"wait", 2, 70, wait},
	{"large commit", 2, 25, commitLarge},
	{"long statement", 2, 30, commitSlowly},
	{"session time", 2, 20, commitWithSessionTime},
	{"other engine", 1, 15, createTable},
	{"switchover", 3, 40, switchOver},
	{"failover", 4, 45, failOver},
	{"apply again", 4, 35, applyAgain},
	{"re-clone", 2, 35, reclone},
	{"reset", 2, 20, resetGTIDs},
	{"volume", 4, 20, snapshotOrPutBack},
	{"archiving", 3, 25, toggleArchiving},
	{"purge", 3, 35, purgeLogs},
	{"restart", 1, 30, restart},
	{"age", 4, 15, passDays},
	{"upgrade", 3, 15, upgradeOrRevert},
	{"disaster", 2, 15, recoverProduction},
	{"same manifest", 4, 20, applyAfterDisaster},
	{"duplicate", 2, 15, applyDuplicate},
	{"rehearsal", 2, 10, rehearse},
	{"outage", 3, 25, toggleOutage},
	{"lost object", 2, 25, loseObjects},
	{"lost bucket", 1, 10, emptyBucket},
	{"key", 2, 10, changeKey},
	{"differential", 5, 45, takeDifferential},
	{"delete", 3, 25, deleteBackup},
	{"damage", 2, 20, damageBackup},
	{"snapshot", 5, 40, takeSnapshotBackup},
	{"lost snapshot", 3, 25, loseSnapshot},
	{yearsAction, 5, 15, passYears},
}

// failoverWeights replace the actions' weights and shares in histories that concentrate on failovers.
var failoverWeights = map[string]int{
	"commit": 6, "backup": 4, "failover": 9, "apply again": 5, "purge": 3, "re-clone": 2, "switchover": 1, "reset": 1, "volume": 2,
	"archiving": 1, "wait": 1, "outage": 1,
}

func commitSome(w *world, c *cluster) {
	for range 1 + w.random.IntN(3) {
		if w.chance(50) {
			c.replicate()
		}
		if !w.mariadb && w.chance(20) {
			c.primary.write(encode(transactionID{flavor.HeartbeatSource, uint64(w.next())}, time.Now(), "heartbeat"))
		}
		c.insert()
	}
}

func commitLarge(w *world, c *cluster) {
	c.commit(c.primary.nextID(), time.Now(), fmt.Sprint("row", w.next(), strings.Repeat(" ", chunkSize/2+w.random.IntN(2*chunkSize))))
}

func commitSlowly(w *world, c *cluster) {
	began := time.Now()
	time.Sleep(pick(w, 12*time.Second, 3*time.Minute))
	if w.chance(50) {
		c.insert()
	}
	if w.chance(70) {
		c.manager.round()
	}
	c.commit(c.primary.nextID(), began, fmt.Sprint("row", w.next()))
}

const sessionLead = 20 * time.Second

func commitWithSessionTime(w *world, c *cluster) {
	offset := pick(w, -day, -sessionLead, sessionLead, 365*day)
	if offset == sessionLead {
		w.sessionLead = offset
	}
	c.commit(c.primary.nextID(), time.Now().Add(offset), fmt.Sprint("row", w.next()))
}

func createTable(w *world, c *cluster) {
	c.commit(c.primary.nextID(), time.Now(), fmt.Sprint("table", w.next(), engineClause, pick(w, "MEMORY", "MyISAM")))
}

func takeBackup(w *world, c *cluster) {
	c.startBackup(pick(w, c.primary, c.donor()))
	if w.chance(70) {
		c.finishBackup()
	}
}

func wait(w *world, _ *cluster) {
	time.Sleep(pick(w, 5*time.Second, 90*time.Second, checkInterval, 2*time.Hour))
}

func switchOver(w *world, c *cluster) {
	if s := c.donor(); s != c.primary {
		c.replicate()
		w.logf("switchover to %s", s)
		c.promote(s)
	}
}

// failOver promotes another instance as it is, like an accepted loss. That may be one with a dead branch.
func failOver(w *world, c *cluster) {
	candidates := c.replicas()
	if len(candidates) == 0 {
		return
	}
	former := c.manager
	if c.failOver(pick(w, candidates...)); w.chance(30) {
		c.stale = former
	}
}

// applyAgain commits a lost transaction under its GTID, or an empty one in its place.
func applyAgain(w *world, c *cluster) {
	if w.mariadb || len(c.lost) == 0 {
		return
	}
	s := c.lost[0]
	if c.lost = c.lost[1:]; !c.primary.state.executed.Contains(s.id.set()) {
		c.commit(s.id, time.Now(), pick(w, s.statement, fmt.Sprint("empty", w.next())))
	}
}

func reclone(w *world, c *cluster) {
	for _, s := range c.replicas() {
		if s.diverged() || w.chance(50) {
			w.logf("%s is re-cloned", s)
			s.load(c.primary.state)
			s.inherit()
			s.release = c.primary.release
			if c.stale != nil && c.stale.server == s {
				c.stale = nil
			}
		}
	}
}

func resetGTIDs(w *world, c *cluster) {
	c.reset()
	commitUnseen(w, c)
}

// commitUnseen follows a reset or a restored volume. It may reuse GTIDs before the archiver next reads the server.
func commitUnseen(w *world, c *cluster) {
	for range pick(w, 0, 1, 4, 8) {
		c.insert()
	}
}

func snapshotOrPutBack(w *world, c *cluster) {
	if c.snapshot == nil {
		w.logf("the volume of %s is snapshotted", c.primary)
		c.snapshot = new(c.primary.snapshot())
		c.insert()
		return
	}
	c.putBack(*c.snapshot)
	commitUnseen(w, c)
}

func toggleArchiving(w *world, c *cluster) {
	c.archiving = !c.archiving
	w.logf("archiving is set to %t", c.archiving)
	c.stale = nil
	c.restartArchiver()
}

// purgeLogs does not wait for the archive, like a full volume or a user's PURGE BINARY LOGS.
func purgeLogs(w *world, c *cluster) {
	keep := pick(w, 1, 1, 2, 3)
	for _, s := range pick(w, c.servers, []*server{c.primary}) {
		s.rotate()
		s.purge(keep)
		w.logf("%s rotates its log and keeps what follows %q", s, s.files[0].previous)
	}
}

func restart(w *world, c *cluster) {
	w.logf("%s restarts", c.primary)
	time.Sleep(restartTime)
	c.primary.rotate()
	c.primary.openWrites()
	c.restartArchiver()
}

// passDays also runs retention.
func passDays(w *world, c *cluster) {
	c.finishBackup()
	time.Sleep(pick(w, 2*day, 5*day, 9*day))
	if w.chance(60) {
		c.insert()
		if c.startBackup(c.donor()); w.chance(50) {
			c.claimBase()
		} else if len(w.snapshots) > 0 && w.chance(70) {
			c.cutSnapshot()
		}
		c.finishBackup()
	}
	w.checkRetention(c.prune)
}

func upgradeOrRevert(w *world, c *cluster) {
	old := c.primary.release
	upgraded := slices.IndexFunc(c.servers, func(s *server) bool { return s.release != old })
	// A new version cannot open every backup, so the latest point may be an older one.
	w.backedUpAt = time.Time{}
	if upgraded < 0 {
		next := pick(w, release{old.series, old.patch + 1}, release{1, old.patch + 1})
		s := c.donor()
		w.logf("%s is upgraded to %s", s, w.software(next).Version)
		if s.release = next; s == c.primary {
			restart(w, c)
		}
		return
	}
	to := pick(w, old, c.servers[upgraded].release)
	w.logf("all instances change to %s", w.software(to).Version)
	for _, s := range c.servers {
		s.release = to
	}
	restart(w, c)
}

// recoverFrom recovers production's archive to some target, and returns the spec of a Cluster with that data.
func recoverFrom(w *world, c *cluster) (spec clusterSpec, ok bool) {
	q := pick(w, w.latestQuery(status{}), w.timeQuery(status{}))
	q.request.ArchiveID = c.info.ID
	s := w.expect(q)
	return clusterSpec{namespace: c.info.Namespace, parent: c.info.ID, archiving: w.chance(85), instances: len(c.servers), data: s, release: c.primary.release}, s != nil
}

func recoverProduction(w *world, c *cluster) {
	if spec, ok := recoverFrom(w, c); ok {
		w.logf("production is lost, and replaced by that recovery")
		time.Sleep(time.Minute)
		spec.production = true
		w.production = w.newCluster(spec)
	}
}

// rehearse runs a recovered copy under production's name and store, and deletes it.
func rehearse(w *world, c *cluster) {
	spec, ok := recoverFrom(w, c)
	if !ok {
		return
	}
	// In another Kubernetes cluster the namespace can be the same. Only production's later writes then show which is which.
	elsewhere := c.archiving && !w.link.outage && !w.damaged && w.chance(40)
	if !elsewhere {
		spec.namespace = "staging"
	}
	w.rehearsed = true
	rehearsal := w.newCluster(spec)
	rehearsal.insert()
	rehearsal.backUp(rehearsal.primary)
	rehearsal.settle()
	w.logf("the rehearsal is deleted")
	if elsewhere {
		time.Sleep(checkInterval)
		c.insert()
		c.settle()
	}
}

func toggleOutage(w *world, _ *cluster) {
	l := w.link
	if !l.outage && w.chance(25) {
		l.lostResponses = 1
		w.logf("the response to the archiver's next put will be lost")
		return
	}
	l.outage, l.putsLeft = !l.outage, w.random.IntN(4)
	w.staleUntil = time.Now().Add(checkInterval)
	w.logf("store outage: %t, after %d more puts", l.outage, l.putsLeft)
}

func loseObjects(w *world, c *cluster) {
	prefix := clusterName + "/" + c.info.ID + "/"
	keys := slices.DeleteFunc(w.bucket.Keys(), func(key string) bool { return !strings.HasPrefix(key, prefix) })
	if len(keys) == 0 {
		return
	}
	first := w.random.IntN(len(keys))
	for n := first; n < min(first+pick(w, 1, 1, 2, 3), len(keys)); n++ {
		w.lose(keys[n])
		// Nothing in the store shows that a writer's last chunk, a manifest or an index ever existed.
		key := strings.TrimPrefix(keys[n], prefix)
		_, _, chunk := format.ParseChunkKey(key)
		followed := chunk && n+1 < len(keys) && keys[n+1][:len(keys[n+1])-len("0000000000.chunk")] == keys[n][:len(keys[n])-len("0000000000.chunk")]
		if !followed && !strings.HasSuffix(key, ".part") {
			w.forgetArchived()
		}
	}
}

func emptyBucket(w *world, _ *cluster) {
	for _, key := range w.bucket.Keys() {
		w.lose(key)
	}
	w.forgetArchived()
}

func (w *world) lose(key string) {
	w.logf("%s vanishes", key)
	w.damaged, w.backedUpAt, w.staleUntil = true, time.Time{}, time.Now().Add(checkInterval)
	check(w.bucket.Delete(w.ctx, key))
}

func (w *world) forgetArchived() {
	w.archivedAt, w.production.restored = time.Time{}, time.Time{}
	for i := range w.epochs {
		w.epochs[i].keeps = time.Time{}
	}
}

func changeKey(w *world, c *cluster) {
	old := w.key
	w.key = w.identity(w.keys)
	w.keys++
	if w.chance(40) {
		w.key = strings.TrimSpace(w.key + "\n" + old)
		w.logf("a new encryption key is added")
	} else {
		w.backedUpAt = time.Time{}
		w.logf("the encryption key is replaced (there was one: %t)", old != "")
	}
	c.mountSecret()
}
