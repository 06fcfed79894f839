package flavor

import "time"

// Never is the age, in microseconds, that FactsSQL.Read returns for something that has not happened.
const Never = "4611686018427387903"

// FactsSQL reads the state that the role of an instance depends on.
type FactsSQL struct {
	// Version returns the text that Detect reads, ServerUUID the server's identity in GTIDs.
	Version, ServerUUID string
	// Read has three results. The first is one row: uuid, ro, sro, offline, executed, purged. The second describes the
	// receiver: state, received, beats, queued, queueing, age. The third is the replica status, with ReplicaColumns.
	Read string
	// Globals is the first statement of Read. It is empty if the flavor's GTIDs are positions.
	Globals string
	// SemiSyncStatus returns the semi-sync status variables.
	SemiSyncStatus string
	// Executed returns the executed GTIDs.
	Executed string
	// Positions is nil unless the flavor's GTIDs are positions.
	Positions *PositionSQL
}

// VariablesSQL reads server variables. Lists of variables have the columns Variable_name and Value.
type VariablesSQL struct {
	// Select lists global variables, and fails if one does not exist. Those among switches are ON or OFF.
	Select func(names, switches []string) string
	// Show lists those of the global variables that exist, Status likewise the status variables.
	Show, Status func(names ...string) string
	// SQLMode returns the session's sql_mode.
	SQLMode string
	// BinlogSettings returns the expiry in seconds and the maximum size of binary logs.
	BinlogSettings string
	// These return two columns, for the maps and lists of mysql.Settings. They override a user's sql_select_limit.
	All, SetBy, Persisted, Plugins, Components string
}

// WritesSQL controls whether the server accepts writes and clients.
type WritesSQL struct {
	Close, Open                 string
	RefuseClients, AdmitClients string
	// LimitLogins allows each account one connection, and UnlimitLogins undoes that. Neither changes a server that
	// refuses clients. They are empty without KillEndsAckWait.
	LimitLogins, UnlimitLogins string
	// LoginCheck is what RefuseClients and LimitLogins put before the user's init_connect. If there is one, my.cnf alone
	// does not refuse every client, and a server must run RefuseClients as it starts.
	LoginCheck string
	// ReadOnly returns two columns: whether clients cannot write, and whether administrators cannot. SuperReadOnly
	// returns only the second.
	ReadOnly, SuperReadOnly string
}

// ReplicationSQL controls and inspects replication.
type ReplicationSQL struct {
	// Start and Stop are followed by a Thread.
	Start, Stop     string
	Reset, ResetAll string
	// ChangeSource takes a validated source. With reposition it also switches to GTID auto-positioning.
	ChangeSource func(to Source, reposition bool) string
	// StartRejected starts a receiver that no source lets in. EndDelay removes the delay of a stopped applier.
	StartRejected, EndDelay string
	// SetDelay sets the delay of a stopped channel.
	SetDelay func(seconds int) string
	// ShowReplicas lists the connected replicas, with their host names in Columns.ReplicaHost.
	ShowReplicas string
	// WorkerError returns the message of the first applier worker that failed.
	WorkerError string
	// ConnectingThreads returns the kernel's thread ids of receivers that are connecting.
	ConnectingThreads string
	// AckReceiver is nil if the server wakes that thread by itself.
	AckReceiver *AckReceiver
	// ApplierInTransaction returns the session id of an applier that is in the middle of a transaction. It is empty if
	// Stop does not wait for the rest of that transaction.
	ApplierInTransaction string
	// Acknowledgers returns the user and host of each connected semi-sync replica.
	Acknowledgers string
	// Purge deletes the binary logs before the named one.
	Purge     func(before string) string
	ReloadTLS string
	Columns   ReplicaColumns
}

// ReplicaColumns are column names of the replica status.
type ReplicaColumns struct {
	Channel, SourceHost, SourceUUID   string
	IORunning, IOErrno, IOError       string
	SQLRunning, SQLErrno, SQLError    string
	Delay, SecondsBehind, ReplicaHost string
}

