package decide

import (
	"fmt"
	"strings"

	"cnmsql.co/operator/controllers/topology/election"
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/text/shortlist"
)

// unloggedChanges describes what has bypassed the binary log, with the remedy, or returns "".
func unloggedChanges(p *plan.Plan) string {
	if i := p.Primary(); i != nil && i.Report != nil && i.Report.Schemas != nil && len(i.Report.Schemas.Differences) > 0 {
		return describeDifferences(p, i.Report.Schemas.Differences)
	}
	for n := range p.Snapshot.Instances {
		if i := &p.Snapshot.Instances[n]; i.Report != nil && i.Report.Schemas != nil && i.Report.Schemas.Unlogged {
			return fmt.Sprintf("a client has set sql_log_bin on %s within the last hour, so replicas and backups may lack its writes; "+
				"compare the instances with kubectl cnmsql verify %s, and take a new backup", i.Name, p.Cluster.Name)
		}
	}
	return ""
}

// describeDifferences details one replica, and names the others. One that has more than the primary comes first, because
// a re-clone would destroy the only copy.
func describeDifferences(p *plan.Plan, all []protocol.SchemaDifference) string {
	d := all[0]
	names := make([]string, len(all))
	for n, other := range all {
		if names[n] = other.Instance; d.Extra == "" && other.Extra != "" {
			d = other
		}
	}
	var facts []string
	for _, f := range [][2]string{{"lacks ", d.Missing}, {"also has ", d.Extra}, {"has other columns, indexes or triggers in ", d.Changed}} {
		if f[1] != "" {
			facts = append(facts, f[0]+f[1])
		}
	}
	remedy := "re-clone each such replica with kubectl cnmsql reinit, and take a new backup"
	switch {
	case d.Extra != "":
		remedy = "make the instance with the right data the primary, " + remedy
	case election.LacksTables(p.View, d.Instance) != "":
		remedy += "; switchovers and failovers to it wait until then, unless you " + election.AcceptMissingTables(p.View, d.LossID)
	}
	return fmt.Sprintf("the primary differs from %s after changes that bypassed the binary log, which backups may lack too: %s %s; %s",
		shortlist.Of(names), d.Instance, strings.Join(facts, ", and "), remedy)
}
