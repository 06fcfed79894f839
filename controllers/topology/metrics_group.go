package topology

import (
	"github.com/prometheus/client_golang/prometheus"

	api "cnmsql.co/operator/api/v1alpha1"
)

// The metrics of Group Replication. Clusters in other modes have none of them.
var (
	groupQuorum       = perCluster("cnmsql_cluster_gr_has_quorum", "1 while a majority of the group agrees on a view and a primary. Only with Group Replication.")
	groupBootstrapped = perCluster("cnmsql_cluster_gr_bootstrapped", "1 once the group has had a primary. Only with Group Replication.")
	groupViewSize     = perCluster("cnmsql_cluster_gr_view_size", "Members in the group's view; 0 without quorum. Only with Group Replication.")
	groupMembers      = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "cnmsql_cluster_gr_members", Help: "Members in the group's view, by state; 0 without quorum. Only with Group Replication.",
	}, []string{"namespace", "cluster", "state"})
)

var memberStates = []api.GroupMemberState{api.MemberOnline, api.MemberRecovering, api.MemberUnreachable, api.MemberError, api.MemberOffline}

func measureGroup(c *api.Cluster, g *api.GroupReplicationStatus) {
	if g == nil {
		return
	}
	var quorum, bootstrapped, size float64
	if g.Bootstrapped {
		bootstrapped = 1
	}
	members := map[api.GroupMemberState]float64{}
	// Without quorum the status keeps the last view, which says nothing about the present.
	if g.HasQuorum {
		quorum, size = 1, float64(len(g.Members))
		for _, m := range g.Members {
			members[m.State]++
		}
	}
	groupQuorum.WithLabelValues(c.Namespace, c.Name).Set(quorum)
	groupBootstrapped.WithLabelValues(c.Namespace, c.Name).Set(bootstrapped)
	groupViewSize.WithLabelValues(c.Namespace, c.Name).Set(size)
	for _, state := range memberStates {
		groupMembers.WithLabelValues(c.Namespace, c.Name, string(state)).Set(members[state])
	}
}