// SessionsSQL inspects and kills sessions.
type SessionsSQL struct {
	// ID returns the session's id. IDAndServer adds the server_id.
	ID, IDAndServer string
	// Connected returns a name and the number of connections, and MaxConnections their limit.
	Connected, MaxConnections string
	// List is the process list.
	List string
	Kill func(id uint64) string
	// ServerUsers are the users of the server's own threads in the process list. ApplierUser is one of them.
	ServerUsers []string
	ApplierUser string
	// SetVariable sets a user variable. ReplicaVariable reads it from a recently used session of an account that also
	// reads the binary log.
	SetVariable     func(name, value string) string
	ReplicaVariable func(name string) string
	// RefusedWriters returns the ids of network sessions in which a recent statement failed on read_only.
	RefusedWriters string
	// BriefLocks limits the session's lock waits to a second.
	BriefLocks string
	// Variables are the flavor's own session variables for the manager's statements. It may be nil.
	Variables map[string]string
	// BlockCommits waits briefly for the commits in flight, and blocks new ones until the session ends. Only a flavor
	// with KillEndsAckWait has it. A table lock makes it fail, so a step-down uses KillSoftly.
	BlockCommits []string
	// KillSoftly is Kill, except that it does not end a wait for an acknowledgement.
	KillSoftly func(id uint64) string
}

// KillSoftly returns the statement that a user should kill a session with.
func (f Flavor) KillSoftly(id int64) string {
	d, _ := DialectOf(f)
	return d.OrDefault().Sessions.KillSoftly(uint64(id)) // #nosec G115 -- a session's ID is not negative
}

// HeartbeatSQL writes and reads the heartbeat table.
type HeartbeatSQL struct {
	CreateDatabase, CreateTable string
	// Probe succeeds if the table has pt-heartbeat's columns; AddGeneration adds ours.
	Probe, AddGeneration string
	// Read returns server id, time and generation of each row. Clear deletes all rows.
	Read, Clear string
	Write       func(serverID uint32, generation int64, at time.Time) string
	// Session has the variables of a session that writes.
	Session map[string]string
	// Number assigns a GTID to the session's next transaction, and Automatic ends that. Commit writes an empty
	// transaction under the GTID; Rollback releases it. They require Capabilities.Stamps.
	Number                      func(number uint64) string
	Automatic, Commit, Rollback string
	// AckRequest is nil for a flavor with Capabilities.Stamps, whose heartbeat has the same effect.
	AckRequest *AckRequestSQL
}

// AckRequestSQL commits a transaction only so that a replica acknowledges it, and with it all earlier ones.
type AckRequestSQL struct {
	// NoWait makes the session fail instead of waiting for a lock.
	NoWait string
	// Write changes one row of the table that CreateTable creates.
	Write, CreateTable string
	// Connects is the status variable that counts the connections of replicas since the server started.
	Connects string
}

// EventsSQL keeps scheduled events running across a change of primary. See the functions and constants in events.go.
type EventsSQL struct {
	List                                string
	FindRecord, ReadRecord, CreateTable string
	WriteRecord                         func(serverUUID, events string) string
	Read                                func(schema, name string) string
	Enable                              func(schema, name, definer string) string
	Session                             func(client, collation string) string
	InCharacterSet                      func(text, set string) string
	// Identity returns the value for WriteRecord that ReadRecord recognizes. If empty, that is FactsSQL.ServerUUID.
	Identity string
	// Writer returns the account that changes events, given the control account. If nil, the control account does.
	Writer func(control string) string
	// StartScheduler starts the event scheduler unless the server is read-only, and StopScheduler stops it. They are
	// empty if the server suspends its scheduler while it is read-only.
	StartScheduler, StopScheduler string
}

