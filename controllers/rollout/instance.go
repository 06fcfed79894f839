package rollout

import (
	"cmp"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/controllers/topology/health"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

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

// lacks reports whether the server is known not to run a revision. Its Pod may have that revision all the same, if a
// halted rollout restored only the configuration.
func (i *Instance) lacks(revision string) bool {
	r := i.reload(revision)
	return i.Revision != revision && !i.reloaded(revision) || r != nil && r.Outcome == protocol.ReloadNeedsRestart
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
	problem, _ := health.Problem(&i.Instance)
	return problem != "" && !i.Running()
}

// failsToStart reports whether the manager runs, and its last attempt to start the server has failed.
func (i *Instance) failsToStart() bool {
	return i.failing() && i.Report != nil && i.Report.Provision == nil && i.Report.Server.FailedStarts > 0
}

// outsideGroup reports whether a server with Group Replication runs and is not a member of the group.
func (i *Instance) outsideGroup() bool { return i.Report.Group() != nil && !i.Report.Group().Joined() }

func (i *Instance) whyNotOnline() string {
	if m := i.Report.Membership; m != nil && m.JoinError != "" {
		return i.Name + " cannot join the group: " + m.JoinError
	}
	return i.Name + " is not an ONLINE member of the group yet"
}

// tooNew reports whether the target's server cannot open an instance's data, as after the revert of an upgrade.
func (p *pass) tooNew(i *Instance) bool {
	target, unknown := flavor.Detect(p.r.Version)
	data, unread := flavor.Detect(i.Report.DataVersion())
	return cmp.Or(unknown, unread) == nil && target.OnDataOf(data) != ""
}
