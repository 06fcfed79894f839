package monitoring

import (
	"context"
	"database/sql"
	"path/filepath"
	"slices"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/dump/unlogged"
	"cnmsql.co/operator/instance/server/mysql"
)

// lastCheckTimeout is how long BeforeStop may delay a shutdown.
const lastCheckTimeout = time.Second

// BeforeStop records the clients that have set sql_log_bin since the last check.
func (s *Subsystem) BeforeStop(ctx context.Context) {
	if s.Reports.Report().Provision == nil {
		s.unlogged.RecordClients(ctx, lastCheckTimeout)
	}
}

func (s *Subsystem) newUnloggedWatcher() *unlogged.Watcher {
	return &unlogged.Watcher{
		Server: unlogged.Server{Dialect: s.Dialect.OrDefault(), Open: func() *sql.DB { return mysql.OpenPool(s.Server.SQL) }},
		Marker: filepath.Join(s.Layout.State, "unlogged"),
		Role:   s.unloggedRole, Ask: s.Control.Peers.Catalog, Changed: s.Reports.Wake, Log: s.Log.WithName("unlogged"),
	}
}

func (s *Subsystem) unloggedRole() unlogged.Role {
	r, st := s.Reports.Report(), &s.monitored().Status
	skipped := func(name string) bool {
		return name == s.Instance || slices.Contains(st.DivergedInstances, name) || st.Discarding(name) != nil ||
			slices.ContainsFunc(st.Provisioning, func(p api.InstanceProvisioning) bool { return p.Instance == name })
	}
	return unlogged.Role{
		Primary:    r.Leads() && r.Provision == nil && !r.Stopping && st.CurrentPrimary == s.Instance,
		Replica:    r.MySQL != nil && r.Provision == nil && !r.Stopping && st.CurrentPrimary != s.Instance,
		Generation: st.CurrentPrimaryGeneration, Started: r.Server.Since,
		Replicas: slices.DeleteFunc(slices.Clone(st.InstanceNames), skipped),
	}
}
