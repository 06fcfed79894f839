package manager

import (
	"context"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/agent"
	"cnmsql.co/operator/instance/internal/ackrequest"
	"cnmsql.co/operator/instance/internal/clock"
	"cnmsql.co/operator/instance/internal/holder"
	"cnmsql.co/operator/instance/internal/kube"
	"cnmsql.co/operator/instance/internal/peers"
	"cnmsql.co/operator/instance/internal/relaylog"
	"cnmsql.co/operator/instance/internal/report"
	"cnmsql.co/operator/instance/lease"
	"cnmsql.co/operator/instance/protocol"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server"
	"cnmsql.co/operator/instance/watchdog"
)

// async holds the parts that exist only for asynchronous and semi-sync replication, where the primary lease decides
// which instance may write.
type async struct {
	holder    *holder.Holder
	watchdog  *watchdog.Guard // nil if disabled
	heartbeat lagMeter
	acks      *ackrequest.Requester
	loop      *agent.Loop
	shutdown  *agent.Shutdown
	relayLog  *relaylog.Guard // nil if the flavor keeps its relay log
}

// assembleLease creates the lease holder. guard may be nil.
func (m *manager) assembleLease(client kube.LeaseAPI, others holder.Voters, guard *watchdog.Guard) {
	o := holder.Options{
		API: client, Clock: clock.Boot{}, Instance: m.Instance, Holder: api.LeaseHolder(m.Instance, m.PodUID), Boot: m.boot,
		Fencer: agent.ServerFencer{Instance: m.instance, Server: m.server}, Voters: others,
		View:     func() lease.View { return holder.ViewOf(m.watcher.Cluster(), m.Instance) },
		Attached: m.attached, Changed: m.wake, Log: m.log.WithName("lease"),
		Stopping: func() bool {
			_, stepDownDue := m.stopping.Facts()
			return stepDownDue
		},
	}
	if guard != nil {
		o.Switch = guard
	}
	m.holder, m.watchdog = holder.New(o), guard
}

// withAsyncState adds the lease, the heartbeat and semi-sync to what the reporter reads.
func (m *manager) withAsyncState(o report.Options) report.Options {
	o.Lease, o.Acknowledgements = m.holder.Report, m.server.Acknowledgements
	o.Heartbeat = func() *protocol.Heartbeat { return m.heartbeat.State() }
	o.Reasserts = func() int64 { return m.loop.Reasserts() }
	return o
}

// assembleRole creates the heartbeat, the role loop and the shutdown. They need the watcher and the reporter.
func (m *manager) assembleRole(client kube.API, others peers.Asker) {
	m.heartbeat = m.newLagMeter(others)
	m.acks = ackrequest.New(ackrequest.Options{
		Server: m.server, Report: m.reporter.Report, Kill: func() { m.supervisor.Kill() }, Log: m.log.WithName("semi-sync"),
		Peers: func(ctx context.Context) []protocol.Report {
			if c := m.watcher.Cluster(); c != nil {
				return others.Ask(ctx, c.Status.InstanceNames)
			}
			return nil
		},
	})
	m.loop = agent.NewLoop(agent.LoopOptions{
		Name: m.Instance, Instance: m.instance, Server: channelRecorder{m.guarded(), m.data.keyring}, Watcher: m.watcher, Keeper: m.holder, Peers: others,
		API: client, Clock: clock.Boot{}, Stopping: &m.stopping, Source: m.data.source, StaleLogin: m.data.keyring.StaleLogin, Publish: m.publish,
		Dialect: m.Dialect, NoRoom: m.reporter.NoRoom, Log: m.log.WithName("role"),
	})
	m.shutdown = agent.NewShutdown(agent.ShutdownOptions{
		Name: m.Instance, Stopping: &m.stopping, Instance: m.instance, Reader: m.guarded(), Keeper: m.holder, Watcher: m.watcher,
		Ordered: func(ctx context.Context) (bool, error) { return client.PodStopping(ctx, m.Instance, m.PodUID) },
		NoRoom:  m.reporter.NoRoom, Grace: m.Grace, Peers: others, Wake: m.wake, Abandon: m.abandon,
		AwaitStep: m.loop.AwaitStep, Disconnect: m.disconnect, Log: m.log.WithName("shutdown"),
	})
}

// asyncParts returns the parts that run until the manager exits.
func (m *manager) asyncParts() []func(context.Context) error {
	return []func(context.Context) error{m.watch, m.holder.Run, m.loop.Run, m.runRelayLog, m.heartbeat.Run, m.acks.Run}
}

// publish passes a decision of the role loop to the parts that depend on the role.
func (m *manager) publish(facts *protocol.MySQL, readAt time.Duration, d role.Decision) {
	m.reporter.Publish(facts, readAt, d)
	m.heartbeat.Wake()
	m.events.Wake()
	m.eventSwitch.Wake()
}

// selfFencedFor returns how long the server has been self-fenced, or a negative duration if it is not.
func (m *manager) selfFencedFor() time.Duration { return m.holder.State().FencedFor }

// asyncReadiness uses the last seen Cluster, so readiness does not change during an API server outage.
func (m *manager) asyncReadiness(r protocol.Report) string {
	c := m.watcher.Cluster()
	if c == nil {
		return server.Ready(r, "", 0, time.Now())
	}
	return server.Ready(r, c.Status.CurrentPrimary, c.MaxReadyLag(), time.Now())
}
