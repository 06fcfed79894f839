package source

import (
	"context"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const galeraRemedy = "make every node read-only, then shut down the others one at a time, until this one is a primary component of size 1"

// groupObstacle returns why other members of a Galera cluster or a replication group can write to the source, or nil. That
// is assumed if the account may not read the members.
func (s *session) groupObstacle(ctx context.Context, v variables) (*protocol.SourceProblem, error) {
	if v.on("wsrep_on") {
		rows, err := sqlconn.Rows(ctx, s.conn,
			"SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_cluster_size', 'wsrep_cluster_status', 'wsrep_local_recv_queue')")
		status := variables{}
		for _, row := range rows {
			status[row[0]] = row[1]
		}
		return galeraObstacle(status), err
	}
	if v["group_replication_group_name"] == "" {
		return nil, nil
	}
	roles, err := s.column(ctx, "SELECT MEMBER_ROLE FROM performance_schema.replication_group_members"+
		" WHERE MEMBER_ID = @@global.server_uuid AND MEMBER_STATE <> 'OFFLINE'")
	switch {
	case denied(err), sqlconn.Errno(err) == errno.UnknownColumn:
		return new(problem(api.ReasonSourceNotDemoted, "the source's role in its replication group is unknown; grant SELECT on performance_schema to "+
			"this Cluster's account, or on MySQL 5.7 make every member read-only and then force the promotion")), nil
	case len(roles) > 0 && (roles[0] != "PRIMARY" || !v.on("group_replication_single_primary_mode")):
		return new(problem(api.ReasonSourceNotDemoted, "read_only does not stop the writes of the other members of the source's replication group; "+
			"make the source the group's single primary, and then read-only")), nil
	}
	return nil, err
}

// galeraObstacle returns nil if a node's status shows that it is the last one, and has applied the others' writes. A
// partitioned node is alone too, but is not the primary component.
func galeraObstacle(status variables) *protocol.SourceProblem {
	if status["wsrep_cluster_size"] == "1" && status["wsrep_cluster_status"] == "Primary" && status["wsrep_local_recv_queue"] == "0" {
		return nil
	}
	return new(problem(api.ReasonSourceNotDemoted, "the source is a Galera node (%s component of size %s), and read_only does not stop "+
		"the other nodes' writes; %s", status["wsrep_cluster_status"], status["wsrep_cluster_size"], galeraRemedy))
}

// galeraProblems returns what following a Galera node requires.
func galeraProblems(v variables) problems {
	switch {
	case !v.on("wsrep_on"):
		return nil
	case !v.on("log_replica_updates") && !v.on("log_slave_updates"):
		return one(api.ReasonSourceSettings, "The source is a Galera node that does not log the other nodes' writes, so the Cluster would miss them. "+
			"Set log_slave_updates=ON in its option file and restart it.")
	}
	return warn(api.ReasonSourceSettings, "The source is a Galera node. connectionParameters.host must always reach this one. To cut over, %s.", galeraRemedy)
}
