package replication

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/replication"
	"cnmsql.co/operator/instance/replication/leaseholder"
	"cnmsql.co/operator/instance/role/lease"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
)

// newHolder creates the lease holder.
func (o *Options) newHolder(source *replicacluster.Follower) *leaseholder.Holder {
	options := leaseholder.Options{
		API: o.API, Clock: clock.Boot{}, Instance: o.Instance, Holder: api.LeaseHolder(o.Instance, o.PodUID), Boot: o.Boot,
		Fencer:   fencer{replication.ServerFencer{Instance: o.Server.Process, Server: o.Server.SQL, Source: o.Watcher}, source},
		Voters:   o.Control.Peers,
		View:     func() lease.View { return leaseholder.ViewOf(o.Cluster(), o.Instance) },
		Attached: o.attached, Changed: o.WakeAll, Log: o.Log.WithName("lease"),
		Stopping: func() bool {
			_, stepDownDue := o.Server.Stopping.Facts()
			return stepDownDue
		},
	}
	if o.Watchdog != nil {
		options.Switch = o.Watchdog
	}
	return leaseholder.New(options)
}

// leaseReport returns Report.Lease.
func (a *Async) leaseReport() protocol.Lease {
	l := a.Holder.Report()
	if a.Watchdog != nil {
		l.Pauses = a.Watchdog.Pauses()
	}
	return l
}

// fencer also ends the role of a read-only primary.
type fencer struct {
	replication.ServerFencer
	follower *replicacluster.Follower
}

// Demote implements leaseholder.Fencer.
func (f fencer) Demote(ctx context.Context, drain time.Duration, admit bool) error {
	return f.follower.Withdraw(ctx, func(ctx context.Context) error { return f.ServerFencer.Demote(ctx, drain, admit) })
}

// MayOpen implements subsystem.Role.
func (a *Async) MayOpen() error {
	a.Backup.Copies.BeforeOpen() // may take a moment, so the lease is checked afterwards
	if a.Holder.Remaining() <= 0 {
		return errors.New("this instance does not hold a valid primary lease")
	}
	if a.Watchdog != nil {
		return a.Watchdog.Ready(a.Server.Supervisor.State().Pid)
	}
	return nil
}

// watch keeps the watchdog running, and passes it the server's process.
func (a *Async) watch(ctx context.Context) error {
	if a.Watchdog == nil {
		return nil
	}
	parts, ctx := errgroup.WithContext(ctx)
	parts.Go(func() error { return a.Watchdog.Run(ctx) })
	parts.Go(func() error {
		for {
			st, changed := a.Server.Supervisor.Watch()
			if st.Pid != a.Watchdog.Server() {
				a.Watchdog.SetServer(st.Pid)
			}
			select {
			case <-ctx.Done():
				return nil
			case <-changed:
			}
		}
	})
	return parts.Wait()
}

// attached returns the instances of this Cluster that replicate from this server.
func (o *Options) attached(ctx context.Context) ([]string, error) {
	if !o.Server.Process.Running() {
		return nil, nil
	}
	hosts, err := o.Server.SQL.ReplicaHosts(ctx)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, host := range hosts {
		name := protocol.HostInstance(host)
		if _, is := api.InstanceOrdinal(o.ClusterName, name); is && host == api.InstanceHost(o.Namespace, name) {
			names = append(names, name)
		}
	}
	return names, nil
}
