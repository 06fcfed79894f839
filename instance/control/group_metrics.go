package control

import (
	"github.com/prometheus/client_golang/prometheus"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
)

var (
	memberState    = description("gr_member_state", "1 for the state of this group member: ONLINE, RECOVERING, ERROR or OFFLINE. Absent without Group Replication.", "state")
	memberMajority = description("gr_has_majority", "1 when this member reaches a majority of its group. Absent without Group Replication.")
	memberBacklog  = description("gr_backlog_transactions", "Transactions that this member has yet to certify or apply. Absent without Group Replication.")
)

// collectGroup sends the metrics of a group member. It sends none in other modes and while the server does not respond.
func collectGroup(r *protocol.Report, gauge func(*prometheus.Desc, float64, ...string)) {
	g := r.Group()
	if g == nil {
		return
	}
	for _, state := range []api.GroupMemberState{api.MemberOnline, api.MemberRecovering, api.MemberError, api.MemberOffline} {
		gauge(memberState, number(g.State == state), string(state))
	}
	gauge(memberMajority, number(g.HasMajority()))
	// The server's queue counters can be 0 while its applier waits for a lock.
	gauge(memberBacklog, max(float64(g.Backlog), float64(r.MySQL.Unapplied().Count())))
}
