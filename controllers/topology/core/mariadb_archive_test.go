package core

import (
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
)

// c1-1 lost 11 to 200 in generation 1, and has reused 51 to 105 since it was promoted again.
func TestDeadMariaDBBranchDoesNotIncludeReusedGTIDs(t *testing.T) {
	w := mariadb().detached(2, "0-1-105").detached(3, "0-1-30").silence(1)
	w.Cluster.Status.MariaDBTimeline = []api.TimelineEntry{
		{Generation: 1, Instance: "c1-1", ServerID: 1}, {Generation: 2, Instance: "c1-2", ServerID: 2, Handoff: "0-1-10"},
	}
	w.Cluster.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{Enabled: true, LastArchivedGTID: "0-1-100", DisownedGTIDs: "0-1-11..200"}
	diverges(t, w.resolved(t), "c1-3")
}

func TestMariaDBElectionPrefersAReplicaWhosePurgedLogIsArchived(t *testing.T) {
	for want, purged := range map[string][2]string{"c1-2": {"0-1-80", "0-1-81"}, "c1-3": {"0-1-81", "0-2-40"}} {
		w := mariadb()
		w.i(2).Report.MySQL.Purged, w.i(3).Report.MySQL.Purged = position(purged[0]), position(purged[1])
		w.Cluster.Spec.MySQL.SemiSync, w.Cluster.Status.SemiSync = nil, nil
		w.Cluster.Status.ContinuousArchiving = &api.ContinuousArchivingStatus{Enabled: true, LastArchivedGTID: "0-1-80"}
		promotes(t, w.crash(1).free().resolved(t), want)
	}
}
