package member

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// Facts is what an instance observes of itself at one moment.
type Facts struct {
	// Instance is this instance's name.
	Instance string
	// Now is the time on a monotonic clock.
	Now time.Duration
	// Server is the state of mysqld, as in the report. Process differs from one mysqld process to the next.
	Server  protocol.ServerState
	Process int
	// Held reports whether mysqld is kept stopped, or is being stopped for that.
	Held bool
	// MySQL is the server's state, with Group. It is nil if that could not be read, and Silent then reports whether the
	// read timed out.
	MySQL  *protocol.MySQL
	Silent bool
	// Stopping reports whether the Pod is being stopped. It never becomes false again.
	Stopping bool
	// NoRoom reports whether a volume accepts no writes.
	NoRoom bool
	// Proxies is the progress of the proxy sidecars in leaving this server.
	Proxies rolestream.Progress `json:",omitzero"`
	// StaleLogin reports whether the recovery channel should be given another password.
	StaleLogin bool
	// ApplierLocked reports whether the applier waits for a lock. It need only be read when Memory.WatchesApplier.
	ApplierLocked bool
	// RefusedWriters reports whether clients are connected whose writes were refused. It need only be read when
	// MayBeMisrouted, and only every few seconds.
	RefusedWriters bool
	// Recorded is the attempt that the last Record step wrote to the volume, in this or an earlier manager process.
	// RecordDamaged reports whether there is a record that cannot be read.
	Recorded      string
	RecordDamaged bool
	// History is what the last RecordHistory step wrote to the volume, or what the volume took over from its clone's
	// donor. It is nil if it was not read, or if the volume has none, which NoHistory reports.
	History   *protocol.GroupHistory
	NoHistory bool
}

func (f Facts) group() *protocol.Group {
	if f.MySQL == nil {
		return nil
	}
	return f.MySQL.Group
}

// primary reports whether the server is the group's ONLINE primary with a majority.
func (f Facts) primary() bool { return f.group().Serves() && f.group().Primary() == f.Instance }

// MayBeMisrouted reports whether clients of the primary may be connected to this secondary. A stale route can last as
// long as an API server outage, and a restarted manager does not know whether its server was the primary.
func (f Facts) MayBeMisrouted() bool {
	return f.group().Serves() && !f.primary() && f.group().Primary() != "" && !f.MySQL.Offline
}

// hasSuccessor reports whether another member is ONLINE.
func (f Facts) hasSuccessor() bool {
	g := f.group()
	return g != nil && slices.ContainsFunc(g.Members, func(m protocol.GroupMember) bool {
		return m.Instance != f.Instance && m.State == api.MemberOnline
	})
}

// allOnline reports whether the server and all other members of its view are ONLINE.
func (f Facts) allOnline() bool {
	g := f.group()
	return g.Serves() && !slices.ContainsFunc(g.Members, func(m protocol.GroupMember) bool { return m.State != api.MemberOnline })
}

// Intent is what the Cluster, as last seen, means for one instance.
type Intent struct {
	// Known is false until the Cluster has been read once.
	Known     bool
	GroupName string
	// View is status.groupReplication.viewId.
	View           protocol.ViewID
	CurrentPrimary string
	// Peers are the other instances, sorted.
	Peers []string
	// Bootstrap and Switchover are the pending transition, if it is of that kind.
	Bootstrap, Switchover *api.PrimaryTransition
	// Admitted reports whether the instance may join. Excluded, Diverged and Leaving also make a member leave.
	Admitted, Excluded, Diverged, Leaving bool
	// History is status.groupReplication.recoveries, and ExcludedFrom the GTID set of the instance's exclusion.
	History      protocol.GroupHistory
	ExcludedFrom string
	// Fenced reports whether mysqld must be stopped. FenceAsked reports whether the annotation names the instance, which
	// keeps a stopped mysqld from starting.
	Fenced, FenceAsked bool
	// NoSwitchover reports whether a primary that stops should not expect a switchover.
	NoSwitchover bool
	// ProtocolTarget is the server version that the communication protocol should be raised to.
	ProtocolTarget string
	// Cooldown is failoverPolicy.minTimeBetweenFailovers; 0 if it is not set.
	Cooldown time.Duration
	// MinMembers is the smallest view in which the primary admits clients. A raise waits for the new members.
	MinMembers int
}

// IntentOf extracts the Intent from a Cluster with its defaults. c is nil before the first read.
func IntentOf(c *api.Cluster, instance string) Intent {
	if c == nil {
		return Intent{}
	}
	s := &c.Status
	smart := c.Spec.SmartShutdownTimeout
	i := Intent{
		Known:          true,
		MinMembers:     minMembers(c),
		GroupName:      c.GroupSettings().GroupName,
		CurrentPrimary: s.CurrentPrimary,
		Admitted:       s.GroupReplication.Admits(instance),
		Excluded:       s.GroupReplication.Exclusion(instance) != nil,
		Diverged:       slices.Contains(s.DivergedInstances, instance),
		Leaving:        s.Leaves(instance),
		Fenced:         slices.Contains(s.FencedInstances, instance),
		FenceAsked:     slices.Contains(api.ParseFencing(c.Annotations[api.AnnotationFencing]), instance),
		NoSwitchover:   c.DeletionTimestamp != nil || c.Hibernated() || c.RestartsInPlace(instance) || smart != nil && *smart == 0,
	}
	if p := c.Spec.FailoverPolicy; p != nil && p.MinTimeBetweenFailovers != nil {
		i.Cooldown = max(p.MinTimeBetweenFailovers.Duration, 0)
	}
	peers := append([]string{s.CurrentPrimary}, s.InstanceNames...)
	if g := s.GroupReplication; g != nil {
		i.View, i.ProtocolTarget = protocol.ViewID(g.ViewID), g.CommunicationProtocolTarget
		peers, i.History.Recoveries = append(peers, g.Admitted...), g.Recoveries
		if e := g.Exclusion(instance); e != nil {
			i.ExcludedFrom = e.GTIDSet
		}
	}
	slices.Sort(peers)
	i.Peers = slices.DeleteFunc(slices.Compact(peers), func(n string) bool { return n == "" || n == instance })
	switch t := s.PendingTransition(); {
	case t == nil:
	case t.Kind == api.TransitionBootstrap:
		i.Bootstrap = t
	case t.Kind == api.TransitionSwitchover:
		i.Switchover = t
	}
	return i
}

// targets reports whether an instance is to run an attempt to bootstrap.
func (i Intent) targets(instance, attempt string) bool {
	t := i.Bootstrap
	return t != nil && t.Attempt == attempt && t.To == instance && !i.Fenced
}

// minMembers is a majority of the instances that can rejoin with their data. A graceful leave shrinks the view, so the
// group itself would keep committing on a single member. One of two instances must be able to restart.
func minMembers(c *api.Cluster) int {
	g, size := c.Status.GroupReplication, 0
	for _, name := range c.Status.InstanceNames {
		if g.Admits(name) && g.Exclusion(name) == nil && !slices.Contains(c.Status.DivergedInstances, name) {
			size++
		}
	}
	if size = min(size, int(c.Spec.Instances)); size < 3 {
		return 0
	}
	return size/2 + 1
}
