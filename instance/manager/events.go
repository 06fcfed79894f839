package manager

import (
	"context"
	"errors"

	"cnmsql.co/operator/instance/internal/replicacluster/sourceaccess"
	"cnmsql.co/operator/instance/internal/scheduler"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/internal/replicacluster/source"
)

// newEventHeir creates the part that takes over a source's scheduled events. It needs the reporter.
func (m *manager) newEventHeir() *scheduler.Heir {
	return &scheduler.Heir{
		Current: m.reporter.Report, Keep: m.server.KeepEvents, Log: m.log.WithName("events"),
		Read: func(ctx context.Context) (source.Events, error) { return readSourceEvents(ctx, m.sourceAccess) },
		Inherit: func(ctx context.Context, enabled [][2]string) error {
			return mysql.InheritEvents(ctx, m.server, enabled)
		},
		Unrecorded: func(ctx context.Context) (bool, error) { return mysql.EventsUnrecorded(ctx, m.server) },
		Promoted: func() bool {
			c := m.watcher.Cluster()
			return c != nil && c.Status.Replica != nil && !c.Status.ReadOnly() && c.Spec.ReplicaSource() != nil && !c.Spec.FollowsArchive()
		},
		Follows: func() bool {
			c := m.watcher.Cluster()
			return c != nil && c.Status.FollowsSource() && !c.Spec.FollowsArchive()
		},
	}
}

func readSourceEvents(ctx context.Context, store *sourceaccess.Store) (source.Events, error) {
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
