package replication

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"cnmsql.co/operator/instance/accounts/rotation"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/control/report"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/replicacluster"
	"cnmsql.co/operator/instance/replication"
	"cnmsql.co/operator/instance/replication/cancelguard"
	"cnmsql.co/operator/instance/replication/gtidhistory"
	"cnmsql.co/operator/instance/replication/leaseholder"
	"cnmsql.co/operator/instance/replication/liveness"
	"cnmsql.co/operator/instance/replication/relaylog"
	"cnmsql.co/operator/instance/replication/rewind"
	"cnmsql.co/operator/instance/replication/scheduler"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// Async is the mode of asynchronous and semi-sync replication, where the primary lease decides which instance may
// write.
type Async struct {
	*replication.Loop
	*Options
	Holder *leaseholder.Holder

	rewinder    *rewind.Rewinder // nil on MariaDB
	relayLog    *relaylog.Guard
	tracked     trackedServer
	donors      *donorChooser
	follower    *replicacluster.Follower
	heartbeat   lagMeter
	contact     *liveness.Probe
	grantor     *liveness.Grantor
	partition   *liveness.PartitionProbe
	acks        *liveness.AckRequester
	reconnect   *liveness.Reconnector
	waker       *liveness.Waker
	cancels     *cancelguard.Guard
	shutdown    *replication.Shutdown
	events      *scheduler.Scheduler
	eventSwitch *scheduler.Switch
}

func newAsync(o *Options, events *scheduler.Scheduler, eventSwitch *scheduler.Switch) *Async {
	a := &Async{Options: o, events: events, eventSwitch: eventSwitch}
	a.donors = o.newDonorChooser()
	a.rewinder = o.newRewinder()
	a.cancels = o.newCancelGuard()
	a.relayLog = o.newRelayLog(a.rewinder, a.cancels.Lapsed)
	a.tracked = o.newTrackedServer(a.guarded())
	a.follower = o.ReplicaCluster.NewFollower()
	a.Holder = o.newHolder(a.follower)
	a.grantor = liveness.NewGrantor(o.Cluster, clock.Boot{})
	a.contact = o.newProbe(a.grantor)
	a.partition = liveness.NewPartitionProbe(o.ContactOptions(), o.Reports.Report)
	a.heartbeat = o.newLagMeter()
	keyring := o.Credentials.Keyring
	a.Loop = replication.NewLoop(replication.LoopOptions{
		Name: o.Instance, Instance: o.Server.Process, Server: channelRecorder{a.tracked, keyring}, Watcher: o.Watcher,
		Keeper: a.Holder, Peers: o.Control.Peers, API: o.API, Clock: clock.Boot{}, Stopping: &o.Server.Stopping,
		Source: o.Credentials.Source, StaleLogin: keyring.StaleLogin, Publish: a.publish, Dialect: o.Dialect,
		NoRoom: o.Reports.NoRoom, Follower: a.follower, BeforeStep: o.Backup.Pauser.Interrupt, Proxies: o.Proxies.Progress,
		OpenOffline: a.tracked.openOffline, OutageMarker: filepath.Join(o.Paths.Run, "api-outage"), Log: o.Log.WithName("role"),
		DiscardBacklog: a.relayLog.DiscardBacklog,
	})
	acks := o.ackOptions(a.Loop)
	a.acks, a.reconnect = liveness.NewAckRequester(acks), liveness.NewReconnector(acks)
	a.waker = liveness.NewWaker(acks, o.Server.Supervisor)
	a.shutdown = replication.NewShutdown(replication.ShutdownOptions{
		Name: o.Instance, Stopping: &o.Server.Stopping, Instance: o.Server.Process, Reader: a.guarded(), Keeper: a.Holder,
		Watcher: o.Watcher, Ordered: o.podStopping, NoRoom: o.Reports.NoRoom, Grace: o.Grace, Peers: o.Control.Peers,
		Wake: o.WakeAll, Abandon: o.Abandon, AwaitStep: a.AwaitStep, Leads: a.follower.Active, Disconnect: o.disconnect,
		Log: o.Log.WithName("shutdown"),
	})
	return a
}

