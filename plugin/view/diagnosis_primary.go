package view

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/activity"
)

// stalledSeconds is the age from which a waiting statement counts as stalled.
const stalledSeconds = 2

func switchoverWaits(c *api.Cluster) bool {
	return c.Status.CatchUp != nil && c.Status.CatchUp.Cause != ""
}

// LongWrites describes the metadata locks, large transactions and DDL on the primary that clients or a switchover wait for.
func (r Readings) LongWrites(c *api.Cluster) (problems []string) {
	sample, report := r.Samples[c.Status.CurrentPrimary], r.Reports[c.Status.CurrentPrimary]
	if sample == nil || report == nil || report.MySQL == nil {
		return nil
	}
	if lock := metadataLock(replicaReading{cluster: c, sample: sample, client: r.client(c, c.Status.CurrentPrimary)}); lock != "" {
		problems = append(problems, lock)
	}
	// Without enough replicas or disk space, every commit waits, whatever its size.
	canCommit := report.MySQL.SemiSync.CanAcknowledge() && report.NoRoom() == ""
	for _, s := range sample.Sessions {
		large, locked := s.Transaction != nil && s.Transaction.RowsModified >= activity.LargeRows, lockedBy(sample, s.ID)
		switch ddl := !s.Idle && isDDL(s.Statement); {
		case s.Kind != activity.Client:
		case large && canCommit && s.Committing && commitsWait(sample, s.ID, report.CommitsWait() || report.AcksMissing()):
			problems = append(problems, "all commits wait behind "+describeLarge(sample, s)+
				"; it is committing, so let it finish, and split such changes into smaller transactions")
		case large && locked > 0:
			problems = append(problems, fmt.Sprintf("sessions (%d) wait for the locks of %s", locked, describeLarge(sample, s)))
		case large && switchoverWaits(c):
			problems = append(problems, "the switchover may wait for "+describeLarge(sample, s))
		case ddl && switchoverWaits(c):
			problems = append(problems, "the switchover may wait for DDL in "+describe(s))
		}
	}
	return problems[:min(len(problems), maxLongWrites)]
}

// metadataLock describes the metadata lock that stalls clients; "" if there is none. Unlike a wait for a row, such a
// wait has no timeout that an application would see.
func metadataLock(e replicaReading) string {
	var waits []activity.Wait
	stalled, ddl, seen := 0, "", map[int64]bool{}
	for _, s := range e.sample.Sessions {
		waitsForOne := slices.ContainsFunc(e.sample.Waits, func(w activity.Wait) bool { return w.Waiter == s.ID && w.Lock == activity.MetadataLock })
		if !waitsForOne || s.Kind != activity.Client || s.Seconds < stalledSeconds {
			continue
		}
		stalled, waits = stalled+1, append(waits, e.roots(s.ID, seen)...)
		if ddl == "" && isDDL(s.Statement) {
			ddl = "; later statements queue behind the DDL in " + describe(s)
		}
	}
	if len(waits) == 0 {
		return ""
	}
	return e.describeWaits(fmt.Sprintf("sessions (%d) wait", stalled), waits).Message + ddl
}

// maxLongWrites limits the sessions that are named. The oldest come first.
const maxLongWrites = 3

// commitsWait reports whether a session other than the large one is stalled in its commit, or the manager has seen a stall.
func commitsWait(sample *activity.Sample, large int64, reported bool) bool {
	return reported || slices.ContainsFunc(sample.Sessions, func(s activity.Session) bool {
		return s.ID != large && s.Committing && s.Seconds >= stalledSeconds
	})
}

// lockedBy counts the sessions that are stalled by a session's locks.
func lockedBy(sample *activity.Sample, blocker int64) (count int) {
	waiters := map[int64]bool{}
	for _, w := range sample.Waits {
		if w.Blocker == blocker && !w.Probable {
			waiters[w.Waiter] = true
		}
	}
	for _, s := range sample.Sessions {
		if waiters[s.ID] && s.Seconds >= stalledSeconds {
			count++
		}
	}
	return count
}

func describeLarge(sample *activity.Sample, s activity.Session) string {
	return fmt.Sprintf("a transaction of %d rows%s in %s", s.Transaction.RowsModified, onTables(sample.Tables[s.ID]), describe(s))
}
