package proxies

import (
	"net/netip"
	"strconv"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// observation is all that the stream's state depends on.
type observation struct {
	cluster   *api.Cluster
	report    protocol.Report
	group     bool
	hold      rolestream.Hold
	last      rolestream.State
	addresses map[string]netip.Addr
}

func (o observation) state() rolestream.State {
	s := rolestream.State{ReplicaCluster: o.cluster.Status.ReadOnly()}
	s.Primary, s.Epoch = o.primary()
	switch {
	case s.Primary != o.report.Instance || s.ReplicaCluster || o.hold == rolestream.Withdraw || !o.takesWrites():
		s.Phase = rolestream.Standby
	case o.hold == rolestream.Drain:
		s.Phase = rolestream.Draining
	default:
		s.Phase = rolestream.Serving
	}
	for _, name := range kube.OtherInstances(o.cluster, "") {
		instance := rolestream.Instance{Name: name}
		if o.cluster.HeadlessInstanceServices() { // a Service's own address does not change
			instance.Address = o.addresses[name]
		}
		s.Instances = append(s.Instances, instance)
	}
	return s
}

// primary is from the status, or in a group from the server, which knows of an election first.
func (o observation) primary() (string, rolestream.Epoch) {
	epoch := rolestream.Epoch{Created: o.cluster.CreationTimestamp.Unix(), Generation: o.cluster.Status.CurrentPrimaryGeneration}
	switch g := o.report.Group(); {
	case !o.group:
		return o.cluster.Status.CurrentPrimary, epoch
	case o.busyPrimary():
		return o.last.Primary, o.last.Epoch
	case g.Serves():
		incarnation, number, _ := strings.Cut(string(g.View), ":")
		epoch.Incarnation = incarnation
		epoch.View, _ = strconv.ParseUint(number, 10, 64) // 0 precedes every view
		return g.Primary(), epoch
	}
	return "", epoch
}

func (o observation) takesWrites() bool {
	r := o.report
	return (o.group || r.Lease.Held) && (o.busyPrimary() || r.MySQL.Writable() && !r.MySQL.Offline && !o.awaitsFirstReplica())
}

// awaitsFirstReplica reports whether a new Cluster cannot commit yet. A waiting commit would keep that replica from being
// cloned, so -rw does not route to the primary either.
func (o observation) awaitsFirstReplica() bool {
	st := &o.cluster.Status
	return st.EstablishedAt == nil && !st.AcksBegan() && !o.report.MySQL.SemiSync.CanAcknowledge()
}

// busyPrimary reports whether a server that took sessions still runs, but could not be read. It keeps them, as it would
// through a Service.
func (o observation) busyPrimary() bool {
	served := o.last.Phase == rolestream.Serving || o.last.Phase == rolestream.Draining
	return served && o.report.MySQL == nil && o.report.Server.State == protocol.ServerRunning
}
