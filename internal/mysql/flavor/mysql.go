package flavor

import (
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// mysqlDialect is the table of MySQL and Percona Server.
var mysqlDialect = Dialect{
	Name:         "MySQL",
	Flavor:       MySQL,
	DataMarker:   "mysql.ibd",
	Capabilities: Capabilities{KeepsRelayLog: true, Stamps: true},
	Programs:     mysqlPrograms,
	Options:      mysqlOptions,
	Errors:       mysqlErrors,
	Log:          mysqlLog,
	ParseGTIDs:   gtid.Parse,
	Facts:        mysqlFacts,
	Variables:    mysqlVariables,
	Writes:       mysqlWrites,
	Replication:  mysqlReplication,
	RelayLog:     mysqlRelayLog,
	Sessions:     mysqlSessions,
	Heartbeat:    mysqlHeartbeat,
	Events:       mysqlEvents,
	Clone:        mysqlClone,
	Accounts:     mysqlAccounts,
	Metrics:      mysqlMetrics,
	versions:     mysqlVersions,
	server:       mysqlServer,
}

var mysqlVersions = versionRules{
	use:       oldest.String() + " or newer",
	supported: func(v Version) bool { return v.Compare(oldest) >= 0 },
	released:  Version.released,
	untested:  func(Version) bool { return false },
	onDataOf:  Version.OnDataOf,
}

func mysqlServer(v Version) Server {
	s := Server{
		Flavor:               MySQL,
		Version:              v,
		SemiSync:             mysqlSemiSync,
		ClonePlugin:          "mysql_clone.so",
		TaggedGTIDs:          v.AtLeast(8, 3, 0),
		CommitOrderPreserved: v.AtLeast(8, 0, 27),
		GroupReplication:     v.AtLeast(8, 0, 29), // the first with a timeout for a change of primary
		NativePassword:       !v.AtLeast(8, 4, 0),
		ShowBinaryLogStatus:  "SHOW BINARY LOG STATUS",
		ResetBinaryLogs:      "RESET BINARY LOGS AND GTIDS",
	}
	if !v.AtLeast(8, 2, 0) {
		s.ShowBinaryLogStatus, s.ResetBinaryLogs = "SHOW MASTER STATUS", "RESET MASTER"
	}
	return s
}

var mysqlSemiSync = SemiSync{
	SourcePlugin:        "semisync_source.so",
	ReplicaPlugin:       "semisync_replica.so",
	SourceEnabled:       "rpl_semi_sync_source_enabled",
	SourceTimeout:       "rpl_semi_sync_source_timeout",
	WaitForReplicaCount: "rpl_semi_sync_source_wait_for_replica_count",
	WaitNoReplica:       "rpl_semi_sync_source_wait_no_replica",
	WaitPoint:           "rpl_semi_sync_source_wait_point",
	ReplicaEnabled:      "rpl_semi_sync_replica_enabled",
	StatusClients:       "Rpl_semi_sync_source_clients",
	StatusSource:        "Rpl_semi_sync_source_status",
	StatusReplica:       "Rpl_semi_sync_replica_status",
	StatusYes:           "Rpl_semi_sync_source_yes_tx",
	StatusNo:            "Rpl_semi_sync_source_no_tx",
	StatusWaiting:       "Rpl_semi_sync_source_wait_sessions",
	StatusOff:           "Rpl_semi_sync_source_no_times",
}

var mysqlPrograms = Programs{
	Server:   "mysqld",
	Client:   "mysql",
	Version:  []string{"--no-defaults", "--version"},
	Validate: []string{"--validate-config"},
	// Not flushing saves about 250 flushes. The caller syncs the volume afterwards.
	Initialize: []string{
		"--initialize-insecure", // the accounts file gives root its password
		"--super-read-only=OFF",
		"--read-only=OFF",
		"--autocommit=ON", // else MySQL 8.0 fails in a transaction that its own statements leave open
		"--skip-log-bin",
		"--performance-schema=OFF",
		"--innodb-flush-method=nosync",
		"--innodb-doublewrite=OFF",
		"--innodb-flush-log-at-trx-commit=0",
	},
	// Durability and the binary log stay as configured: this run may have to do crash recovery, and may be killed.
	Repair: []string{
		"--skip-networking", "--event-scheduler=DISABLED", "--super-read-only=OFF", "--read-only=OFF", "--autocommit=ON",
		"--general-log=OFF", "--slow-query-log=OFF", "--innodb-buffer-pool-load-at-startup=OFF", "--innodb-buffer-pool-dump-at-shutdown=OFF",
		// A password policy must not reject the passwords in the Secrets.
		"--loose-validate-password.policy=LOW", "--loose-validate-password.length=0", "--loose-validate-password.number-count=0",
		"--loose-validate-password.mixed-case-count=0", "--loose-validate-password.special-char-count=0",
	},
}

var mysqlErrors = Errors{
	Denied: []uint16{
		errno.AccessDenied, errno.PluginNotLoaded,
		errno.HostNotAllowed,                                                               // no account for this host
		errno.DatabaseDenied, errno.TableDenied, errno.ColumnDenied, errno.PrivilegeNeeded, // a privilege is missing
		errno.UserLimit,                                 // a resource limit of the account
		errno.AccessDeniedNoPassword,                    // auth_socket rejects the system user
		errno.MustChangePassword, errno.PasswordExpired, // the password has expired
		errno.OfflineMode,                       // offline_mode, which admits only administrators
		errno.AccountLocked, errno.PasswordLock, // the account is locked
	},
	BackupLock:    []uint16{errno.BackupLock},
	RelayLogLost:  []uint16{errno.ApplierMetadata},
	CloneRestart:  []uint16{errno.RestartFailed},
	CloneConfig:   []uint16{errno.CloneConfig},
	ClonePlatform: []uint16{errno.ClonePlatform},
}

var mysqlLog = ErrorLog{
	Parse: parseMySQLLogLine,
	FollowUps: []string{
		"MY-010119", // Aborting
		"MY-013236", // The designated data directory … is unusable.
	},
	Preambles: []string{
		"MY-012592", // Operating system error number … in a file operation.
		"MY-012593", // The error means the system cannot find the path specified.
		"MY-012594", // If you are installing InnoDB, …
		"MY-012595", // The error means mysqld does not have the access rights to the directory.
		"MY-012596", // Error number … means …
	},
	Damage: []string{
		"MY-011904", // Space id and page number stored in the page read in are …
		"MY-011906", // Database page corruption on disk or a failed file read of page …
		"MY-012224", // Checksum mismatch (or another fault of the first page) in datafile …
		"MY-012239", // Space ID in fsp header is …, but in the page header it is …
		"MY-013089", // Invalid redo log header checksum.
		"MY-013957", // Found page type mismatch.
	},
	BadOptions: []string{
		"MY-000067", // unknown variable …
		"MY-000068", // unknown option …
		"MY-000077", // Error while setting value …
	},
	Remedies: map[string]string{
		// io_setup() failed with EAGAIN after 5 attempts.
		"MY-012584": "the node has no asynchronous I/O slots left; raise its sysctl fs.aio-max-nr, " +
			"or in spec.mysql.parameters lower innodb_read_io_threads or set innodb_use_native_aio to OFF",
	},
	ReplicationSubsystem: "Repl",
}

// parseMySQLLogLine reads the format of MySQL 8 and later:
//
//	2026-01-02T03:04:05.678901Z 0 [ERROR] [MY-010095] [Server] Failed to access directory…
//
// Any text gives a LogLine.
func parseMySQLLogLine(line string) LogLine {
	whole := LogLine{Message: line}
	_, rest, ok := strings.Cut(line, " ") // time
	if !ok {
		return whole
	}
	_, rest, ok = strings.Cut(rest, " ") // thread
	if !ok {
		return whole
	}
	var l LogLine
	for _, field := range []*string{&l.Level, &l.Code, &l.Subsystem} {
		if *field, rest, ok = bracketed(rest); !ok {
			return whole
		}
	}
	l.Level = strings.ToUpper(l.Level[:1]) + strings.ToLower(l.Level[1:])
	l.Message = rest
	return l
}

func bracketed(text string) (inside, rest string, ok bool) {
	text, ok = strings.CutPrefix(text, "[")
	if !ok {
		return "", "", false
	}
	inside, rest, ok = strings.Cut(text, "]")
	return inside, strings.TrimPrefix(rest, " "), ok && inside != ""
}
