package manager

import (
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/exporter"
	"cnmsql.co/operator/instance/internal/customqueries"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/instance/server"
)

// monitored returns the Cluster whose spec.monitoring applies. Before the Cluster is first read that is an empty one,
// and mysqld does not run yet.
func (m *manager) monitored() *api.Cluster {
	if c := m.watcher.Cluster(); c != nil {
		return c
	}
	return &api.Cluster{}
}

func (m *manager) metrics() server.OptionalTLS {
	mysqld := exporter.New(exporter.Options{
		Dialect: m.Dialect,
		Server:  m.server, Heartbeat: func() bool { return m.reporter.Report().Heartbeat != nil }, Configured: m.configured, Log: m.log.WithName("exporter"),
		OnlyUp: func() bool {
			spec := m.monitored().Spec.Monitoring
			return spec != nil && spec.DisableDefaultQueries
		},
	})
	l := m.listener(api.PortMetrics, server.Metrics(m.reporter, mysqld, m.queries))
	l.TLS = m.certificates.MetricsTLS()
	return server.OptionalTLS{Listener: *l, Required: func() bool { return m.monitored().MetricsTLSEnabled() }}
}

func (m *manager) newQueries() *customqueries.Runner {
	return customqueries.New(customqueries.Options{
		Dialect: m.Dialect, Socket: m.paths().Socket(), EnsureAccount: m.declared.EnsureInternal, State: m.queryState,
		ControlPassword: m.data.controlPassword, RestorePassword: m.restoreMonitorPassword,
		Interval: func() time.Duration { return m.monitored().MetricsQueriesTTL() },
		Changed:  func() { m.reporter.Wake() },
		Log:      m.log.WithName("queries"),
	})
}

func (m *manager) queryState() customqueries.State {
	switch r := m.reporter.Report(); {
	case r.MySQL == nil || r.MySQL.Offline || r.Stopping || r.Provision != nil:
		return customqueries.Unavailable
	case r.Role.Name == role.Primary && r.MySQL.Writable():
		return customqueries.Primary
	}
	return customqueries.ReadOnly
}
