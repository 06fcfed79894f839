package replication

import (
	"context"
	"errors"
	"fmt"
	"io"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication"
	"cnmsql.co/operator/instance/replication/gtidhistory"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pace"
)

// trackedServer is a server whose state includes its history.
type trackedServer struct {
	replication.Server
	o       *Options
	history *gtidhistory.Tracker
	readers *readerWatcher
}

func (o *Options) newTrackedServer(guarded replication.Server) trackedServer {
	return trackedServer{Server: guarded, o: o, history: gtidhistory.New(gtidhistory.Options{
		Read: o.findingWithoutData(guarded.Read), StateDir: o.Layout.State, LogDir: o.Layout.Binlog, Log: o.Log.WithName("history"),
		Role: func() (primary, known bool) {
			c := o.Cluster()
			return c != nil && c.Status.CurrentPrimary == o.Instance, c != nil && o.Server.Process.Complete()
		},
		ForgetApplied: func(ctx context.Context) error { return mysql.ForgetApplied(ctx, o.Server.SQL) },
		Primary:       o.leadingPrimary,
		Standby: func() bool {
			c := o.Cluster()
			return c != nil && c.Status.FollowsSource()
		},
		Fingerprints: func(ctx context.Context, want gtid.Set) (io.ReadCloser, error) {
			c := o.Cluster()
			if c == nil {
				return nil, errors.New("the Cluster has not been read")
			}
			return o.Control.Peers.Fingerprints(ctx, c.Status.CurrentPrimary, want)
		},
	}), readers: newReaderWatcher(o.Server.SQL, o.Log.WithName("readers"))}
}

// Read implements replication.Server.
func (s trackedServer) Read(ctx context.Context) (*protocol.MySQL, error) { return s.history.Read(ctx) }

// OpenWrites implements replication.Server. The role loop keeps a primary read-only that is behind a reachable replica. One
// that is behind an unreachable replica, as after a restore from a snapshot, starts a new history first.
func (s trackedServer) OpenWrites(ctx context.Context) error { return s.open(ctx, s.Server.OpenWrites) }

// openOffline implements replication.LoopOptions.OpenOffline.
func (s trackedServer) openOffline(ctx context.Context) error {
	return s.open(ctx, s.o.Server.SQL.OpenOffline)
}

func (s trackedServer) open(ctx context.Context, makeWritable func(context.Context) error) error {
	if c := s.o.Cluster(); c != nil {
		if err := s.recordLoss(ctx, &c.Status); err != nil {
			return fmt.Errorf("checking for lost transactions: %w", err)
		}
	}
	s.readers.BeforeWrites(ctx)
	return makeWritable(ctx)
}

// Follow implements replication.Server.
func (s trackedServer) Follow(ctx context.Context, source flavor.Source, known gtid.Set) error {
	if err := s.history.BeforeFollow(ctx); err != nil {
		return fmt.Errorf("recording the origins of transactions: %w", err)
	}
	if err := s.beforeAttach(ctx); err != nil {
		return err
	}
	return s.Server.Follow(ctx, source, known)
}

// StartReplica implements replication.Server.
func (s trackedServer) StartReplica(ctx context.Context) error {
	if err := s.beforeAttach(ctx); err != nil {
		return err
	}
	return s.Server.StartReplica(ctx)
}

func (s trackedServer) beforeAttach(ctx context.Context) error {
	c := s.o.Cluster()
	if c == nil || c.Status.FollowsSource() {
		return nil
	}
	return s.history.BeforeAttach(ctx, c.Status.CurrentPrimaryServerUUID)
}

func (s trackedServer) recordLoss(ctx context.Context, status *api.ClusterStatus) error {
	own, err := s.Read(ctx)
	if err != nil {
		return err
	}
	ahead := gtidhistory.UnreachableAhead(status, s.o.Instance, own, func(names []string) []protocol.Report {
		askCtx, cancel := context.WithTimeout(ctx, pace.OpenTimeout/2)
		defer cancel()
		return s.o.Control.Peers.Ask(askCtx, names)
	})
	if len(ahead) == 0 {
		return s.history.BeforeWrites(own)
	}
	s.o.Log.Info("this server lost transactions that unreachable replicas have; replicas must be re-cloned", "ahead", ahead)
	return s.history.Restart(status.GTIDExecutedByInstance[ahead[0]])
}
