package replicacluster

import (
	"context"
	"errors"

	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/replication/scheduler"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// newEventHeir creates the part that takes over a source's scheduled events.
func (s *Subsystem) newEventHeir() *scheduler.Heir {
	return &scheduler.Heir{
		Current: s.Reports.Report, Keep: s.Server.SQL.KeepEvents, Log: s.Log.WithName("events"),
		Read: func(ctx context.Context) (source.Events, error) { return readSourceEvents(ctx, s.SourceAccess) },
		Inherit: func(ctx context.Context, running, dormant [][2]string) error {
			return mysql.InheritEvents(ctx, s.Server.SQL, running, dormant)
		},
		Unrecorded: func(ctx context.Context) (bool, error) { return mysql.EventsUnrecorded(ctx, s.Server.SQL) },
		Promoted: func() bool {
			c := s.Cluster()
			return c != nil && c.Status.Replica != nil && !c.Status.ReadOnly() && c.Spec.ReplicaSource() != nil && !c.Spec.FollowsArchive()
		},
		Follows: func() bool {
			c := s.Cluster()
			return c != nil && c.Status.FollowsSource() && !c.Spec.FollowsArchive()
		},
	}
}

func readSourceEvents(ctx context.Context, store *replicacluster.AccessStore) (source.Events, error) {
	access, ok := store.Current()
	if !ok {
		return source.Events{}, errors.New("the instance has no credentials for the source")
	}
	db, err := source.Open(access)
	if err != nil {
		return source.Events{}, err
	}
	defer db.Close()
	return source.ReadEvents(ctx, db)
}

func (s *Subsystem) heldEvents() *string { return mysql.HeldEvents(s.Server.SQL) }
