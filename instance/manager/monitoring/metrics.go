package monitoring

import (
	"context"
	"errors"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/monitoring"
	"cnmsql.co/operator/instance/role"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// monitored returns the Cluster whose spec.monitoring applies. Before the Cluster is first read that is an empty one,
// and mysqld does not run yet.
func (s *Subsystem) monitored() *api.Cluster {
	if c := s.Cluster(); c != nil {
		return c
	}
	return &api.Cluster{}
}

// Metrics returns the server of the metrics port.
func (s *Subsystem) Metrics() control.OptionalTLS {
	mysqld := monitoring.NewExporter(monitoring.ExporterOptions{
		Dialect: s.Dialect, BinlogDir: s.Layout.Binlog,
		Server: s.Server.SQL, Heartbeat: func() bool { return s.Reports.Report().Heartbeat != nil }, Configured: s.configured, Log: s.Log.WithName("exporter"),
		OnlyUp: func() bool {
			spec := s.monitored().Spec.Monitoring
			return spec != nil && spec.DisableDefaultQueries
		},
	})
	l := s.Control.Listener(api.PortMetrics, control.Metrics(s.Reports, mysqld, s.queries))
	l.TLS = s.Control.Certificates.MetricsTLS()
	return control.OptionalTLS{Listener: *l, Required: func() bool { return s.monitored().MetricsTLSEnabled() }}
}

// configured returns the variables that the manager changes at run time, together with the server's start time.
func (s *Subsystem) configured() any {
	r := s.Reports.Report()
	now := struct {
		since                                    time.Time
		readOnly, superReadOnly, source, replica bool
		waitFor                                  int
	}{since: r.Server.Since}
	if state := r.MySQL; state != nil {
		now.readOnly, now.superReadOnly = state.ReadOnly, state.SuperReadOnly
		now.source, now.replica, now.waitFor = state.SemiSync.SourceEnabled, state.SemiSync.ReplicaEnabled, state.SemiSync.WaitFor
	}
	return now
}

func (s *Subsystem) newQueries() *monitoring.QueryRunner {
	return monitoring.NewQueryRunner(monitoring.QueryOptions{
		Dialect: s.Dialect, Socket: s.Paths.Socket(), EnsureAccount: s.Declared.EnsureInternal, State: s.queryState,
		ControlPassword: s.Credentials.ControlPassword, RestorePassword: s.restoreMonitorPassword,
		Interval: func() time.Duration { return s.monitored().MetricsQueriesTTL() },
		Changed:  s.Reports.Wake,
		Log:      s.Log.WithName("queries"),
	})
}

func (s *Subsystem) queryState() monitoring.QueryState {
	switch r := s.Reports.Report(); {
	case r.MySQL == nil || r.MySQL.Offline || r.Stopping || r.Provision != nil:
		return monitoring.Unavailable
	case r.Role.Name == role.Primary && r.MySQL.Writable():
		return monitoring.Primary
	}
	return monitoring.ReadOnly
}

// restoreMonitorPassword undoes a source's change of the monitor account's password, unlogged. Only MariaDB needs it,
// because its source channel skips nothing. The grants stay the source's, so that its later statements still apply.
func (s *Subsystem) restoreMonitorPassword(ctx context.Context, password string) error {
	d := s.Server.SQL.Dialect().Accounts
	if !d.LocalRepair || s.monitored().Status.Replica == nil {
		return errors.New("only the writable primary changes it")
	}
	return s.Server.SQL.ChangeAccountsLocally(ctx, d.ResetOwner(flavor.Account(api.AccountMonitor, "localhost"), password)...)
}
