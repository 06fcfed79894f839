package flavor

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/gtid"
)

// mariadbDialect is the table of MariaDB. It has no Clone: replicas join from a mariadb-backup stream.
var mariadbDialect = Dialect{
	Name:         "MariaDB",
	Flavor:       MariaDB,
	Capabilities: Capabilities{KillEndsAckWait: true, OneAck: true, EarlyStopHangs: true},
	Programs:     mariadbPrograms,
	Options:      mariadbOptions,
	Errors:       mariadbErrors,
	Log:          mariadbLog,
	DataMarker:   "aria_log_control",
	ParseGTIDs:   gtid.ParseMariaDB,
	Facts:        mariadbFacts,
	Variables:    mariadbVariables,
	Writes:       mariadbWrites,
	Replication:  mariadbReplication,
	RelayLog:     mariadbRelayLog,
	Sessions:     mariadbSessions,
	Heartbeat:    mariadbHeartbeat,
	Events:       mariadbEvents,
	Accounts:     mariadbAccounts,
	Metrics:      mariadbMetrics,
	MetricNames:  mariadbMetricNames,
	versions:     mariadbVersions,
	server:       mariadbServer,
}

// mariadbLatest is the latest series that the operator is tested with.
var mariadbLatest = Version{11, 8, newest}

var mariadbVersions = versionRules{
	use: "10.11.9 or a later 10.11, 11.4.3 or a later 11.4, or 11.8",
	supported: func(v Version) bool {
		return v.Major == 10 && v.AtLeast(10, 11, 9) || v.Major == 11 && v.Minor == 4 && v.Patch >= 3 || v.AtLeast(11, 8, 0)
	},
	released: func(v Version) bool {
		return v.Major == 5 || v.Major >= 10 && v.Major < 20 && (v.Minor <= 11 || v.Minor == newest)
	},
	untested: func(v Version) bool { return v.Major > mariadbLatest.Major },
	// MariaDB upgrades from any earlier series, and downgrades only within a series.
	onDataOf: func(v, data Version) string {
		if v.Compare(data) >= 0 || v.ClonesFrom(data) {
			return ""
		}
		return fmt.Sprintf("MariaDB %s cannot downgrade data from %s: use %d.%d or newer", v, data, data.Major, data.Minor)
	},
}

func mariadbServer(v Version) Server {
	return Server{
		Flavor: MariaDB, Version: v, SemiSync: mariadbSemiSync, CommitOrderPreserved: true, NativePassword: true,
		ShowBinaryLogStatus: "SHOW MASTER STATUS", ResetBinaryLogs: "RESET MASTER",
	}
}

// mariadbSemiSync is built in, and always waits for one acknowledgement: there are no plugins and no count.
var mariadbSemiSync = SemiSync{
	SourceEnabled:  "rpl_semi_sync_master_enabled",
	SourceTimeout:  "rpl_semi_sync_master_timeout",
	WaitNoReplica:  "rpl_semi_sync_master_wait_no_slave",
	WaitPoint:      "rpl_semi_sync_master_wait_point",
	ReplicaEnabled: "rpl_semi_sync_slave_enabled",
	StatusClients:  "Rpl_semi_sync_master_clients",
	StatusSource:   "Rpl_semi_sync_master_status",
	StatusReplica:  "Rpl_semi_sync_slave_status",
	StatusYes:      "Rpl_semi_sync_master_yes_tx",
	StatusNo:       "Rpl_semi_sync_master_no_tx",
	StatusWaiting:  "Rpl_semi_sync_master_wait_sessions",
	StatusOff:      "Rpl_semi_sync_master_no_times",
}

var mariadbPrograms = Programs{
	Server:         "mariadbd",
	Client:         "mariadb",
	Version:        []string{"--no-defaults", "--version"},
	Validate:       []string{"--help", "--verbose"},
	ValidateByHelp: true,
	Repair: []string{
		"--skip-networking", "--event-scheduler=DISABLED", "--read-only=OFF", "--autocommit=ON", "--general-log=OFF",
		"--slow-query-log=OFF", "--strict-password-validation=OFF",
	},
}

