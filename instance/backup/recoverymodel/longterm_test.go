package recoverymodel

import (
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/instance/testing/storetest"
	"cnmsql.co/operator/internal/protocol"
)

const (
	notAlone   code = "P10: a long-term backup does not restore alone"
	wrongTiers code = "P11: the long-term backups are not those of the policy"
)

const yearsAction = "years"

// spansYears reports whether the history depends on the calendar, so that it needs a clock of its own.
func (h history) spansYears() bool {
	return slices.ContainsFunc(h.steps, func(s step) bool { return s.action.name == yearsAction })
}

// passYears takes backups that are days to a year apart, under a policy that may change.
func passYears(w *world, c *cluster) {
	if c.finishBackup(); w.longTerm == nil || w.chance(20) {
		w.longTerm = map[protocol.Tier]int{"weekly": w.random.IntN(3), "monthly": w.random.IntN(4), "yearly": w.random.IntN(5)}
	} else if w.chance(10) {
		w.longTerm = nil
	} else if w.chance(20) {
		delete(w.longTerm, pick(w, protocol.Tiers()...))
	}
	w.logf("longTermRetention is %v", w.longTerm)
	for range 2 + w.random.IntN(3) {
		time.Sleep(pick(w, 3*day, 9*day, 33*day, 200*day, 370*day, 370*day))
		c.insert()
		complete := w.chance(50) && w.observe().complete
		if c.startBackup(c.primary); w.chance(40) {
			c.claimBase()
		}
		c.finishBackup()
		c.prune()
		for tier, count := range w.longTerm {
			now := periodOf(tier, w.backups[len(w.backups)-1])
			if complete && count > 0 && !slices.Contains(periodsOf(tier, c.keptAs(tier)), now) {
				w.violate(wrongTiers, "no %s backup is kept for %s", tier, now)
			}
		}
	}
	if w.chance(30) {
		w.checkLongTerm()
	}
}

// periodOf sorts by time. Truncate counts from a Monday.
func periodOf(tier protocol.Tier, b *backup) string {
	at := b.manifest.ConsistentAt.UTC()
	return map[protocol.Tier]string{"weekly": at.Truncate(7 * day).Format(time.DateOnly), "monthly": at.Format("2006-01"), "yearly": at.Format("2006")}[tier]
}

func periodsOf(tier protocol.Tier, backups []*backup) (periods []string) {
	for _, b := range backups {
		periods = append(periods, periodOf(tier, b))
	}
	return slices.Compact(periods)
}

// keptAs are the backups that retention has reported for a tier, oldest first.
func (c *cluster) keptAs(tier protocol.Tier) []*backup {
	return slices.DeleteFunc(slices.Clone(c.world.backups), func(b *backup) bool { return !slices.Contains(c.kept.Of(b.manifest.ID), string(tier)) })
}

// holds reports whether a backup is a long-term one, or the full backup of one.
func (c *cluster) holds(id string) bool {
	return slices.ContainsFunc(c.world.backups, func(b *backup) bool {
		return c.kept.Of(b.manifest.ID) != nil && (b.manifest.ID == id || b.base != nil && b.base.ID == id)
	})
}

// objectsOf selects the keys of a backup and of its full backup.
func objectsOf(b *backup, keys []string) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		return !strings.Contains(key, "/base/"+b.manifest.ID+"/") && (b.base == nil || !strings.Contains(key, "/base/"+b.base.ID+"/"))
	})
}

// checkTiers adopts the report of a retention run. A backup may leave a tier only for later ones, or with a dead branch.
func (c *cluster) checkTiers(report *protocol.LongTermBackups) {
	w, before := c.world, *c
	if c.kept = report; w.damaged {
		return
	}
	for _, tier := range protocol.Tiers() {
		kept := c.keptAs(tier)
		count, counted := w.longTerm[tier]
		periods := periodsOf(tier, kept)
		if counted && len(periods) > count || w.keys < 2 && len(kept) > len(periods) {
			w.violate(wrongTiers, "%d %s backups are kept for %v", len(kept), tier, periods)
		}
		for _, b := range before.keptAs(tier) {
			displaced := counted && len(periods) == count && (count == 0 || periods[0] > periodOf(tier, b))
			if !displaced && !slices.Contains(kept, b) && !b.abandoned {
				w.violate(wrongTiers, "%s backup %s is released, and those of %v are kept", tier, b.manifest.ID, periods)
			}
		}
	}
}

// noteAbandoned records the backups that a new primary does not continue.
func (w *world) noteAbandoned(primary *state) {
	for _, b := range append(slices.Clone(w.backups), w.production.running) {
		if b == nil {
			continue
		}
		s := primary
		for s != nil && s != b.state {
			s = s.parent
		}
		b.abandoned = b.abandoned || s == nil
	}
}

// checkLongTerm restores the long-term backups of every archive with their own key and version: from a bucket that has
// nothing else, and from the real one. After damage a restore may fail, but never gives other data.
func (w *world) checkLongTerm() {
	for _, b := range w.backups {
		if b.cluster.kept.Of(b.manifest.ID) == nil {
			continue
		}
		reader, primary := *w, server{release: b.release}
		reader.production, reader.bucket = &cluster{primary: &primary}, storetest.NewMemory()
		if !strings.Contains(w.key, b.key) {
			reader.key = w.key + "\n" + b.key
		}
		for _, key := range objectsOf(b, w.bucket.Keys()) {
			reader.bucket.Set(key, w.bucket.Bytes(key))
		}
		for _, reader.bucket = range []*storetest.Memory{reader.bucket, w.bucket} {
			r, err := reader.recover(protocol.Recovery{
				Cluster: clusterName, ArchiveID: b.cluster.info.ID, BackupID: b.manifest.ID, Target: protocol.Target{Kind: protocol.TargetImmediate},
			})
			alone := reader.bucket != w.bucket
			if err != nil && w.damaged || !alone && b.abandoned && protocol.CauseOf(err) == protocol.CauseTargetDisowned {
				break
			}
			if err != nil || r.data != b.state.data {
				w.violate(notAlone, "backup %s (copied out: %t) gives [%s], want [%s]: %v", b.manifest.ID, alone, r.data, b.state.data, err)
			}
		}
	}
}
