package activity

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

// maxBlockers limits the blockers that are named for one waiter.
const maxBlockers = 5

// rowWaits resolves pairs of transactions. InnoDB also lists everyone who is earlier in a row's queue as a blocker, so
// those that wait themselves count only if there is no other.
func rowWaits(pairs []row, open []Transaction) (waits []Wait) {
	// On MariaDB, all transactions that have not written have the ID 0.
	byID, waiting := map[string][]Transaction{}, map[string]int{}
	for _, t := range open {
		if t.waits {
			waiting[t.id]++
		}
		if t.id != "0" || t.RowsLocked > 0 {
			byID[t.id] = append(byID[t.id], t)
		}
	}
	blockers, seen := map[string][]Transaction{}, map[[2]string]bool{}
	for _, p := range pairs {
		if pair := [2]string{p.text(0), p.text(1)}; !seen[pair] {
			seen[pair], blockers[pair[0]] = true, append(blockers[pair[0]], byID[pair[1]]...)
		}
	}
	for _, t := range open {
		if !t.waits {
			continue
		}
		for _, b := range holders(t, blockers[t.id]) {
			waits = append(waits, Wait{Waiter: t.session, Blocker: b.session, Lock: RowLock, Probable: len(byID[b.id]) > 1 || waiting[t.id] > 1})
		}
	}
	return waits
}

// holders returns the blockers that do not wait, or else the oldest.
func holders(waiter Transaction, blockers []Transaction) []Transaction {
	blockers = slices.DeleteFunc(slices.Clone(blockers), func(b Transaction) bool { return b.session == waiter.session })
	slices.SortStableFunc(blockers, func(a, b Transaction) int { return cmp.Compare(b.Seconds, a.Seconds) })
	if running := slices.DeleteFunc(slices.Clone(blockers), func(b Transaction) bool { return b.waits }); len(running) > 0 {
		return running[:min(len(running), maxBlockers)]
	}
	return blockers[:min(len(blockers), 1)]
}

type metadataLock struct {
	session           int64
	scope, name, mode string
	pending           bool
}

func (r *results) sessionsByThread() map[int64]int64 {
	sessions := map[int64]int64{}
	for _, row := range r.rows["thread"] {
		sessions[row.number(0)] = row.number(1)
	}
	return sessions
}

// lockers returns the sessions that may hold a lock although they are idle and have no transaction.
func (r *results) lockers() (ids []int64) {
	sessions := r.sessionsByThread()
	for _, row := range r.rows["locker"] {
		ids = append(ids, sessions[row.number(0)])
	}
	return ids
}

func (r *results) metadataLocks() (locks []metadataLock) {
	sessions := r.sessionsByThread()
	for _, row := range r.rows["metadataLock"] {
		locks = append(locks, metadataLock{sessions[row.number(0)], row.text(1), row.text(2), row.text(3), row.text(4) == "PENDING"})
	}
	return locks
}

// excludes lists each conflict between lock modes once, under the stronger mode. EXCLUSIVE conflicts with all.
var excludes = map[string][]string{
	"SHARED":               {"INTENTION_EXCLUSIVE"},
	"SHARED_UPGRADABLE":    {"SHARED_UPGRADABLE"},
	"SHARED_READ_ONLY":     {"SHARED_WRITE", "SHARED_WRITE_LOW_PRIO"},
	"SHARED_NO_WRITE":      {"SHARED_WRITE", "SHARED_WRITE_LOW_PRIO", "SHARED_UPGRADABLE", "SHARED_NO_WRITE"},
	"SHARED_NO_READ_WRITE": {"SHARED_READ", "SHARED_WRITE", "SHARED_WRITE_LOW_PRIO", "SHARED_UPGRADABLE", "SHARED_READ_ONLY", "SHARED_NO_WRITE", "SHARED_NO_READ_WRITE"},
	// MariaDB's global read lock and backup stages.
	"BACKUP_FTWRL1":      {"BACKUP_DML", "BACKUP_TRANS_DML", "BACKUP_SYS_DML", "BACKUP_DDL", "BACKUP_ALTER_COPY"},
	"BACKUP_FTWRL2":      {"BACKUP_DML", "BACKUP_TRANS_DML", "BACKUP_SYS_DML", "BACKUP_DDL", "BACKUP_ALTER_COPY", "BACKUP_COMMIT"},
	"BACKUP_WAIT_DDL":    {"BACKUP_DML", "BACKUP_DDL"},
	"BACKUP_WAIT_COMMIT": {"BACKUP_DML", "BACKUP_SYS_DML", "BACKUP_DDL", "BACKUP_COMMIT"},
	"BACKUP_BLOCK_DDL":   {"BACKUP_DDL"},
}

