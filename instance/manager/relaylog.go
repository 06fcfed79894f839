package manager

import (
	"context"

	"cnmsql.co/operator/instance/agent"
	"cnmsql.co/operator/instance/internal/peers"
	"cnmsql.co/operator/instance/internal/relaylog"
	"cnmsql.co/operator/instance/protocol"
)

// assembleRelayLog creates the guard for a flavor that would discard its relay log.
func (m *manager) assembleRelayLog(others peers.Asker) {
	if m.server.Dialect().KeepsRelayLog {
		return
	}
	layout := m.configurer.layout()
	m.relayLog = relaylog.NewGuard(relaylog.Options{
		Server: m.server, StateDir: layout.State, DataDir: layout.Data, LogDir: layout.Binlog,
		Primary: func(ctx context.Context) *protocol.MySQL { return m.writablePrimary(ctx, others) },
		Log:     m.log.WithName("relaylog"),
	})
}

// guarded returns the server for all code that reports positions or starts replication.
func (m *manager) guarded() agent.Server {
	if m.relayLog == nil {
		return m.server
	}
	return m.relayLog
}

func (m *manager) runRelayLog(ctx context.Context) error {
	if m.relayLog == nil {
		return nil
	}
	return m.relayLog.Run(ctx)
}

// recoveryOptions returns the options that crash recovery needs for the next start only.
func (m *manager) recoveryOptions(ctx context.Context) ([]string, error) {
	if m.relayLog == nil {
		return nil, nil
	}
	return m.relayLog.BeforeStart(ctx, m.Instance, m.watcher.Cluster)
}

// answered is called when the server that was started last accepts connections.
func (m *manager) answered() {
	m.configurer.answered()
	m.versions.Answered()
	if m.relayLog != nil {
		m.relayLog.Answered()
	}
}

// writablePrimary implements relaylog.Options.Primary.
func (m *manager) writablePrimary(ctx context.Context, others peers.Asker) *protocol.MySQL {
	c := m.watcher.Cluster()
	if c == nil || c.Status.CurrentPrimary == "" {
		return nil
	}
	reports := []protocol.Report{m.reporter.Report()}
	if c.Status.CurrentPrimary != m.Instance {
		reports = others.Ask(ctx, []string{c.Status.CurrentPrimary})
	}
	if len(reports) == 0 || reports[0].Role.Generation != c.Status.CurrentPrimaryGeneration || !reports[0].MySQL.Writable() {
		return nil
	}
	return reports[0].MySQL
}
