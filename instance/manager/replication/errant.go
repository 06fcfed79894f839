package replication

import (
	"context"
	"path/filepath"

	"cnmsql.co/operator/instance/replication/errant"
	"cnmsql.co/operator/instance/server/nodata"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// newErrantSaver creates the part that keeps a replica's errant transactions before its automatic re-clone.
func (o *Options) newErrantSaver() *errant.Saver {
	return &errant.Saver{
		Instance: o.Instance, Fetch: o.Control.Peers.Errant, Log: o.Log.WithName("errant"),
		Dir:     func() string { return filepath.Join(o.Layout.State, "errant") },
		Cluster: o.Cluster,
		Changed: o.Reports.Wake,
	}
}

// readFunc reads the state of the server.
type readFunc = func(context.Context) (*protocol.MySQL, error)

// findingWithoutData adds MySQL.WithoutData to a read, except in a replica cluster: its primary must not have GTIDs that
// the source lacks.
func (o *Options) findingWithoutData(read readFunc) readFunc {
	finder := &nodata.Finder{Dir: o.Layout.Binlog, Log: o.Log.WithName("errant")}
	return func(ctx context.Context) (*protocol.MySQL, error) {
		facts, err := finder.Read(ctx, read)
		if c := o.Cluster(); err == nil && c != nil && c.Status.FollowsSource() {
			facts.WithoutData = gtid.Set{}
		}
		return facts, err
	}
}

// newGTIDReconciler creates the part that commits the GTIDs of the replicas' transactions without data.
func (o *Options) newGTIDReconciler() *nodata.Reconciler {
	return &nodata.Reconciler{
		Instance: o.Instance, Peers: o.Control.Peers, Log: o.Log.WithName("errant"),
		Cluster: o.Cluster,
		Read:    o.Role.ReadServer,
		Commit:  o.Server.SQL.CommitEmpty,
	}
}