func outranks(a, b string) bool { return a == "EXCLUSIVE" || slices.Contains(excludes[a], b) }

func metadataWaits(locks []metadataLock) (waits []Wait) {
	for _, wanted := range locks {
		if !wanted.pending || wanted.session == 0 {
			continue
		}
		for _, id := range wanted.blockers(locks) {
			waits = append(waits, Wait{Waiter: wanted.session, Blocker: id, Lock: MetadataLock, Object: cmp.Or(wanted.name, strings.ToLower(wanted.scope))})
		}
	}
	return waits
}

// blockers returns the holders of conflicting locks, or else a stronger request that the lock is queued behind.
func (l metadataLock) blockers(locks []metadataLock) []int64 {
	var holding, queued []int64
	for _, other := range locks {
		switch {
		case len(holding) == maxBlockers:
			return holding
		case other.session == l.session || other.name != l.name || other.scope != l.scope:
		case other.pending:
			if queued == nil && other.mode != l.mode && outranks(other.mode, l.mode) {
				queued = []int64{other.session}
			}
		case (outranks(other.mode, l.mode) || outranks(l.mode, other.mode)) && !slices.Contains(holding, other.session):
			holding = append(holding, other.session)
		}
	}
	if holding == nil {
		return queued
	}
	return holding
}

// probableWaits covers the metadata locks whose holder the server does not name, as on MariaDB by default.
func probableWaits(sessions []Session, known []Wait) (waits []Wait) {
	for _, s := range sessions {
		if !s.waitsForMetadata || slices.ContainsFunc(known, func(w Wait) bool { return w.Waiter == s.ID }) {
			continue
		}
		ids := suspects(s, onSameTable(s, sessions))
		if ids == nil {
			ids = suspects(s, sessions)
		}
		if ids == nil {
			ids = []int64{0}
		}
		for _, id := range ids {
			waits = append(waits, Wait{Waiter: s.ID, Blocker: id, Lock: MetadataLock, Probable: id != 0})
		}
	}
	return waits
}

// tableName matches where a statement usually names a table, and captures the name without its database.
var tableName = regexp.MustCompile("(?i)\\b(?:FROM|JOIN|INTO|UPDATE|TABLES?)\\s+(?:[\\w$`]+\\.)?`?([\\w$]+)")

// onSameTable returns the sessions whose statement seems to use the waiter's first table.
func onSameTable(waiter Session, sessions []Session) (same []Session) {
	wanted := tableName.FindStringSubmatch(waiter.Statement)
	for _, s := range sessions {
		if wanted != nil && !s.waitsForMetadata &&
			slices.ContainsFunc(tableName.FindAllStringSubmatch(s.Statement, -1), func(used []string) bool { return used[1] == wanted[1] }) {
			same = append(same, s)
		}
	}
	return same
}

// suspects returns the oldest sessions whose statement or transaction began before the wait, give or take the rounding.
// An applier's time can include its lag, so the oldest session is a suspect even if it seems younger.
func suspects(waiter Session, sessions []Session) (ids []int64) {
	for _, s := range sessions {
		possible := s.Age()+1 >= waiter.Seconds
		if waiter.Kind == Applier {
			possible = s.Kind != Applier && (possible || ids == nil && s.Age() >= routineSeconds)
		}
		if possible && !s.waitsForMetadata && !s.routine() && len(ids) < maxBlockers {
			ids = append(ids, s.ID)
		}
	}
	return ids
}
