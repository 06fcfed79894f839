// Package donor decides which replica a new instance may clone, and whether it may keep the copy. It is pure.
//
// A copy of a replica must be one that the primary could have given. It has everything that the primary had logged when
// the donor was chosen, and so every commit that a discarded volume of the new instance has acknowledged. It has nothing
// that the primary has not executed. Whatever is unknown counts against the replica.
package donor

import (
	"errors"
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Critical reports whether commits would wait for an instance whose disk is busy: it is the primary, a member of a group,
// or an acker that the others cannot replace. joiner is known not to acknowledge, and may be empty.
func Critical(s *api.ClusterStatus, instance, joiner string) bool {
	if instance == s.CurrentPrimary || s.GroupReplication != nil {
		return true
	}
	others := slices.DeleteFunc(healthyReplicas(s), func(name string) bool { return name == instance || name == joiner })
	return s.NonAcker(instance).State == "" && len(others) < s.Acknowledgements()
}

// healthyReplicas returns the replicas that the status has nothing against.
func healthyReplicas(s *api.ClusterStatus) []string {
	faulty := slices.Concat(s.DivergedInstances, s.FencedInstances, s.DownInstances, s.FailedInstances, s.ReplicationBrokenInstances)
	for _, p := range s.Provisioning {
		faulty = append(faulty, p.Instance)
	}
	return slices.DeleteFunc(slices.Clone(s.InstanceNames), func(name string) bool {
		_, recorded := s.GTIDExecutedByInstance[name]
		retiring := s.Leaves(name) || s.Discarding(name) != nil || s.NonAcker(name).State != ""
		return name == s.CurrentPrimary || !recorded || retiring || slices.Contains(faulty, name)
	})
}

// Candidates returns the replicas that joiner may clone, as far as the status shows. There are none after a requested
// re-clone: that is the remedy for rows that differ, which no check of a donor finds.
func Candidates(s *api.ClusterStatus, joiner string) []string {
	repair := s.Repair(joiner)
	automatic := repair != nil && repair.State == api.RepairRecloning
	if s.FollowedRequests[joiner] > 0 && !automatic {
		return nil
	}
	names := slices.DeleteFunc(healthyReplicas(s), func(name string) bool { return name == joiner || Critical(s, name, joiner) })
	if len(names) == 0 {
		return nil
	}
	// A donor serves one clone at a time, so instances that join together begin with different ones.
	first := max(slices.Index(s.InstanceNames, joiner), 0) % len(names)
	return slices.Concat(names[first:], names[:first])
}

// Reading is the state of a donor and the primary. A report is nil if the instance is unreachable. After a failover,
// both may be the same instance.
type Reading struct {
	Status         *api.ClusterStatus
	Primary, Donor *protocol.Report
}

// Errors that time may resolve.
var (
	ErrNoPrimary = errors.New("the primary is unreachable or changing")
	ErrAhead     = errors.New("the copy has transactions that the primary has not committed")
)

// Eligible returns why the donor's data may differ from the primary's, or nil.
func (r Reading) Eligible() error {
	switch {
	case !r.Primary.Leads() || r.Primary.Role.Generation != r.Status.CurrentPrimaryGeneration || r.Status.PendingTransition() != nil:
		return ErrNoPrimary
	case r.Donor == nil || r.Donor.MySQL == nil || r.Donor.Provision != nil || r.Donor.Stopping:
		return errors.New("its server is unreachable or stopping")
	case r.Donor.Instance == r.Primary.Instance:
		return nil
	case !slices.Contains(healthyReplicas(r.Status), r.Donor.Instance):
		return errors.New("the Cluster's status does not show it as a healthy replica")
	case r.Donor.MySQL.History <= 0 || r.Donor.MySQL.History != r.Primary.MySQL.History:
		return errors.New("its GTIDs are not known to name the primary's transactions")
	case r.Primary.DifferenceOf(r.Donor.Instance) != protocol.SchemaDifference{}:
		return errors.New("its tables or accounts differ from the primary's")
	}
	return r.replicates()
}

// replicates returns an error unless the donor applies the primary's transactions, and has no others.
func (r Reading) replicates() error {
	t := protocol.TimelineOf(r.Status)
	primary, own := r.Primary.MySQL.Resolved(t), r.Donor.MySQL.Resolved(t)
	channel := own.Replication
	running := channel != nil && channel.Connected && channel.SQLRunning && channel.Fault() == nil
	errant := own.Errant(t, primary.Executed, primary.ServerUUID).Union(r.Donor.Role.Errant).Union(own.WithoutData.Minus(primary.Executed))
	switch {
	case !running || channel.SourceUUID != primary.ServerUUID || channel.DelaySeconds > 0:
		return errors.New("it is delayed or does not replicate from the primary")
	case !own.Closed():
		return errors.New("it is not read-only")
	case !errant.IsEmpty():
		return fmt.Errorf("it has transactions that the primary does not: %s", errant)
	}
	return nil
}

// Suitable is Eligible with the further conditions for starting a copy. The operator gives a new Pod the primary's CPU
// architecture, and an image that can clone the primary.
func (r Reading) Suitable() error {
	if err := r.Eligible(); err != nil {
		return err
	}
	switch own := r.Donor.Server; {
	case own.Version == "" || own.Version != r.Primary.Server.Version || architecture(r.Donor) != architecture(r.Primary):
		return errors.New("its server version or CPU architecture is not the primary's")
	case own.Outdated():
		return errors.New("its settings are being updated")
	case r.Donor.NoRoom() != "":
		return errors.New(r.Donor.NoRoom())
	}
	return nil
}

func architecture(r *protocol.Report) string {
	if r.Executable == nil {
		return ""
	}
	return r.Executable.Architecture
}

// Lacks returns what the primary of this reading had logged, and a server has not executed. now is the current status.
func (r Reading) Lacks(now *api.ClusterStatus, server *protocol.MySQL) gtid.Set {
	primary := r.Primary.MySQL.Resolved(protocol.TimelineOf(r.Status))
	return primary.Executed.Union(primary.Committing).Minus(server.Resolved(protocol.TimelineOf(now)).Executed)
}

// Accept returns why a copy must not be used, or nil. before is the suitable reading by which its donor was chosen.
func Accept(before, after Reading, copied *protocol.MySQL) error {
	if err := after.Eligible(); err != nil {
		return err
	}
	t := protocol.TimelineOf(after.Status)
	primary, has := after.Primary.MySQL.Resolved(t), copied.Resolved(t).Executed
	switch {
	case after.Donor.Boot != before.Donor.Boot || !after.Donor.Server.Since.Equal(before.Donor.Server.Since):
		return errors.New("its server has restarted since it was checked")
	case primary.History != before.Primary.MySQL.History:
		return errors.New("the primary's binary log was reset")
	case !before.Lacks(after.Status, copied).IsEmpty():
		return errors.New("the copy lacks transactions from before it began")
	case !has.Contains(primary.Purged):
		return errors.New("the primary has purged binary logs that the copy needs")
	case primary.Executed.Contains(has):
		return nil
	case primary.Executed.Union(primary.Committing).Contains(has):
		return ErrAhead
	}
	return fmt.Errorf("the copy has transactions that the primary does not: %s", has.Minus(primary.Executed))
}
