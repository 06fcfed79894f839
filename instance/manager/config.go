package manager

import (
	"cmp"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/internal/config"
	"cnmsql.co/operator/instance/mysqld"
)

// Config is everything that the manager is told from outside.
type Config struct {
	// Cluster, Namespace and ClusterUID are of the Cluster, Instance is the instance's name, PodUID its Pod's.
	Cluster, Namespace, ClusterUID string
	Instance, PodUID               string
	// MemoryLimit is in bytes, 0 without a limit.
	MemoryLimit uint64
	// Grace is the Pod's termination grace period, 0 when it is not known.
	Grace time.Duration
	// Version is the manager's own.
	Version string
	Paths   Paths
	// Listen is the address that the manager's servers listen on; empty for all.
	Listen string
	// Dialect is that of the Cluster's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Mode is the Cluster's replication mode; empty means asynchronous.
	Mode api.ReplicationMode
	// Mysqld is the server's program with these arguments, of which the first is the option file.
	Mysqld func(args ...string) mysqld.Command
	// Program is another program of the image, such as mariadb-backup; nil looks it up in PATH.
	Program func(name string, args ...string) mysqld.Command
	// Watchdog is the program of the dead man's switch; nil for none.
	Watchdog func() mysqld.Command
	// Archiver is the program that calls RunArchiver; nil for none.
	Archiver func() mysqld.Command

	// ports is set by tests: the members of a group cannot share a port in one network namespace.
	ports map[string]uint16
}

// port is that of an instance's mysqld.
func (c Config) port(instance string) uint16 { return cmp.Or(c.ports[instance], api.PortMySQL) }

func (c Config) paths() config.Paths { return config.Paths(c.Paths) }

func (c Config) usesGroup() bool { return c.Mode == api.ReplicationGroup }

// Paths are where things are in the container.
type Paths struct {
	// Data is the data volume, Binlog the second one, which exists only where it is mounted.
	Data, Binlog string
	// Run is for the socket and my.cnf. Tmp is the server's tmpdir; if empty, that is on the data volume.
	Run, Tmp string
	// ServerTLS holds the manager's tls.crt, tls.key and ca.crt, MySQLTLS the server's tls.crt and tls.key and Replication those
	// by which it logs in as a replica; Trust holds authorities, Credentials a directory for each account.
	ServerTLS, MySQLTLS, Replication, Trust, Credentials string
	// Store is where the Secret with the settings of the backup stores is mounted.
	Store string
}
