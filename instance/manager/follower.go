package manager

import (
	"context"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/agent"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/replicacluster/follower"
	"cnmsql.co/operator/instance/role"
)

// newFollower creates the part that follows the source of a replica cluster.
func (a *async) newFollower() *follower.Follower {
	m := a.m
	connection := follower.NewConnection(follower.ConnectionOptions{
		Server: m.server, Access: m.sourceAccess, Clock: clock.Boot{},
		Self: a.replicaSelf, Final: a.finalGTIDSet,
		LossFile: filepath.Join(m.paths().Layout().State, "source-loss.json"), Lease: primaryLease{a},
	})
	return follower.New(follower.Options{
		Server: m.server, Feeds: []follower.Feed{connection, m.archiveFeed},
		Feed: func() follower.Feed {
			switch c := m.watcher.Cluster(); {
			case c == nil || c.Spec.ReplicaSource() == nil:
				return nil
			case c.Spec.FollowsArchive():
				return m.archiveFeed
			}
			return connection
		},
		HoldsLease: func() bool { return a.holder.Remaining() > 0 },
		Changed:    func() { a.Wake() }, Clock: clock.Boot{},
	})
}

// primaryLease implements follower.Lease.
type primaryLease struct{ a *async }

func (l primaryLease) Recorded(annotation string) string { return l.a.holder.Recorded(annotation) }

func (l primaryLease) Record(ctx context.Context, annotation, text string) error {
	return l.a.holder.Record(ctx, annotation, text)
}

func (l primaryLease) ClusterUID() string {
	if c := l.a.m.watcher.Cluster(); c != nil {
		return string(c.UID)
	}
	return ""
}

// replicaSelf returns the name by which a source hands over to this Cluster.
func (a *async) replicaSelf() string {
	if c := a.m.watcher.Cluster(); c != nil {
		return c.Spec.ReplicaSelf(c.Name)
	}
	return ""
}

// finalGTIDSet returns what the Cluster had executed at its last demotion.
func (a *async) finalGTIDSet() gtid.Set {
	if c := a.m.watcher.Cluster(); c != nil && c.Status.Replica != nil {
		return role.ReplicaIntentOf(c).Final
	}
	return gtid.Set{}
}

// fencer also ends the role of a read-only primary.
type fencer struct {
	agent.ServerFencer
	follower *follower.Follower
}

// Demote implements holder.Fencer.
func (f fencer) Demote(ctx context.Context, drain time.Duration, admit bool) error {
	return f.follower.Withdraw(ctx, func(ctx context.Context) error { return f.ServerFencer.Demote(ctx, drain, admit) })
}
