package replicacluster

import (
	"context"
	"path/filepath"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// Lease is the holder of the primary lease.
type Lease interface {
	Remaining() time.Duration
	Recorded(annotation string) string
	Record(ctx context.Context, annotation, text string) error
}

// NewFollower creates the part that follows the source. The asynchronous mode runs it; a group has none.
func (s *Subsystem) NewFollower() *replicacluster.Follower {
	connection := replicacluster.NewConnection(replicacluster.ConnectionOptions{
		DataDir: s.Layout.Data, MemoryDir: filepath.Join(s.Paths.Run, "source-channel"),
		Server: s.Server.SQL, Access: s.SourceAccess, Clock: clock.Boot{}, Log: s.Log.WithName("source"),
		Self: s.replicaSelf, Final: s.finalGTIDSet,
		LossFile: filepath.Join(s.Layout.State, "source-loss.json"), Lease: primaryLease{s.Lease, s.Cluster},
		Skip: s.transactionToSkip, Promotion: s.promotion, Claim: s.writer.Claim, Passwords: s.SourceAccess,
	})
	return replicacluster.NewFollower(replicacluster.FollowerOptions{
		Server: s.Server.SQL, Feeds: []replicacluster.Feed{connection, s.ArchiveFeed},
		Feed: func() replicacluster.Feed {
			switch c := s.Cluster(); {
			case c == nil || c.Spec.ReplicaSource() == nil:
				return nil
			case c.Spec.FollowsArchive():
				return s.ArchiveFeed
			}
			return connection
		},
		BeforeHandover: s.writer.Record.Clear,
		HoldsLease:     func() bool { return s.Lease.Remaining() > 0 },
		Changed:        s.Role.Wake, Clock: clock.Boot{},
	})
}

// NewVerifier creates the part that compares the tables with the source's.
func (s *Subsystem) NewVerifier(f *replicacluster.Follower) *replicacluster.Verifier {
	return &replicacluster.Verifier{Server: s.Server.SQL, Follower: f, Access: s.SourceAccess.Current, Cluster: s.Cluster, Log: s.Log.WithName("verify")}
}

// primaryLease implements replicacluster.Lease.
type primaryLease struct {
	Lease
	cluster func() *api.Cluster
}

func (l primaryLease) ClusterUID() string {
	if c := l.cluster(); c != nil {
		return string(c.UID)
	}
	return ""
}

// replicaSelf returns the name by which a source hands over to this Cluster.
func (s *Subsystem) replicaSelf() string {
	if c := s.Cluster(); c != nil {
		return c.Spec.ReplicaSelf(c.Name)
	}
	return ""
}

// finalGTIDSet returns what the Cluster had executed at its last demotion.
func (s *Subsystem) finalGTIDSet() gtid.Set {
	if c := s.Cluster(); c != nil && c.Status.Replica != nil {
		return role.ReplicaIntentOf(c).Final
	}
	return gtid.Set{}
}

func (s *Subsystem) transactionToSkip() string {
	if c := s.Cluster(); c != nil {
		return c.Annotations[api.AnnotationSkipTransaction]
	}
	return ""
}

func (s *Subsystem) promotion() replicacluster.Promotion {
	c := s.Cluster()
	if c == nil || c.Status.Replica == nil {
		return replicacluster.Promotion{}
	}
	r := c.Status.Replica
	p := replicacluster.Promotion{
		ClusterUID: string(c.UID), Following: r.State == api.ReplicaFollowing, Handover: r.Handover,
		Confirmed: source.Confirmed(c.Annotations[api.AnnotationConfirmIdle]),
	}
	if r.State == api.ReplicaPromoting {
		p.Attempt = r.Attempt
	}
	return p
}