var mariadbErrors = Errors{
	Denied: []uint16{
		errno.AccessDenied, errno.PluginNotLoaded,
		errno.HostNotAllowed,                                                               // no account for this host
		errno.DatabaseDenied, errno.TableDenied, errno.ColumnDenied, errno.PrivilegeNeeded, // a privilege is missing
		errno.UserConnections, errno.UserLimit, // max_user_connections, or a resource limit of the account
		errno.AccessDeniedNoPassword,                    // unix_socket rejects the system user
		errno.MustChangePassword, errno.PasswordExpired, // the password has expired
		errno.UserBlocked, errno.AccountLockedMariaDB, // the account is blocked by max_password_errors, or locked
	},
}

// MariaDB's log has no codes. The parser assigns these to the lines that ErrorLog classifies.
const (
	logAborting  = "aborting"
	logFileError = "file-error"
	logDamage    = "damaged-file"
	logBadOption = "bad-option"
	logKeyFile   = "key-file"
)

var mariadbLog = ErrorLog{
	Parse: parseMariaDBLogLine, FollowUps: []string{logAborting}, Preambles: []string{logFileError}, ReplicationSubsystem: "Repl",
	Damage: []string{logDamage}, BadOptions: []string{logBadOption},
	Remedies: map[string]string{logKeyFile: "the key file may begin with a byte order mark; save it as UTF-8 without one"},
}

var (
	mariadbLogFormat = regexp.MustCompile(`^\d[\d-]+ +\d+:\d\d:\d\d (?:\d+ )?\[(ERROR|Warning|Note)\] (?:Buffered \w+: )?(.*)$`)
	// A statement of --bootstrap or --init-file that fails is logged without time and level.
	mariadbStatementError = regexp.MustCompile(`^ERROR: (\d+) +(.*)$`)
	mariadbReplicationLog = regexp.MustCompile(`(?i)^(slave|master|semi-?sync|read semi-sync|error (reading|running query)|error in Log_event)`)
	mariadbFileErrors     = []string{"Operating system error number", "The error means", "Error number", "If you are installing"}
	// "Data structure corruption" is no evidence: a wrong innodb_page_size causes it too.
	mariadbDamage = regexp.MustCompile(`^(Inconsistent tablespace ID in|Space id and page no stored in the page|Database page corruption on disk|` +
		`Checksum mismatch in|Header page consists of zero bytes|Invalid log header checksum)|Page read from tablespace is corrupted`)
	mariadbKeyFile   = regexp.MustCompile(`^\S+: Syntax error at .+ line 1, column 1$`)
	mariadbBadOption = regexp.MustCompile(`^\S+: (unknown (variable|option)|Error while setting value) `)
)

// parseMariaDBLogLine accepts any text, and reads this format:
//
//	2026-01-02  3:04:05 0 [ERROR] InnoDB: Unable to lock ./ibdata1 error: 11
func parseMariaDBLogLine(line string) LogLine {
	line = WithoutPasswords(line)
	if m := mariadbStatementError.FindStringSubmatch(line); m != nil {
		return LogLine{Level: "Error", Code: m[1], Subsystem: "Server", Message: m[2]}
	}
	m := mariadbLogFormat.FindStringSubmatch(line)
	if m == nil {
		return LogLine{Message: line}
	}
	l := LogLine{Level: m[1][:1] + strings.ToLower(m[1][1:]), Subsystem: "Server", Message: m[2]}
	switch rest, innodb := strings.CutPrefix(l.Message, "InnoDB: "); {
	case innodb:
		l.Subsystem, l.Message = "InnoDB", rest
		if slices.ContainsFunc(mariadbFileErrors, func(start string) bool { return strings.HasPrefix(rest, start) }) {
			l.Code = logFileError
		} else if mariadbDamage.MatchString(rest) {
			l.Code = logDamage
		}
	case mariadbBadOption.MatchString(l.Message):
		l.Code = logBadOption
	case mariadbKeyFile.MatchString(l.Message):
		l.Code = logKeyFile
	case l.Message == "Aborting":
		l.Code = logAborting
	case mariadbReplicationLog.MatchString(l.Message):
		l.Subsystem = "Repl"
	}
	return l
}
