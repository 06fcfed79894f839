package flavor

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"cnmsql.co/operator/internal/mysql/gtid"
)

// Dialect is the table of one flavor: everything that is common to its versions. It is known before any server runs.
// What depends on the version is in [Server]. A Dialect is shared and must not be modified.
type Dialect struct {
	// Name is the product's name in messages.
	Name string
	// Flavor is its name in the spec.
	Flavor Flavor
	Capabilities
	Programs Programs
	Options  Options
	Errors   Errors
	Log      ErrorLog
	// DataMarker is a file that every data directory of this flavor has, and none of another flavor.
	DataMarker string
	// ParseGTIDs parses the GTID text that the server returns.
	ParseGTIDs func(text string) (gtid.Set, error)

	Facts       FactsSQL
	Variables   VariablesSQL
	Writes      WritesSQL
	Replication ReplicationSQL
	RelayLog    RelayLogSQL
	Sessions    SessionsSQL
	Heartbeat   HeartbeatSQL
	Events      EventsSQL
	Clone       CloneSQL
	Accounts    AccountsSQL
	Metrics     MetricsSQL
	MetricNames MetricNames

	versions versionRules
	// server describes a supported version.
	server func(Version) Server
}

// dialects has the table of each supported flavor.
var dialects = map[Flavor]*Dialect{MySQL: &mysqlDialect, MariaDB: &mariadbDialect}

// DialectOf returns the dialect of a flavor as the spec names it. Empty means the default.
func DialectOf(f Flavor) (*Dialect, error) {
	d, supported := dialects[cmp.Or(f, MySQL)]
	if !supported {
		return nil, fmt.Errorf("flavor %.40q is %w: use %q or %q", f, ErrNotSupported, MySQL, MariaDB)
	}
	return d, nil
}

// DialectOfData returns the dialect whose DataMarker exists in a data directory, or nil.
func DialectOfData(exists func(name string) bool) *Dialect {
	for _, f := range slices.Sorted(maps.Keys(dialects)) {
		if exists(dialects[f].DataMarker) {
			return dialects[f]
		}
	}
	return nil
}

// Default returns the dialect of a Cluster that names no flavor: MySQL's.
func Default() *Dialect { return dialects[MySQL] }

// OrDefault returns d, or Default if d is nil.
func (d *Dialect) OrDefault() *Dialect { return cmp.Or(d, Default()) }

// IsMariaDB reports whether d is MariaDB's dialect. A nil d is the default.
func (d *Dialect) IsMariaDB() bool { return d != nil && d.Flavor == MariaDB }

// Dialect returns the table of the server's flavor. The zero Server has the default.
func (s Server) Dialect() *Dialect { return dialects[s.Flavor].OrDefault() }

// Capabilities are differences in behavior that need another procedure, not just another statement.
type Capabilities struct {
	// KeepsRelayLog: the source can be changed under a running applier, and unapplied transactions stay in the relay log.
	KeepsRelayLog bool
	// KillEndsAckWait: killing a connection ends its wait for a semi-sync acknowledgement. That may report success to
	// other clients of the same commit group.
	KillEndsAckWait bool
	// OneAck: a commit cannot wait for more than one semi-sync acknowledgement.
	OneAck bool
	// EarlyStopHangs reports whether a server that gets SIGTERM during startup can hang instead of exiting.
	EarlyStopHangs bool
	// Stamps: heartbeat writes can be numbered under HeartbeatSource, apart from the server's own transactions.
	Stamps bool
}

// Programs are the executables in the image and their command lines.
type Programs struct {
	Server, Client string
	// Version makes the server print its version and exit.
	Version []string
	// Validate makes the server check its option file and exit.
	Validate []string
	// ValidateByHelp: Validate prints the help text. That looks into the data directory, so it needs an empty one, and it
	// reports a bad option of a storage engine or plugin only in the log, with exit status 0.
	ValidateByHelp bool
	// Initialize makes the server create a data directory, run the init file and exit. These options override my.cnf.
	Initialize []string
	// Repair makes the server run an init file that changes accounts, without networking.
	Repair []string
}

// Errors are the error numbers of one flavor, by meaning. A list is empty if the flavor has no such error.
type Errors struct {
	// Denied: the account cannot log in or lacks a privilege.
	Denied []uint16
	// BackupLock: replication cannot be stopped because a client holds the backup lock.
	BackupLock []uint16
	// RelayLogLost: the applier cannot start because its relay log is missing.
	RelayLogLost []uint16
	// CloneRestart: the clone succeeded, and the server shuts down to be restarted by its supervisor.
	CloneRestart []uint16
	// CloneConfig: a variable differs between donor and recipient. No data has been dropped yet.
	CloneConfig []uint16
	// ClonePlatform: the donor runs on another CPU architecture.
	ClonePlatform []uint16
}

// LogLine is one line of the server's error log.
type LogLine struct {
	// Level is System, Error, Warning or Note; empty when the line is not in the server's own format.
	Level string
	// Code is such as MY-010095, Subsystem such as InnoDB.
	Code      string
	Subsystem string
	// Message is the rest, or the whole line.
	Message string
}

// ErrorLog describes the server's error log.
type ErrorLog struct {
	// Parse accepts any text.
	Parse func(line string) LogLine
	// FollowUps are the codes of errors that only report that the server aborts because of an earlier one.
	FollowUps []string
	// Preambles are the codes of file errors that precede the one that names the file.
	Preambles []string
	// Damage are the codes of errors that only a damaged InnoDB file causes. Errors that a wrong option can cause too
	// are not among them, even if they speak of corruption. BadOptions are the codes by which the server rejects an
	// option.
	Damage, BadOptions []string
	// Remedies explain, by code, the errors whose message does not name the cause.
	Remedies map[string]string
	// ReplicationSubsystem logs errors that do not stop the server.
	ReplicationSubsystem string
}

// Setting is one line of an option file.
type Setting struct{ Name, Value string }

// Options are the flavor's own parts of my.cnf. Package mycnf adds the options that all flavors share.
type Options struct {
	// Startup makes a starting server read-only, closed to clients and not replicating.
	Startup []Setting
	// GTID enables GTIDs; Replica configures the relay log and the applier.
	GTID, Replica []Setting
	// Network and Files disable what the operator does not manage.
	Network, Files []Setting
	// LogReplicaUpdates and NetTimeout are the names of these options.
	LogReplicaUpdates, NetTimeout string
	// Defaults come after the shared defaults. Users may override them.
	Defaults []Setting
	// Managed lists the options that users may not set.
	Managed []ManagedOption
	// OwnValues maps a managed option to the comma-separated spellings of the value that it has on every instance at all
	// times. Users may repeat that value.
	OwnValues map[string]string
	// RoleVariables follow the role at run time. The instance manager restores them if a user changes them.
	RoleVariables []string
	// Sections are the groups of an option file that the server reads. A trailing * matches any suffix.
	Sections []string
	// BaseMemory is what the container needs beside the buffer pool before clients connect, in bytes.
	BaseMemory uint64
	// Lean are smaller defaults for a tight memory limit.
	Lean []Setting
	// PoolInstances: the buffer pool is divided by innodb_buffer_pool_instances. Components: the server has components.
	PoolInstances, Components bool
}

// ManagedOption explains why users may not set an option.
type ManagedOption struct {
	// Name is in lower case, with underscores and the words source and replica. A trailing * matches any suffix.
	Name           string
	Reason, Remedy string
	// SemiSync limits the rule to clusters with semi-synchronous replication.
	SemiSync bool
	// Harmless has the comma-separated spellings of a value that users may set nevertheless.
	Harmless string
}
