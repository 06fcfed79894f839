package manager

import (
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/configuration"
	"cnmsql.co/operator/instance/manager/dbserver"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/replication/leaseholder"
)

// feedback carries every call from a subsystem to one that is built after it. The manager is a control loop, so no
// order of construction avoids these.
//
// A subsystem gets the address of a field as an interface, whose methods find their target when they are called. connect
// sets the targets once, before any goroutine starts, so they need no lock.
type feedback struct {
	// The report is made from all subsystems, and they act on it.
	reports struct{ *report.Reporter }
	// The role loop drives the server and interrupts backups. They wake it, pause it, and ask it before a write.
	role struct{ subsystem.Role }
	// The lease holder reads the watcher's Cluster and fences the follower. The watcher feeds it the Lease, and the
	// follower keeps records there. A group has neither a holder nor a follower.
	lease struct{ *leaseholder.Holder }
	// The subsystems that use the server also prepare its start.
	server struct{ dbserver.Callbacks }
	// The configuration reads the watcher's Cluster, and the watcher announces a change to it.
	configuration *configuration.Subsystem
}

func (f *feedback) connect(m *manager) {
	f.reports.Reporter = m.reporter
	f.role.Role = m.replication
	if async := m.replication.Async; async != nil {
		f.lease.Holder = async.Holder
	}
	f.server.Callbacks = &serverCallbacks{
		configuration: m.configuration, replication: m.replication, backup: m.backup, accounts: m.accounts, control: m.control,
		monitoring: m.monitoring,
	}
	f.configuration = m.configuration
}

// leaseObserver is nil in a group, whose watcher never reads the Lease.
func (f *feedback) leaseObserver(c Config) kube.LeaseObserver {
	if c.usesGroup() {
		return nil
	}
	return &f.lease
}

func (f *feedback) clusterChanged() {
	f.reports.Wake()
	f.role.Wake()
	f.configuration.ClusterChanged()
}
