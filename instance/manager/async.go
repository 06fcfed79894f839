package manager

import (
	"context"
	"fmt"
	"os"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/agent"
	"cnmsql.co/operator/instance/internal/async/ackrequest"
	"cnmsql.co/operator/instance/internal/async/contact"
	"cnmsql.co/operator/instance/internal/async/holder"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/control/kube"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/internal/control/report"
	"cnmsql.co/operator/instance/internal/replicacluster/follower"
	"cnmsql.co/operator/instance/internal/replicacluster/verify"
	"cnmsql.co/operator/instance/lease"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server"
	"cnmsql.co/operator/instance/watchdog"
)

// async is the mode of asynchronous and semi-sync replication, where the primary lease decides which instance may
// write.
type async struct {
	*agent.Loop
	m         *manager
	tracked   trackedServer
	holder    *holder.Holder
	follower  *follower.Follower
	watchdog  *watchdog.Guard // nil if disabled
	heartbeat lagMeter
	contact   *contact.Probe
	partition *contact.PartitionProbe
	acks      *ackrequest.Requester
	reconnect *ackrequest.Reconnector
	waker     *ackrequest.Waker
	shutdown  *agent.Shutdown
}

// newAsync creates the mode's parts. guard may be nil.
func newAsync(m *manager, client kube.API, others *peers.Client, guard *watchdog.Guard) *async {
	a := &async{m: m, watchdog: guard}
	a.follower = a.newFollower()
	a.holder = m.newHolder(client, others, guard, a.follower)
	m.watcher, m.read = m.newWatcher(client, a.holder), m.server.Read
	a.tracked = m.newTrackedServer(others)
	o := m.reportOptions(a.tracked)
	o.Lease, o.Acknowledgements = a.holder.Report, m.server.Acknowledgements
	o.Heartbeat = func() *protocol.Heartbeat { return a.heartbeat.State() }
	o.Reasserts = func() int64 { return a.Reasserts() }
	a.contact = contact.New(m.contactOptions())
	a.partition = contact.NewPartitionProbe(m.contactOptions(), func() protocol.Report { return m.reporter.Report() })
	o.PrimaryContact, o.Partition = a.contact.Report, a.partition.Report
	o.Rewind = m.rewindReport
	m.reporter = report.New(o)
	a.heartbeat = m.newLagMeter(others)
	acks := ackrequest.Options{
		Server: m.server, Report: m.reporter.Report, Kill: func() { m.supervisor.Kill() }, Log: m.log.WithName("semi-sync"),
		Peers: func(ctx context.Context) []protocol.Report {
			if c := m.watcher.Cluster(); c != nil {
				return others.Ask(ctx, c.Status.InstanceNames)
			}
			return nil
		},
	}
	if !m.Dialect.IsMariaDB() {
		acks.Release = func() { a.ReleaseCommits() }
	}
	a.acks, a.reconnect = ackrequest.New(acks), ackrequest.NewReconnector(acks)
	a.waker = ackrequest.NewWaker(acks, m.supervisor)
	a.Loop = agent.NewLoop(agent.LoopOptions{
		Name: m.Instance, Instance: m.instance, Server: channelRecorder{a.tracked, m.data.keyring}, Watcher: m.watcher, Keeper: a.holder, Peers: others,
		API: client, Clock: clock.Boot{}, Stopping: &m.stopping, Source: m.data.source, StaleLogin: m.data.keyring.StaleLogin, Publish: a.publish,
		Dialect: m.Dialect, NoRoom: m.reporter.NoRoom, Follower: a.follower, BeforeStep: m.pauser.Interrupt, Log: m.log.WithName("role"),
	})
	a.shutdown = agent.NewShutdown(agent.ShutdownOptions{
		Name: m.Instance, Stopping: &m.stopping, Instance: m.instance, Reader: m.guarded(), Keeper: a.holder, Watcher: m.watcher,
		Ordered: m.podStopping(client), NoRoom: m.reporter.NoRoom, Grace: m.Grace, Peers: others, Wake: m.wake, Abandon: m.abandon,
		AwaitStep: a.AwaitStep, Leads: a.follower.Active, Disconnect: m.disconnect, Log: m.log.WithName("shutdown"),
	})
	return a
}

// watched provides the Cluster to the lease holder, which is created before the watcher.
type watched struct{ m *manager }

func (w watched) Cluster() *api.Cluster { return w.m.watcher.Cluster() }

// newHolder creates the lease holder. guard may be nil.
func (m *manager) newHolder(client kube.LeaseAPI, others holder.Voters, guard *watchdog.Guard, source *follower.Follower) *holder.Holder {
	o := holder.Options{
		API: client, Clock: clock.Boot{}, Instance: m.Instance, Holder: api.LeaseHolder(m.Instance, m.PodUID), Boot: m.boot,
		Fencer: fencer{agent.ServerFencer{Instance: m.instance, Server: m.server, Source: watched{m}}, source}, Voters: others,
		View:     func() lease.View { return holder.ViewOf(m.watcher.Cluster(), m.Instance) },
		Attached: m.attached, Changed: m.wake, Log: m.log.WithName("lease"),
		Blocked: func() bool { return m.reporter.Blocked() },
		Stopping: func() bool {
			_, stepDownDue := m.stopping.Facts()
			return stepDownDue
		},
	}
	if guard != nil {
		o.Switch = guard
	}
	return holder.New(o)
}

// Run implements mode.
func (a *async) Run(ctx context.Context) error {
	return runAll(ctx, a.watch, a.holder.Run, a.Loop.Run, a.m.runRelayLog, a.tracked.history.Run, a.heartbeat.Run, a.acks.Run, a.reconnect.Run,
		a.waker.Run, a.contact.Run, a.partition.Run, a.follower.Run, a.tracked.readers.Run)
}

// Shutdown implements mode.
func (a *async) Shutdown(ctx context.Context, signals <-chan os.Signal) error {
	return a.shutdown.Run(ctx, signals)
}

func (a *async) probes() *server.Probes {
	return &server.Probes{
		Present: a.m.reporter, Readiness: a.readiness, Fenced: func() time.Duration { return a.holder.State().FencedFor },
	}
}

func (a *async) addRoutes(c *server.Control) {
	c.Settings, c.Voter, c.Refused = a.Loop, a.holder, agent.ErrRefused
	c.Verifier = &verify.Verifier{Server: a.m.server, Follower: a.follower, Access: a.m.sourceAccess.Current, Log: a.m.log.WithName("verify")}
}

// donor is the primary.
func (a *async) donor(ctx context.Context) (string, error) {
	c, err := kube.Await(ctx, a.m.data.cluster, a.m.data.foreignPrimary)
	if err != nil {
		return "", fmt.Errorf("waiting for a primary to clone: %w", err)
	}
	return c.Status.CurrentPrimary, nil
}

// publish passes a decision of the role loop to the parts that depend on the role.
func (a *async) publish(facts *protocol.MySQL, readAt time.Duration, d role.Decision) {
	a.m.reporter.Publish(facts, readAt, d)
	a.heartbeat.Wake()
	a.m.events.Wake()
	a.m.eventSwitch.Wake()
}

// readiness uses the last seen Cluster, so it does not change during an API server outage.
func (a *async) readiness(r protocol.Report) string {
	c := a.m.watcher.Cluster()
	if c == nil {
		return server.Ready(r, "", 0, time.Now())
	}
	return server.Ready(r, c.Status.CurrentPrimary, c.MaxReadyLag(), time.Now())
}
