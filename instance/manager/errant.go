package manager

import (
	"path/filepath"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/internal/control/peers"
	"cnmsql.co/operator/instance/internal/errant"
)

// newErrantSaver creates the part that keeps a replica's errant transactions before its automatic re-clone.
func (m *manager) newErrantSaver(others *peers.Client) *errant.Saver {
	return &errant.Saver{
		Instance: m.Instance, Fetch: others.Errant, Log: m.log.WithName("errant"),
		Dir:     func() string { return filepath.Join(m.configurer.Layout().State, "errant") },
		Cluster: func() *api.Cluster { return m.watcher.Cluster() },
		Changed: func() { m.reporter.Wake() },
	}
}

// errantLogs serves this instance's errant transactions.
func (m *manager) errantLogs() errant.Logs {
	return errant.Logs{Dir: func() string { return m.configurer.Layout().Binlog }}
}
