package replication

import (
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replication"
	"cnmsql.co/operator/instance/replication/rewind"
	"cnmsql.co/operator/internal/protocol"
)

// newRewinder returns nil for MariaDB, which truncates its binary log itself.
func (o *Options) newRewinder() *rewind.Rewinder {
	if o.Dialect.IsMariaDB() {
		return nil
	}
	return rewind.New(rewind.Options{
		Instance: o.Instance, Volume: rewind.Volume{DataDir: o.Layout.Data, LogDir: o.Layout.Binlog}, StateDir: o.Layout.State,
		Cluster: o.Cluster, Log: o.Log.WithName("rewind"),
	})
}

// rewindReport implements report.Options.Rewind.
func (a *Async) rewindReport() (last *protocol.Rewind, startDelay string) {
	if a.rewinder != nil {
		last = a.rewinder.Last()
	}
	return last, a.relayLog.StartDelay()
}

// ackRecorder is a server whose volume records whether its commits wait for acknowledgements.
type ackRecorder struct {
	replication.Server

	rewinder *rewind.Rewinder
}

// Read implements replication.Server.
func (s ackRecorder) Read(ctx context.Context) (*protocol.MySQL, error) {
	return s.rewinder.Observe(ctx, s.Server.Read)
}

// SetSemiSync implements replication.Server.
func (s ackRecorder) SetSemiSync(ctx context.Context, source, replica bool, waitFor int) error {
	set := func() error { return s.Server.SetSemiSync(ctx, source, replica, waitFor) }
	if source {
		return set()
	}
	return s.rewinder.Unenforce(set)
}

// TuneSemiSync implements replication.Server.
func (s ackRecorder) TuneSemiSync(ctx context.Context, timeout time.Duration, relayLog bool) error {
	tune := func() error { return s.Server.TuneSemiSync(ctx, timeout, relayLog) }
	if timeout.Milliseconds() >= api.LongestSemiSyncTimeout {
		return tune()
	}
	return s.rewinder.Unenforce(tune)
}
