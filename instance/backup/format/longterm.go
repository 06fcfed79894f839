package format

import (
	"maps"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/protocol"
)

// LongTermID is the directory under base/ whose keys mark the long-term backups. To a version that does not know them, it
// is an unfinished differential backup that needs them all and is never abandoned. That version therefore deletes none,
// and still uses the archive; see TestAReleaseKeepsLongTermBackups.
const LongTermID = "long-term"

// LongTerm has the tiers of each long-term backup, by ID. The full backup of a differential one is listed too, even
// without a tier. They expire like any other, which frees their binary logs, but are not deleted.
type LongTerm map[string][]protocol.Tier

// ParseLongTerm is the inverse of Keys. Any one of a backup's keys holds it.
func ParseLongTerm(keys []string) LongTerm {
	l := LongTerm{}
	for _, key := range keys {
		if n, is := ParseNeedKey(key); is {
			l.Hold(n.BaseID)
		}
	}
	for _, tier := range protocol.Tiers() {
		for _, key := range keys {
			if id, is := strings.CutSuffix(strings.TrimPrefix(key, BaseDir(LongTermID)), "."+string(tier)); is {
				l.Hold(id, tier)
			}
		}
	}
	return l
}

// Keys are the marks, in the order in which they are written.
func (l LongTerm) Keys() (keys []string) {
	for _, n := range l.Needs() {
		keys = append(keys, n.Key())
	}
	for _, id := range l.IDs() {
		for _, tier := range l[id] {
			keys = append(keys, BaseDir(LongTermID)+id+"."+string(tier))
		}
	}
	return keys
}

// Hold adds a backup, or tiers to it.
func (l LongTerm) Hold(id string, tiers ...protocol.Tier) { l[id] = slices.Concat(l[id], tiers) }

// Holds reports whether a backup must not be deleted.
func (l LongTerm) Holds(id string) bool {
	_, held := l[id]
	return held
}

// IDs are those of the held backups, sorted.
func (l LongTerm) IDs() []string { return slices.Sorted(maps.Keys(l)) }

// Needs has one need for each held backup.
func (l LongTerm) Needs() (needs Needs) {
	for _, id := range l.IDs() {
		needs = append(needs, Need{ID: LongTermID, BaseID: id})
	}
	return needs
}

// Next is the backup with a tier that follows another in a fixed cycle; empty if there is none.
func (l LongTerm) Next(after string) string {
	ids := slices.DeleteFunc(l.IDs(), func(id string) bool { return len(l[id]) == 0 })
	if len(ids) == 0 {
		return ""
	}
	return ids[max(0, slices.IndexFunc(ids, func(id string) bool { return id > after }))]
}

// ChooseLongTerm applies a policy. held are the readable manifests of c.LongTerm. It counts the periods that have a backup
// and ignores the clock, so nothing is released while backups fail. A tier that the policy lacks stays as it is.
func (c Catalog) ChooseLongTerm(policy map[protocol.Tier]int, held []Manifest) LongTerm {
	next, candidates := LongTerm{}, held
	if len(policy) > 0 {
		candidates = c.longTermCandidates(held)
	} else {
		for _, m := range held {
			next.Hold(m.ID)
		}
	}
	for _, tier := range protocol.Tiers() {
		if _, counted := policy[tier]; !counted {
			next.carryOver(c.LongTerm, tier, held)
			continue
		}
		chosen := map[int][]Manifest{}
		for _, m := range candidates {
			if p := period(tier, m.ConsistentAt); m.Fault == nil || slices.Contains(c.LongTerm[m.ID], tier) {
				chosen[p] = append(chosen[p], m)
			}
		}
		periods := slices.Sorted(maps.Keys(chosen))
		for _, p := range periods[max(0, len(periods)-max(0, policy[tier])):] {
			for _, m := range c.LongTerm.represent(tier, chosen[p]) {
				next.Hold(m.ID, tier)
			}
		}
	}
	for _, m := range slices.Concat(candidates, held) {
		if m.Base != nil && next.Holds(m.ID) {
			next.Hold(m.Base.ID)
		}
	}
	return next
}

// carryOver gives a tier to those of the backups that had it before.
func (l LongTerm) carryOver(before LongTerm, tier protocol.Tier, backups []Manifest) {
	for _, m := range backups {
		if slices.Contains(before[m.ID], tier) {
			l.Hold(m.ID, tier)
		}
	}
}

// longTermCandidates leaves out dead branches, and snapshots, which do not survive their Kubernetes cluster. The oldest is first.
func (c Catalog) longTermCandidates(held []Manifest) (all []Manifest) {
	judged := map[string]bool{}
	for _, one := range c.Histories() {
		all = append(all, one.Usable()...)
		for _, m := range one.members() {
			judged[m.ID] = true
		}
	}
	needs := Catalog{Bases: held}.Differentials()
	for _, m := range held {
		// One that is held only as a full backup may be from a dead branch.
		if !judged[m.ID] && (len(c.LongTerm[m.ID]) > 0 || needs.Of(m.ID) == "") {
			all = append(all, m)
		}
	}
	slices.SortStableFunc(all, func(a, b Manifest) int { return a.ConsistentAt.Compare(b.ConsistentAt) })
	return slices.DeleteFunc(all, func(m Manifest) bool { return !m.inStore() })
}

// represent chooses among the backups of one period: the one that has the tier already, else the first. One with a fault
// stays if nothing replaces it, or if only its key is missing.
func (l LongTerm) represent(tier protocol.Tier, all []Manifest) []Manifest {
	best := slices.IndexFunc(all, func(m Manifest) bool { return m.Fault == nil && slices.Contains(l[m.ID], tier) })
	if best < 0 {
		best = slices.IndexFunc(all, func(m Manifest) bool { return m.Fault == nil })
	}
	if best < 0 {
		return all
	}
	return slices.DeleteFunc(slices.Clone(all), func(m Manifest) bool {
		return m.ID != all[best].ID && (m.Fault == nil || m.Fault.Cause != protocol.CauseWrongEncryptionKey)
	})
}

// period numbers the ISO weeks, the months or the years in ascending order.
func period(tier protocol.Tier, t time.Time) int {
	switch t = t.UTC(); tier {
	case protocol.TierWeekly:
		year, week := t.ISOWeek()
		return 100*year + week
	case protocol.TierMonthly:
		return 100*t.Year() + int(t.Month())
	default:
		return t.Year()
	}
}