func (o *Options) ackOptions(loop *replication.Loop) liveness.AckRequesterOptions {
	acks := liveness.AckRequesterOptions{
		Server: o.Server.SQL, Report: o.Reports.Report, Kill: func() { o.Server.Supervisor.Kill() }, Log: o.Log.WithName("semi-sync"),
		Peers: func(ctx context.Context) []protocol.Report {
			if c := o.Cluster(); c != nil {
				return o.Control.Peers.Ask(ctx, c.Status.InstanceNames)
			}
			return nil
		},
	}
	if !o.Dialect.IsMariaDB() {
		acks.Release = loop.ReleaseCommits
	}
	return acks
}

func (a *Async) hooks() subsystem.Hooks {
	return subsystem.Hooks{
		Loops: []subsystem.Loop{a.run},
		Report: func(o *report.Options) {
			o.Reader, o.Lease, o.Acknowledgements = a.tracked, a.leaseReport, a.Server.SQL.Acknowledgements
			o.Heartbeat, o.Reasserts, o.Rewind = a.heartbeat.State, a.Reasserts, a.rewindReport
			o.PrimaryContact, o.Partition, o.Lapse = a.contact.Report, a.partition.Report, a.cancels.Lapse
			o.Withheld = a.grantor.Withheld
		},
		Routes: func(c *control.Control) {
			c.Settings, c.Voter, c.Refused = a.Loop, a.Holder, replication.ErrRefused
			c.Fingerprints = gtidhistory.Logs(a.Layout.Binlog)
			c.Verifier = a.ReplicaCluster.NewVerifier(a.follower)
		},
		Save:       a.freezeCancels,
		SaveFrozen: a.save,
		Resume:     a.resume,
	}
}

func (a *Async) run(ctx context.Context) error {
	return subsystem.RunAll(ctx,
		a.watch, a.Holder.Run, a.Loop.Run, // the role
		a.relayLog.Run, a.tracked.history.Run, a.tracked.history.RunComparisons, a.heartbeat.Run, // the position
		a.acks.Run, a.reconnect.Run, a.waker.Run, a.cancels.Run, // semi-sync
		a.contact.Run, a.partition.Run, // contact with the primary
		a.follower.Run, a.tracked.readers.Run,
	)
}

// ReadServer implements subsystem.Role.
func (a *Async) ReadServer(ctx context.Context) (*protocol.MySQL, error) {
	return a.tracked.history.ReadWith(ctx, a.Server.SQL.Read)
}

// Shutdown implements Mode.
func (a *Async) Shutdown(ctx context.Context, signals <-chan os.Signal) error {
	return a.shutdown.Run(ctx, signals)
}

// Probes implements Mode.
func (a *Async) Probes() *control.Probes {
	return &control.Probes{
		Present: a.Reports, Readiness: a.readiness, Fenced: func() time.Duration { return a.Holder.State().FencedFor },
	}
}

// publish passes a decision of the role loop to the parts that depend on the role.
func (a *Async) publish(facts *protocol.MySQL, readAt time.Duration, d role.Decision) {
	a.cancels.Observe(facts)
	a.Reports.Publish(facts, readAt, d)
	a.Proxies.Decided(facts, d.Hold)
	a.heartbeat.Wake()
	a.events.Wake()
	a.eventSwitch.Wake()
}

// readiness uses the last seen Cluster, so it does not change during an API server outage.
func (a *Async) readiness(r protocol.Report) string {
	c := a.Cluster()
	if c == nil {
		return control.Ready(r, "", 0, time.Now())
	}
	return control.Ready(r, c.Status.CurrentPrimary, c.MaxReadyLag(), time.Now())
}

// channelRecorder tells the keyring which password the replication channel has stored.
type channelRecorder struct {
	replication.Server
	keyring *rotation.Keyring
}

func (c channelRecorder) Follow(ctx context.Context, source flavor.Source, known gtid.Set) error {
	err := c.Server.Follow(ctx, source, known)
	if err == nil {
		c.keyring.Followed(source.Password)
	}
	return err
}
