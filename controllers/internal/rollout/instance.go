package rollout

import (
	"cmp"
	"fmt"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/explain"
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/protocol"
)

// maxSecondsBehind is the lag at which an updated replica counts as caught up. A switchover waits for less.
const maxSecondsBehind = 10

// hasOldPod reports whether the instance still has the Pod that it had when a step began.
func (i *Instance) hasOldPod(s *api.RolloutStep) bool { return i.Pod != nil && i.Pod.UID == s.PodUID }

// reload is the manager's outcome for a revision; nil until it has seen that revision.
func (i *Instance) reload(revision string) *protocol.Reload {
	if i.Report == nil || i.Report.Server.Reload == nil || i.Report.Server.Reload.Revision != revision {
		return nil
	}
	return i.Report.Server.Reload
}

// reloaded reports whether the running server has taken on a revision that needs no new Pod.
func (i *Instance) reloaded(revision string) bool {
	r := i.reload(revision)
	return r != nil && r.Outcome == protocol.ReloadApplied && api.SamePod(i.Revision, revision) && i.Running() && !i.Report.Server.Outdated()
}

// restarts counts the unintended exits of the container and of the server in it.
func (i *Instance) restarts() int32 {
	if i.Report == nil {
		return i.Restarts
	}
	return i.Restarts + int32(min(i.Report.Server.Restarts, 1<<20)) // #nosec G115 -- bounded
}

// failing reports whether the server is not running, for a known cause.
func (i *Instance) failing() bool {
	problem, _ := explain.Problem(&i.Instance)
	return problem != "" && !i.Running()
}

func (p *pass) unfenced(i *Instance) bool {
	return !slices.Contains(p.Cluster.Status.FencedInstances, i.Name)
}

// outOfService reports whether an instance has a fault that no update fixes.
func (p *pass) outOfService(i *Instance) bool {
	s := &p.Cluster.Status
	return !p.unfenced(i) || slices.Contains(s.DivergedInstances, i.Name) ||
		slices.Contains(s.ReplicationBrokenInstances, i.Name) || s.LeavingInstance == i.Name
}

// outsideGroup reports whether a server with Group Replication runs and is not a member of the group.
func (i *Instance) outsideGroup() bool { return i.Report.Group() != nil && !i.Report.Group().Joined() }

func (i *Instance) whyNotOnline() string {
	if m := i.Report.Membership; m != nil && m.JoinError != "" {
		return i.Name + " cannot join the group: " + m.JoinError
	}
	return i.Name + " is not an ONLINE member of the group yet"
}

// whyNotServing is empty for a writable primary, and for a replica that replicates from it or is ONLINE in its group.
// Their Pods need not be Ready: the change may be the repair of a sidecar.
func (p *pass) whyNotServing(i *Instance) string {
	status := &p.Cluster.Status
	problem, _ := explain.Problem(&i.Instance)
	switch {
	case i.failing():
		return problem
	case i.Pod == nil || i.Stopping():
		return "the Pod of " + i.Name + " is being recreated"
	case !i.Running():
		return "the server of " + i.Name + " is not running yet"
	case i.Report.Group() != nil && !i.Report.Group().Serves():
		return i.whyNotOnline()
	case p.isPrimary(i) && !i.Leads(status) && status.ReadOnly():
		return i.Name + " is not serving as the primary yet"
	case p.isPrimary(i) && !i.Leads(status):
		return i.Name + " is not writable yet"
	case p.isPrimary(i) || i.Report.Group() != nil || i.appliesDelayedBacklog():
		return ""
	}
	if r := i.Report.MySQL.Replication; i.Source() != status.CurrentPrimary || !r.IORunning || !r.SQLRunning || !r.Connected {
		return i.Name + " is not replicating from the primary yet"
	}
	return ""
}

// whyNotHealthy is empty for an instance that serves, is Ready, runs its wanted my.cnf and has caught up.
func (p *pass) whyNotHealthy(i *Instance) string {
	if why := p.whyNotServing(i); why != "" {
		return why
	}
	if i.Report.Server.Outdated() {
		return fmt.Sprintf("%s runs with an earlier my.cnf; if that lasts, run kubectl cnmsql restart %s %s", i.Name, p.Cluster.Name, i.Name)
	}
	if r := i.Report.MySQL.Replication; r != nil && !p.isPrimary(i) && !mayLag(p, i) {
		if behind := r.SecondsBehind; behind == nil || *behind > maxSecondsBehind {
			return i.Name + " is catching up"
		}
	}
	if !i.Ready() && (!mayLag(p, i) || !unreadyByLag(p, i)) {
		return i.Name + " is not Ready yet"
	}
	return ""
}

// tooNew reports whether the target's server cannot open an instance's data, as after the revert of an upgrade.
func (p *pass) tooNew(i *Instance) bool {
	target, unknown := flavor.Detect(p.r.Version)
	data, unread := flavor.Detect(i.Report.DataVersion())
	return cmp.Or(unknown, unread) == nil && target.OnDataOf(data) != ""
}
