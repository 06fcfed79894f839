package backup

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// maxDonorLag keeps a backup from being much older than its name says.
const maxDonorLag = time.Minute

// maxDonorBacklog does the same for a group member, whose lag is known only in transactions. It is the backlog at which
// a group throttles its writers by default.
const maxDonorBacklog = 25000

// reports has the last report of each reachable instance.
type reports map[string]*protocol.Report

// resolved returns the reports with GTID sets that can be compared.
func (all reports) resolved(t gtid.Timeline) reports {
	out := make(reports, len(all))
	for name, r := range all {
		if r != nil {
			out[name] = new(*r)
			out[name].MySQL = r.MySQL.Resolved(t)
		}
	}
	return out
}

// chooseDonor returns the eligible replica with the least lag, else the primary. The primary must be serving.
func chooseDonor(c *api.Cluster, target api.BackupTarget, all reports) string {
	primary := c.Status.CurrentPrimary
	if target == api.BackupTargetPrimary || hadUnloggedClient(all[primary]) {
		return primary
	}
	timeline := protocol.TimelineOf(&c.Status)
	all = all.resolved(timeline)
	candidates := slices.DeleteFunc(slices.Clone(c.Status.InstanceNames), func(name string) bool {
		return name == primary || excluded(&c.Status, name) || !follows(timeline, all[name], all[primary]) || !bridgesGap(c, timeline, all[name]) ||
			runsLaterVersion(all[name], all[primary]) || lacksObjects(name, all[primary]) || hadUnloggedClient(all[name])
	})
	if len(candidates) == 0 {
		return primary
	}
	behind := func(name string) uint64 { return all[primary].MySQL.Executed.Minus(all[name].MySQL.Executed).Count() }
	return slices.MinFunc(candidates, func(a, b string) int {
		return cmp.Or(cmp.Compare(lag(all[a]), lag(all[b])), cmp.Compare(behind(a), behind(b)), cmp.Compare(a, b))
	})
}

// serving reports whether an instance's server runs on complete data and is not about to stop.
func serving(r *protocol.Report) bool {
	return r != nil && r.MySQL != nil && r.Server.State == protocol.ServerRunning && r.Provision == nil && !r.Stopping
}

func excluded(s *api.ClusterStatus, name string) bool {
	return s.Leaves(name) || slices.Contains(s.DivergedInstances, name) || slices.Contains(s.FencedInstances, name) ||
		slices.ContainsFunc(s.Reinit, func(r api.ReinitStatus) bool { return r.Instance == name })
}

// follows reports whether a replica replicates from the primary now, and holds nothing else. A group admits no member
// that does.
func follows(t gtid.Timeline, replica, primary *protocol.Report) bool {
	if !serving(replica) || replica.Role.Name != api.RoleReplica {
		return false
	}
	if g := primary.Group(); g != nil {
		own := replica.Group()
		return own.Serves() && own.View == g.View && own.Backlog <= maxDonorBacklog
	}
	channel, source := replica.MySQL.Replication, primary.MySQL
	return channel != nil && channel.Connected && channel.SQLRunning && channel.Fault() == nil && channel.DelaySeconds == 0 &&
		channel.SourceUUID == source.ServerUUID && lag(replica) <= maxDonorLag && replica.MySQL.SameHistory(source) &&
		replica.Role.Errant.IsEmpty() && source.Executed.Contains(replica.MySQL.WithoutData) &&
		replica.MySQL.Errant(t, source.Executed, source.ServerUUID).IsEmpty()
}

// lacksObjects reports whether the primary has found tables, columns or accounts that a backup of the replica would lack.
func lacksObjects(replica string, primary *protocol.Report) bool {
	d := primary.DifferenceOf(replica)
	return d.Missing != "" || d.Changed != ""
}

// hadUnloggedClient reports whether an instance warns of a client that set sql_log_bin, so that its rows may differ from the others'.
func hadUnloggedClient(r *protocol.Report) bool {
	return r != nil && r.Schemas != nil && (r.Schemas.Unlogged || r.Schemas.EverUnlogged)
}

// unloggedNote returns the end of a message that names the replicas that no backup copies because of an unlogged client,
// and the remedy. It is empty if there are none, or if the backup was to copy the primary anyway.
func (s snapshot) unloggedNote() string {
	c := s.cluster
	marked := slices.DeleteFunc(slices.Clone(c.Status.InstanceNames), func(name string) bool {
		r := s.reports[name]
		return name == c.Status.CurrentPrimary || r == nil || r.Schemas == nil || !r.Schemas.EverUnlogged
	})
	if len(marked) == 0 || s.target() == api.BackupTargetPrimary {
		return ""
	}
	return fmt.Sprintf(". Backups skip %s until re-cloned, because a client has set sql_log_bin there and the rows may differ. "+
		"If the primary has the right data, run: kubectl cnmsql reinit %s %s", strings.Join(marked, ", "), c.Name, marked[0])
}

// runsLaterVersion reports whether the primary's server could not open a backup of the replica.
func runsLaterVersion(replica, primary *protocol.Report) bool {
	_, theirs, errReplica := flavor.Parse(replica.Server.Version)
	_, ours, errPrimary := flavor.Parse(primary.Server.Version)
	return errReplica == nil && errPrimary == nil && theirs.Compare(ours) > 0
}

// bridgesGap reports whether a backup of the replica would hold the transactions that the archive lacks.
func bridgesGap(c *api.Cluster, t gtid.Timeline, replica *protocol.Report) bool {
	if c.Status.ContinuousArchiving == nil {
		return true
	}
	missing, err := t.Parse(c.Status.ContinuousArchiving.MissingGTIDs)
	return err == nil && replica.MySQL.Executed.Contains(missing)
}

// lag comes from the heartbeat, else from the server. An unknown lag is acceptable, but ranks last.
func lag(r *protocol.Report) time.Duration {
	if d, known := r.Lag(); known {
		return d
	}
	if c := r.MySQL.Replication; c != nil && c.SecondsBehind != nil {
		return time.Duration(*c.SecondsBehind) * time.Second
	}
	return maxDonorLag
}
