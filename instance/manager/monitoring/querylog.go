package monitoring

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/monitoring/querylog"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
	"cnmsql.co/operator/internal/protocol"
)

func (s *Subsystem) runQueryLogs(ctx context.Context) error {
	hostname, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("reading the host name: %w", err)
	}
	return querylog.New(querylog.Options{
		Instance: s.Instance, Hostname: hostname, DataDir: s.Layout.Data, StateDir: s.Layout.State,
		Server: func() (running, stopped bool) {
			state := s.Server.Supervisor.State()
			return state.Server == protocol.ServerRunning, state.Pid == 0
		},
		Execute: s.Server.SQL.Execute, Named: namedFiles(s.Cluster),
		OwnUsers: []string{api.AccountControl, flavor.WriterUser(api.AccountControl)},
		Output:   os.Stdout, Log: s.Log.WithName("query-logs"),
	}).Run(ctx)
}

// namedFiles returns a function that reports whether spec.mysql names a file of the data directory.
func namedFiles(cluster func() *api.Cluster) func(path string) bool {
	var generation int64
	var named []mycnf.Destination
	return func(path string) bool {
		if c := cluster(); c != nil && c.Generation != generation {
			generation, named = c.Generation, mycnf.Destinations(c.Spec.MySQL.Parameters, c.Spec.MySQL.AdditionalConfigFiles)
		}
		return slices.ContainsFunc(named, func(d mycnf.Destination) bool {
			file := filepath.Clean(d.Value)
			return file == path || file == filepath.Base(path)
		})
	}
}
