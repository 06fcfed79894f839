package manager

import (
	"cmp"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/config"
	"cnmsql.co/operator/instance/manager/subsystem"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Config is all the input that the manager takes from its caller.
type Config struct {
	// Cluster, Namespace and ClusterUID identify the Cluster. Instance is the instance's name, and PodUID its Pod's
	// UID.
	Cluster, Namespace, ClusterUID string
	Instance, PodUID               string
	// ReclonedAt is when the Pod was created, if that was for a re-clone.
	ReclonedAt time.Time
	// MemoryLimit is in bytes, 0 without a limit.
	MemoryLimit uint64
	// Grace is the Pod's termination grace period, 0 when it is not known.
	Grace time.Duration
	// Version is the version of the manager.
	Version string
	Paths   Paths
	// HostsFile is where verified peers are listed for mysqld; empty for nowhere.
	HostsFile string
	// Listen is the address that the manager's servers listen on; empty for all.
	Listen string
	// Dialect is that of the Cluster's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Mode is the Cluster's replication mode; empty means asynchronous.
	Mode api.ReplicationMode
	// Mysqld returns the command that runs the server binary with these arguments. The first one names the option file.
	Mysqld func(args ...string) mysqld.Command
	// Program is another program of the image, such as mariadb-backup; nil looks it up in PATH.
	Program func(name string, args ...string) mysqld.Command
	// Watchdog returns the command that runs the watchdog; nil for none.
	Watchdog func() mysqld.Command
	// Archiver is the program that calls RunArchiver; nil for none.
	Archiver func() mysqld.Command
	// ArchiveReader is the program that calls RunArchiveReader; nil for none.
	ArchiveReader func() mysqld.Command
	// InPlace is nil for a manager that cannot be upgraded in place.
	InPlace *InPlace

	// inherited is nil unless this manager has replaced another in place.
	inherited *subsystem.State
	// ports is set by tests: the members of a group cannot share a port in one network namespace.
	ports map[string]uint16
}

// port is that of an instance's mysqld.
func (c Config) port(instance string) uint16 { return cmp.Or(c.ports[instance], api.PortMySQL) }

func (c Config) paths() config.Paths { return config.Paths(c.Paths) }

func (c Config) usesGroup() bool { return c.Mode == api.ReplicationGroup }

// Paths are the container's directories.
type Paths struct {
	// Data is the data volume. Binlog is the binary log volume; that path exists only if the volume is mounted.
	Data, Binlog string
	// Run is for the socket and my.cnf. Tmp is the server's tmpdir; if empty, that is on the data volume.
	Run, Tmp string
	// ServerTLS holds the manager's tls.crt, tls.key and ca.crt. MySQLTLS holds mysqld's tls.crt and tls.key, and
	// Replication its client key pair for replication. Trust holds additional CAs, and Credentials a directory for each
	// account.
	ServerTLS, MySQLTLS, Replication, Trust, Credentials string
	// Store is where the Secret with the settings of the backup stores is mounted.
	Store string
}
