package snapshot

import (
	"errors"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/protocol"
)

// method is how an instance is prepared.
type method string

const (
	stopApplier  method = "stop the applier"
	blockCommits method = "block commits"
	// keepRunning lets transactions commit. The snapshot is then like the volume after a power failure.
	keepRunning method = "keep running"
)

// How long a pause may last by default while client writes wait for it, and otherwise.
const (
	writersLimit = 10 * time.Second
	replicaLimit = 2 * time.Minute
)

// configuredLimit replaces both defaults, unless it is 0.
func configuredLimit(c *api.Cluster) time.Duration {
	if b := c.Spec.Backup; b != nil && b.VolumeSnapshot != nil {
		return time.Duration(b.VolumeSnapshot.CutTimeoutSeconds) * time.Second
	}
	return 0
}

var errWouldBlockWriters = errors.New("a snapshot of the primary would block client writes, because its binary logs are on another volume " +
	"or its commits are not flushed; take it from a replica")

// choose returns how to prepare an instance, and for how long at most. sharedVolume means that the binary logs are on
// the data volume.
func choose(c *api.Cluster, r *protocol.Report, f *flavor.Snapshot, sharedVolume bool) (method, time.Duration, error) {
	switch replica := r.Role.Name == api.RoleReplica && r.MySQL.Replication != nil; {
	case replica && f.StopsApplier:
		return stopApplier, replicaLimit, nil
	case replica:
		return blockCommits, replicaLimit, nil
	case sharedVolume && r.RecoversFromDataVolume():
		return keepRunning, replicaLimit, nil
	case !r.MySQL.Writable():
		return blockCommits, replicaLimit, nil
	case c.Spec.Instances > 1:
		return "", 0, errWouldBlockWriters
	}
	return blockCommits, writersLimit, nil
}

// situation is what must stay the same during a pause.
type situation struct {
	spec, primary     int64
	role              string
	started           time.Time
	writable, durable bool
	view              protocol.ViewID
	standby           api.ReplicaState
}

// situationOf returns an error if the instance is needed for something else, or soon may be. c may be nil.
func situationOf(c *api.Cluster, r *protocol.Report) (situation, error) {
	if c == nil || r.MySQL == nil || r.Server.State != protocol.ServerRunning || r.Provision != nil || r.Stopping {
		return situation{}, errors.New("the server is not running, or is about to stop")
	}
	status, channel, group := &c.Status, r.MySQL.Replication, r.Group()
	switch {
	case status.PendingTransition() != nil, status.PrimaryFailingSince != nil, status.TargetPrimary != "" && status.TargetPrimary != status.CurrentPrimary:
		return situation{}, errors.New("the primary is failing or changing")
	case slices.Contains(status.FencedInstances, r.Instance), status.Leaves(r.Instance):
		return situation{}, errors.New("the instance is fenced or being removed")
	case r.Role.Name == api.RoleReplica && group == nil && (channel == nil || !channel.Connected || !channel.SQLRunning):
		return situation{}, errors.New("the replica is not replicating from its primary")
	case group != nil && !group.Serves():
		return situation{}, errors.New("the member is not ONLINE")
	}
	s := situation{
		spec: c.Generation, primary: status.CurrentPrimaryGeneration, role: r.Role.Name, started: r.Server.Since,
		writable: r.MySQL.Writable(), durable: !r.MySQL.SemiSync.CommitsUnsynced,
	}
	if group != nil {
		s.view = group.View
	}
	if status.Replica != nil {
		s.standby = status.Replica.State
	}
	return s, nil
}
