package manager

import (
	"cmp"
	"context"
	"os"
	"strings"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/agent"
	"cnmsql.co/operator/instance/internal/async/relaylog"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/protocol"
)

// bootIDFile changes with every boot of the node, and is the same in all its containers.
const bootIDFile = "/proc/sys/kernel/random/boot_id"

// assembleRelayLog creates the guard. Group Replication has its own relay logs and recovery.
func (m *manager) assembleRelayLog(others peers.Asker) {
	if m.usesGroup() {
		return
	}
	layout := m.configurer.Layout()
	m.rewinder = m.newRewinder()
	m.relayLog = relaylog.NewGuard(relaylog.Options{
		Server: m.server, StateDir: layout.State, DataDir: layout.Data, LogDir: layout.Binlog, Cache: pageCache(m),
		Primary: func(ctx context.Context) *protocol.MySQL { return m.leadingPrimary(ctx, others) },
		Policy: func() (relaylog.Policy, bool) {
			if c := m.watcher.Cluster(); c != nil && m.instance.Running() {
				return relaylog.PolicyOf(c), true
			}
			return relaylog.Policy{}, false
		},
		PauseRole: func(ctx context.Context) (func(), error) { return m.mode.Pause(ctx) },
		Rewinder:  m.rewinder,
		Live:      func(ctx context.Context) (*api.Cluster, error) { return m.watcher.Live(ctx) },
		Cluster:   func() *api.Cluster { return m.watcher.Cluster() },
		Changed:   func() { m.reporter.Wake() },
		Log:       m.log.WithName("relaylog"),
	})
}

// pageCache identifies where the volume's unflushed writes are. They survive the container. They do not survive the
// node's boot, and may not survive the Pod: a volume that has failed is unmounted without them.
func pageCache(m *manager) string {
	id, err := os.ReadFile(bootIDFile)
	if err != nil {
		m.log.Info("cannot read the node's boot ID; a killed container will count as a crash of the node", "reason", err.Error())
		return m.boot
	}
	return strings.TrimSpace(string(id)) + "/" + m.PodUID
}

// pauseForReload implements reload.Options.PauseRole. A reload may set the user's sync_relay_log.
func (m *manager) pauseForReload(ctx context.Context) (func(), error) {
	resume, err := m.mode.Pause(ctx)
	c := m.watcher.Cluster()
	if err != nil || m.relayLog == nil || c == nil || relaylog.PolicyOf(c.ForInstance(m.Instance)).EveryEvent {
		return resume, err
	}
	done, err := m.relayLog.BeforeReload(ctx)
	if err != nil {
		resume()
		return nil, err
	}
	return func() { done(); resume() }, nil
}

// releaseVolume is called once the server has stopped and will not restart.
func (m *manager) releaseVolume() {
	if m.relayLog != nil {
		if err := m.relayLog.AfterStop(); err != nil {
			m.log.Error(err, "the next Pod will report that it may have lost its relay log")
		}
	}
	m.volume.Release()
}

// guarded returns the server for all code that reports positions or starts replication.
func (m *manager) guarded() agent.Server {
	if m.relayLog == nil {
		return m.server
	}
	if m.rewinder != nil {
		return ackRecorder{m.relayLog, m.rewinder}
	}
	return m.relayLog
}

func (m *manager) runRelayLog(ctx context.Context) error {
	if m.relayLog == nil {
		return nil
	}
	return m.relayLog.Run(ctx)
}

// recoveryOptions returns the options that crash recovery needs for the next start only. Fencing ends its wait.
func (m *manager) recoveryOptions(ctx context.Context) ([]string, error) {
	if m.relayLog == nil {
		return nil, nil
	}
	ctx, cancel := m.supervisor.UntilHeld(ctx)
	defer cancel()
	options, err := m.relayLog.BeforeStart(ctx, m.Instance, m.watcher.Cluster)
	return options, cmp.Or(context.Cause(ctx), err)
}

// answered is called when the server that was started last accepts connections.
func (m *manager) answered() {
	m.configurer.Answered()
	m.versions.Answered()
	if m.relayLog != nil {
		m.relayLog.Answered()
	}
}

// leadingPrimary implements relaylog.Options.Primary.
func (m *manager) leadingPrimary(ctx context.Context, others peers.Asker) *protocol.MySQL {
	c := m.watcher.Cluster()
	if c == nil || c.Status.CurrentPrimary == "" {
		return nil
	}
	reports := []protocol.Report{m.reporter.Report()}
	if c.Status.CurrentPrimary != m.Instance {
		reports = others.Ask(ctx, []string{c.Status.CurrentPrimary})
	}
	if len(reports) == 0 || reports[0].Role.Generation != c.Status.CurrentPrimaryGeneration || !reports[0].Leads() {
		return nil
	}
	return reports[0].MySQL
}
