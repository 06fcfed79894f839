package main

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"go.uber.org/zap/zapcore"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/cmd/internal/program"
	"cnmsql.co/operator/instance/manager"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/pod/hostsfile"
	"cnmsql.co/operator/internal/protocol"
)

// containerPaths are where the Pod mounts things.
func containerPaths() manager.Paths {
	return manager.Paths{
		Data: "/var/lib/mysql", Binlog: "/var/lib/mysql-binlog", Run: "/run/cnmsql",
		ServerTLS: "/etc/cnmsql/server-tls", MySQLTLS: "/etc/cnmsql/mysql-tls", Replication: "/etc/cnmsql/replication-tls",
		Trust: "/etc/cnmsql/trust", Credentials: "/etc/cnmsql/credentials", Store: protocol.StoreDir,
	}
}

// dialect is that of the flavor that the Pod names.
func dialect(get func(string) string) (*flavor.Dialect, error) {
	d, err := flavor.DialectOf(flavor.Flavor(get("CNMSQL_FLAVOR")))
	if err != nil {
		return nil, fmt.Errorf("CNMSQL_FLAVOR: %w", err)
	}
	return d, nil
}

// serverCommand runs the image's server.
func serverCommand(d *flavor.Dialect) func(args ...string) mysqld.Command {
	return func(args ...string) mysqld.Command {
		return mysqld.Command{Args: append([]string{d.Programs.Server}, args...)}
	}
}

// archiverEnvironment limits the archiver to one core and a small heap. Most of that is buffers, which a collection
// need not scan. If a variable occurs twice, Go uses the first value.
func archiverEnvironment(inherited []string) []string {
	return append([]string{"GOMAXPROCS=1", "GOMEMLIMIT=48MiB", "GOGC=25"}, inherited...)
}

// environment reads the configuration from the Pod's environment.
func environment(get func(string) string) (manager.Config, zapcore.Level, error) {
	d, err := dialect(get)
	if err != nil {
		return manager.Config{}, 0, err
	}
	reclonedAt, _ := time.Parse(time.RFC3339Nano, get("CNMSQL_RECLONED_AT")) // zero if absent
	c := manager.Config{
		Cluster: get("CNMSQL_CLUSTER"), Namespace: get("CNMSQL_NAMESPACE"), ClusterUID: get("CNMSQL_CLUSTER_UID"),
		Instance: get("CNMSQL_INSTANCE"), PodUID: get("CNMSQL_POD_UID"), Version: program.Version(), Paths: containerPaths(),
		Dialect: d, Mysqld: serverCommand(d), HostsFile: hostsfile.Path, ReclonedAt: reclonedAt,
		// Run this same executable, even if its file has been replaced since.
		Watchdog: func() mysqld.Command {
			return mysqld.Command{Args: []string{"/proc/self/exe", "watchdog"}, Env: []string{"GOMAXPROCS=1", "GOGC=20"}}
		},
		// It inherits the environment, which may configure a proxy or an IAM role for the store.
		Archiver: func() mysqld.Command {
			return mysqld.Command{Args: []string{"/proc/self/exe", "archive"}, Env: archiverEnvironment(os.Environ())}
		},
		ArchiveReader: func() mysqld.Command {
			return mysqld.Command{Args: []string{"/proc/self/exe", "archive", "--read"}, Env: archiverEnvironment(os.Environ())}
		},
	}
	var missing []error
	for _, v := range []struct{ name, value string }{
		{"CNMSQL_CLUSTER", c.Cluster}, {"CNMSQL_NAMESPACE", c.Namespace}, {"CNMSQL_CLUSTER_UID", c.ClusterUID},
		{"CNMSQL_INSTANCE", c.Instance}, {"CNMSQL_POD_UID", c.PodUID},
	} {
		if v.value == "" {
			missing = append(missing, fmt.Errorf("%s is not set", v.name))
		}
	}
	if err := errors.Join(missing...); err != nil {
		return manager.Config{}, 0, err
	}
	if c.Mode = api.ReplicationMode(get("CNMSQL_REPLICATION_MODE")); c.Mode != "" && c.Mode != api.ReplicationGroup {
		return manager.Config{}, 0, fmt.Errorf("CNMSQL_REPLICATION_MODE is %q, not empty or %s", c.Mode, api.ReplicationGroup)
	}
	if text := get("CNMSQL_MEMORY_LIMIT"); text != "" {
		n, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return manager.Config{}, 0, fmt.Errorf("CNMSQL_MEMORY_LIMIT is %q, not a number of bytes", text)
		}
		c.MemoryLimit, c.Mysqld = n, releasingMemory(c.Mysqld, n)
	}
	if text := get("CNMSQL_GRACE_SECONDS"); text != "" {
		n, err := strconv.ParseUint(text, 10, 31)
		if err != nil {
			return manager.Config{}, 0, fmt.Errorf("CNMSQL_GRACE_SECONDS is %q, not a number of seconds", text)
		}
		c.Grace = time.Duration(n) * time.Second
	}
	level, _ := zapcore.ParseLevel(get("CNMSQL_LOG_LEVEL")) // an unknown level means info; it must not keep a server down
	return c, level, nil
}
