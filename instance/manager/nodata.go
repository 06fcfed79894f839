package manager

import (
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/gtid"
	"cnmsql.co/operator/instance/internal/nodata"
	"cnmsql.co/operator/instance/protocol"
)

// readFunc reads the state of the server.
type readFunc = func(context.Context) (*protocol.MySQL, error)

// findingWithoutData adds MySQL.WithoutData to a read, except in a replica cluster: its primary must not have GTIDs that
// the source lacks.
func findingWithoutData(m *manager, read readFunc) readFunc {
	finder := &nodata.Finder{Dir: m.configurer.Layout().Binlog, Log: m.log.WithName("errant")}
	return func(ctx context.Context) (*protocol.MySQL, error) {
		facts, err := finder.Read(ctx, read)
		if c := m.watcher.Cluster(); err == nil && c != nil && c.Status.FollowsSource() {
			facts.WithoutData = gtid.Set{}
		}
		return facts, err
	}
}

// newGTIDReconciler creates the part that commits the GTIDs of the replicas' transactions without data.
func newGTIDReconciler(m *manager, others nodata.Peers) *nodata.Reconciler {
	return &nodata.Reconciler{
		Instance: m.Instance, Peers: others, Log: m.log.WithName("errant"),
		Cluster: func() *api.Cluster { return m.watcher.Cluster() },
		Read:    func(ctx context.Context) (*protocol.MySQL, error) { return m.read(ctx) },
		Commit: func(ctx context.Context, id gtid.Set, at time.Time) error {
			return m.server.CommitEmpty(ctx, id, at)
		},
	}
}
