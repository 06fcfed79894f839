package diagnosis

import (
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/sql/activity"
)

// stalledSeconds is the age from which a waiting statement counts as stalled.
const stalledSeconds = 2

// PrimaryMayWait reports whether the primary's sessions could explain stalled writes or a waiting switchover.
func (r Readings) PrimaryMayWait(c *api.Cluster) bool {
	report := r.Reports[c.Status.CurrentPrimary]
	if report == nil || !report.MySQL.Writable() {
		return false
	}
	return switchoverWaits(c) || report.MySQL.SemiSync.Waiting > 0 || report.Heartbeat != nil && report.Heartbeat.WaitingMillis >= 1000
}

func switchoverWaits(c *api.Cluster) bool {
	return c.Status.CatchUp != nil && c.Status.CatchUp.Cause != ""
}

// LongWrites describes the large transactions and the DDL on the primary that other writes or a switchover wait for.
func (r Readings) LongWrites(c *api.Cluster) (problems []string) {
	sample, report := r.Samples[c.Status.CurrentPrimary], r.Reports[c.Status.CurrentPrimary]
	if sample == nil || report == nil || report.MySQL == nil {
		return nil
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
