package flavor

// Scripts describes the flavor's command-line client and what an SQL script must not change in a Cluster.
type Scripts struct {
	// ClientOptions come first on the client's command line. PipedOptions are added when it reads a script.
	ClientOptions, PipedOptions []string
	// MariaDBComments: the server executes /*M! ... */ comments.
	MariaDBComments bool
	// SystemTables are the tables of the mysql schema that hold accounts, plugins and the state of replication. Scripts
	// may write to the others, as the output of mysql_tzinfo_to_sql does.
	SystemTables []string
	// SchemaAdvice says what is missing after the mysql schema of a dump was skipped.
	SchemaAdvice string
	// Unlogged is why a script must not turn off sql_log_bin or set gtid_purged, with the remedy.
	Unlogged string
	// SystemAccounts are the server's own accounts that it does not protect.
	SystemAccounts []string
	// Position is the variable in which a dump sets its source's position. It is skipped, as is CHANGE MASTER.
	Position string
	// GTIDVariables would give transactions GTIDs that the timeline does not explain.
	GTIDVariables []string
	// ReadOnlyAdmin: the privilege READ_ONLY ADMIN, which is part of ALL, lets an account write on a replica.
	ReadOnlyAdmin bool
}

var scripts = map[Flavor]*Scripts{
	MySQL: {
		SystemTables: []string{
			"user", "db", "global_grants", "tables_priv", "columns_priv", "procs_priv", "proxies_priv", "default_roles",
			"role_edges", "password_history", "plugin", "component", "gtid_executed", "slave_master_info",
			"slave_relay_log_info", "slave_worker_info", "global_priv",
		},
		SchemaAdvice: "Accounts in it are not loaded: use CREATE USER and GRANT",
		Unlogged: "the script turns off sql_log_bin or sets gtid_purged, so replicas would not get its data and the next " +
			"failover would lose it. Create the dump with --set-gtid-purged=OFF",
	},
	MariaDB: {
		// The connection is a Unix socket. From 11.4 the client would otherwise use TLS on it.
		ClientOptions:   []string{"--no-defaults", "--skip-ssl"},
		PipedOptions:    []string{"--sandbox"},
		MariaDBComments: true,
		SystemTables: []string{
			"global_priv", "user", "db", "tables_priv", "columns_priv", "procs_priv", "proxies_priv", "roles_mapping",
			"plugin", "gtid_slave_pos", "proc", "event",
		},
		SchemaAdvice: "Accounts in it are not loaded: use CREATE USER and GRANT. " +
			"Stored routines and events are loaded only from a dump created with --routines --events",
		Unlogged: "the script turns off sql_log_bin or sets gtid_purged, so replicas would not get its data and the next " +
			"failover would lose it. Remove the statement, or create a dump of MySQL with --set-gtid-purged=OFF",
		SystemAccounts: []string{"mariadb.sys"},
		Position:       "gtid_slave_pos",
		GTIDVariables:  []string{"gtid_binlog_state", "gtid_domain_id", "gtid_seq_no", "server_id"},
		ReadOnlyAdmin:  true,
	},
}

// Scripts returns the flavor's table for the client and its scripts. It is shared and must not be modified.
func (d *Dialect) Scripts() *Scripts { return scripts[d.Flavor] }
