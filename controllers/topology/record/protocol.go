package record

import (
	"cnmsql.co/operator/controllers/topology/plan"
	"cnmsql.co/operator/internal/protocol"
)

// ManagerProtocol records the lowest protocol version of the instance managers. A Pod that does not report may run any
// version since the recorded one, unless the Cluster is new. An instance without a Pod gets this operator's manager.
func ManagerProtocol(p *plan.Plan) {
	lowest := protocol.Version
	for n := range p.Snapshot.Instances {
		switch i := &p.Snapshot.Instances[n]; {
		case i.Report != nil:
			lowest = min(lowest, i.Report.Protocol)
		case i.Pod != nil && p.Cluster.Established():
			lowest = min(lowest, p.Status.ManagerProtocol)
		}
	}
	p.Status.ManagerProtocol = lowest
}
