package backup

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

func TestAMariaDBDonorIsJudgedByTheTimeline(t *testing.T) {
	for _, tc := range []struct{ name, third, missing, want string }{
		{"the least lag", "0-1-80", "", "c1-3"},
		{"a dead branch with lower numbers than the primary's", "0-2-60", "", "c1-2"},
		{"a replica that lacks the archive's gap", "0-1-80", "0-1-81..85", "c1-2"},
	} {
		c, all := healthyCluster(), healthyReports()
		c.Status.CurrentPrimaryGeneration, c.Status.CurrentPrimaryServerUUID, c.Status.PromotionGTIDExecuted = 2, "1", "0-2-50"
		c.Status.MariaDBTimeline = []api.TimelineEntry{{Generation: 1, Instance: "c1-2", ServerID: 2}}
		c.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{MissingGTIDs: tc.missing}
		for name, position := range map[string]string{"c1-1": "0-1-100", "c1-2": "0-1-90", "c1-3": tc.third} {
			m := all[name].MySQL
			if m.ServerUUID, m.Executed = name[len("c1-"):], set(position); m.Replication != nil {
				m.Replication.SourceUUID = "1"
			}
		}
		if got := chooseDonor(c, api.BackupTargetPreferStandby, all); got != tc.want {
			t.Errorf("%s: got %s, want %s", tc.name, got, tc.want)
		}
	}
}
