package protocol

import (
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
)

// PathExecutable takes PUT of the binary whose hash is status.operatorExecutableHash. The manager checks it, responds,
// and then replaces itself with it; Report.Executable shows the outcome. Only the operator may call it.
const PathExecutable = "/v1/executable"

// UploadTimeout bounds a request to PathExecutable, including the binary's test run.
const UploadTimeout = 2 * time.Minute

// Executable is the binary that a manager runs.
type Executable struct {
	// Hash is its SHA-256. It is computed only with spec.inPlaceInstanceManagerUpdates.
	Hash string `json:"hash,omitempty"`
	// Architecture is its GOARCH.
	Architecture string `json:"architecture"`
	// UpgradedAt is when it took over, on the clock of Report.ReadAt. It is zero for the Pod's original binary.
	UpgradedAt time.Time `json:"upgradedAt,omitzero"`
	// Wanted is the only hash that the manager accepts now.
	Wanted string `json:"wanted,omitempty"`
	// Waiting is why the last accepted binary has not been started.
	Waiting string `json:"waiting,omitempty"`
	// Failed is the last binary that failed in this Pod.
	Failed *api.FailedExecutable `json:"failed,omitempty"`
}

// ExecBlocker returns why the manager that reports r must not replace itself now, or "" if it may. The manager must
// also be between two steps of its role, and have no other child process or request in progress. c may be nil.
func ExecBlocker(c *api.Cluster, r *Report) string {
	if c == nil {
		return "the Cluster has not been read yet"
	}
	switch s := &c.Status; {
	case r.Stopping:
		return "it is shutting down"
	case s.PrimaryTransition != nil || s.TargetPrimary != "" && s.TargetPrimary != s.CurrentPrimary:
		return "the primary is changing"
	case updatesInstance(s.Rollout):
		return "a rollout is updating an instance"
	case r.Provision != nil || len(s.Provisioning) > 0:
		return "an instance is being provisioned"
	case slices.Contains(s.FencedInstances, r.Instance) || s.Leaves(r.Instance):
		return "it is fenced or being removed"
	case r.Server.State != ServerRunning || r.MySQL == nil || r.MySQL.Offline:
		return "mysqld does not accept clients"
	case r.NoRoom() != "":
		return "a volume takes no writes"
	}
	return roleExecBlocker(c, r)
}

// updatesInstance is false for a step that waits without a time limit, as for a window or for the user. r may be nil.
func updatesInstance(r *api.RolloutStatus) bool {
	if r == nil || r.Step == nil {
		return false
	}
	waiting := []api.RolloutState{api.RolloutWaiting, api.RolloutWaitingForUser, api.RolloutPaused}
	return r.Step.Recreate || !slices.Contains(waiting, r.State) && r.Reason != api.ReasonNoSwitchoverTarget
}

func roleExecBlocker(c *api.Cluster, r *Report) string {
	switch m := r.MySQL; {
	case c.UsesGroup():
		if !m.Group.Serves() || m.Group.Primary() != c.Status.CurrentPrimary {
			return "it is not an ONLINE member of a stable group"
		}
	case r.Instance != c.Status.CurrentPrimary:
		if q := m.Replication; !m.Closed() || q == nil || !q.Connected || !q.SQLRunning || HostInstance(q.SourceHost) != c.Status.CurrentPrimary {
			return "it does not replicate from the primary"
		}
	case c.Status.ReadOnly():
		// Its handover lock and its archive reader would end with the exec.
		return "it is the primary of a replica cluster; switch over with kubectl cnmsql promote, or restart it"
	case !m.Writable() || !r.Lease.Held || r.Lease.Vouched:
		return "it is not writable under a renewed lease"
	case m.SemiSync.Blocked || m.SemiSync.Stalled || !m.SemiSync.CanAcknowledge():
		return "its commits wait for acknowledgements"
	}
	return ""
}