// CloneSQL copies a donor into a running server. A flavor without it needs provision.Plan.Copy.
type CloneSQL struct {
	// Variables are set before Start, as strings.
	Variables func(donor Source) []Setting
	Start     func(donor Source) string
	// Charsets returns the donor's collation_server and character_set_filesystem.
	Charsets string
	// Status returns the state, error number and error message of the last clone.
	Status string
	// Progress returns the number of copy stages, and their estimated and copied bytes.
	Progress string
	// CopyingPages returns more than 0 while the clone copies the pages that changed during its file copy.
	CopyingPages string
	// Dropped returns more than 0 once the recipient has begun to drop its data.
	Dropped string
}

// InternalAccount is an account that the operator manages.
type InternalAccount struct {
	// Name is what Account returns for User.
	Name, User, Password string
	// Replication is false for the control account. Subject is the certificate subject that replication requires.
	Replication bool
	Subject     string
	// Group: the members of a replication group connect to each other with this account.
	Group bool
}

// AccountsSQL manages accounts and initializes a database. An account argument is what Account returns.
type AccountsSQL struct {
	// Read returns an account's row in the grant tables. Hosts returns the column host for each account of a user.
	Read  func(user, host string) string
	Hosts func(user string) string
	// Plugin is the authentication plugin of the internal accounts. Newer servers lack the DeprecatedPlugins.
	Plugin            string
	DeprecatedPlugins []string
	// These must be in the column dynamic_privileges of Read.
	ControlPrivileges, ReplicationPrivileges []string
	// LocalRepair: the control account can write on a replica, so each instance repairs its own accounts, unlogged.
	LocalRepair bool
	// Create creates an internal account. Restore repairs one, and succeeds whether or not it exists.
	Create, Restore func(InternalAccount) []string
	Drop            func(account string) string
	// SetPasswords leaves an internal account and its companion exactly these passwords. It needs LocalRepair.
	SetPasswords func(a InternalAccount, passwords ...string) string
	// Initialize begins the init file of a new data directory, and sets the password of root@localhost.
	Initialize func(rootPassword string) []string
	// CreateRoot creates a further root account. ResetRoot also accepts an existing one in any state.
	CreateRoot, ResetRoot func(account, password string) []string
	// LockRoot locks a root account, if it exists, under a throwaway password.
	LockRoot func(account, password string) string
	// MigrateRoot moves the root accounts that exist to the authentication plugin of the internal accounts.
	MigrateRoot func(password string, accounts ...string) string
	// CreateOwner creates the application's account. ResetOwner leaves it this password and no other.
	CreateOwner func(account, password string) string
	ResetOwner  func(account, password string) []string
	// CreateDatabase omits an empty character set or collation. GrantDatabase takes a name or a pattern.
	CreateDatabase func(name, characterSet, collation string) string
	GrantDatabase  func(database, account string) string
	// LiteralGrants returns whether GRANT takes a database name literally rather than as a pattern.
	LiteralGrants string
	// PreparedXA lists the prepared XA transactions.
	PreparedXA string
	// Plugins lists the plugin, user and host of each account that is not locked, sorted in that order. It is empty if
	// no series of the flavor disables an authentication plugin.
	Plugins string
}

// MetricsSQL has the queries of package monitoring.
type MetricsSQL struct {
	Ping, Status, Variables, Replica, Binlogs string
	// InnoDB returns name, subsystem, type and count. Heartbeat returns server id, current time and stored time.
	InnoDB, Heartbeat string
	// Isolation is the name of the variable with the transaction isolation level.
	Isolation string
	// CustomLimits has the server end a session's statements after 6 s. CustomReadOnly makes the session read-only.
	CustomLimits, CustomReadOnly string
}

// MetricNames export a flavor's metrics under MySQL's names.
type MetricNames struct {
	// Alias returns MySQL's name for a variable or replica status column, in lower case, or "" if it is the same. The
	// value is exported under both names. It may be nil.
	Alias func(name string) string
	// Constants are variables of MySQL whose value is built into this flavor.
	Constants map[string]float64
}

// AckReceiver identifies the thread that reads semi-sync acknowledgements on a primary.
type AckReceiver struct {
	// Name is its name in the kernel, on versions that name their threads.
	Name string
	// Thread returns its kernel thread id, if the performance schema is on.
	Thread string
}
