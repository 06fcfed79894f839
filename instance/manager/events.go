package manager

import (
	"context"
	"errors"

	"cnmsql.co/operator/instance/internal/scheduler"
	"cnmsql.co/operator/instance/mysql"
	"cnmsql.co/operator/internal/source"
)

// newEventHeir creates the part that takes over a source's scheduled events. It needs the reporter.
func (m *manager) newEventHeir() *scheduler.Heir {
	return &scheduler.Heir{
		Current: m.reporter.Report, Read: m.readSourceEvents, Keep: m.server.KeepEvents, Log: m.log.WithName("events"),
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

func (m *manager) readSourceEvents(ctx context.Context) (source.Events, error) {
	access, ok := m.sourceAccess.Current()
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
