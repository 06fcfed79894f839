package replicacluster

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

// ChannelName is the name of the source channel: a replication channel on MySQL, and a connection on MariaDB.
const ChannelName = "cnmsql_source"

// neverRetry is the receiver's pause between two attempts to connect, in seconds. The server reconnects once at once,
// which cannot be disabled. Every later connection is started by the manager, after it has compared the GTID sets.
const neverRetry = 365 * 24 * 60 * 60

// statements builds the SQL for the source channel.
type statements struct{ d *flavor.Dialect }

// on names the channel in a statement: after the verb on MariaDB, and at the end on MySQL.
func (s statements) on(verb, rest string) string {
	if s.d.IsMariaDB() {
		return verb + " " + flavor.Quote(ChannelName) + rest
	}
	return verb + rest + " FOR CHANNEL " + flavor.Quote(ChannelName)
}

// status lists all channels, because naming one that does not exist is an error.
func (s statements) status() string {
	if s.d.IsMariaDB() {
		return "SHOW ALL SLAVES STATUS"
	}
	return flavor.ShowReplicaStatus
}

func (s statements) receivedColumn() string {
	if s.d.IsMariaDB() {
		return s.d.Facts.Positions.Received
	}
	return "Retrieved_Gtid_Set"
}

func (s statements) stop(t flavor.Thread) string { return s.on(s.d.Replication.Stop, string(t)) }

func (s statements) remove() string { return s.on(s.d.Replication.Reset, " ALL") }

func (s statements) startApplier() string { return s.on(s.d.Replication.Start, string(flavor.Applier)) }

// start starts both threads. If until is not empty, the applier stops once it has executed that set. MySQL gets the
// password here, so that it is in no table and hence in no clone or backup.
func (s statements) start(a protocol.SourceAccess, until gtid.Set) string {
	rest := ""
	switch {
	case until.IsEmpty():
	case s.d.IsMariaDB():
		rest = " UNTIL master_gtid_pos = " + flavor.Quote(until.String())
	default:
		rest = " UNTIL SQL_AFTER_GTIDS = " + flavor.Quote(until.String())
	}
	if !s.d.IsMariaDB() {
		rest += " USER = " + flavor.Quote(a.User) + " PASSWORD = " + flavor.Quote(a.Password)
	}
	return s.on(s.d.Replication.Start, rest)
}

// change sets options, which are named without the prefix SOURCE_ or MASTER_, followed by the literal ones.
func (s statements) change(options []flavor.Setting, literal ...string) string {
	verb, prefix, to := "CHANGE REPLICATION SOURCE", "SOURCE_", " TO "
	if s.d.IsMariaDB() {
		verb, prefix = "CHANGE MASTER", "MASTER_"
	}
	list := make([]string, 0, len(options)+len(literal))
	for _, o := range options {
		list = append(list, prefix+o.Name+" = "+o.Value)
	}
	return s.on(verb, to+strings.Join(append(list, literal...), ", "))
}

func setting(name, value string) flavor.Setting { return flavor.Setting{Name: name, Value: value} }

func delaySetting(delay time.Duration) flavor.Setting {
	return setting("DELAY", strconv.FormatInt(int64(delay/time.Second), 10))
}

// create configures a new channel.
func (s statements) create(a protocol.SourceAccess, files AccessFiles, delay time.Duration) string {
	if s.d.IsMariaDB() {
		return s.connect(a, files, delaySetting(delay), setting("USE_GTID", "slave_pos"))
	}
	return s.connect(a, files, delaySetting(delay), setting("AUTO_POSITION", "1"))
}

// connect sets the receiver's options. Without further ones, MySQL accepts it under a running applier.
//
// MariaDB has one switch for verifying the certificate and the host name, so from 11.4 on its receiver treats VERIFY_CA
// as REQUIRED. The manager's own read verifies the certificate before each connection.
func (s statements) connect(a protocol.SourceAccess, files AccessFiles, further ...flavor.Setting) string {
	ssl, identity := "1", "0"
	switch a.SSLMode {
	case api.SSLDisabled:
		ssl, files = "0", AccessFiles{}
	case api.SSLRequired:
		files.CA = ""
	case api.SSLVerifyCA:
		files.CA = orSystemRoots(files.CA)
	default:
		identity, files.CA = "1", orSystemRoots(files.CA)
	}
	options := append([]flavor.Setting{
		setting("HOST", flavor.Quote(a.Host)), setting("PORT", strconv.Itoa(a.Port)), setting("USER", flavor.Quote(a.User)),
		setting("SSL", ssl), setting("SSL_VERIFY_SERVER_CERT", identity), setting("SSL_CA", flavor.Quote(files.CA)),
		setting("SSL_CERT", flavor.Quote(files.Cert)), setting("SSL_KEY", flavor.Quote(files.Key)),
		setting("CONNECT_RETRY", strconv.Itoa(neverRetry)), setting("HEARTBEAT_PERIOD", fmt.Sprintf("%g", flavor.HeartbeatPeriod.Seconds())),
	}, further...)
	if s.d.IsMariaDB() {
		return s.change(append(options, setting("PASSWORD", flavor.Quote(a.Password))))
	}
	// Without TLS, caching_sha2_password needs the source's public key.
	return s.change(append(options, setting("RETRY_COUNT", "2")), "GET_SOURCE_PUBLIC_KEY = 1")
}

// systemRoots are the CA bundles of Debian and of Red Hat.
var systemRoots = []string{"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt"}

// orSystemRoots returns ca, or else the image's bundle. If there is none it still names one, so that verification fails
// instead of being skipped.
func orSystemRoots(ca string) string {
	if ca != "" {
		return ca
	}
	for _, path := range systemRoots {
		if _, err := os.Stat(path); err == nil {
			return path
		}
	}
	return systemRoots[0]
}

// replayFrom points MariaDB's stopped applier at a relay log position. Only outside GTID mode does it keep the files; see
// flavor.RelayLogSQL.Seek.
func (s statements) replayFrom(file string, offset uint64, delay time.Duration) string {
	return s.change([]flavor.Setting{
		delaySetting(delay), setting("USE_GTID", "no"), setting("LOG_FILE", "'relay-log-replay.000000'"), setting("LOG_POS", "4"),
	}, "RELAY_LOG_FILE = "+flavor.Quote(file), "RELAY_LOG_POS = "+strconv.FormatUint(offset, 10))
}

// appliers lists the session IDs of the applier's threads. MariaDB does not show their connection, but a primary has only
// this one.
func (s statements) appliers(channel string) string {
	if s.d.IsMariaDB() {
		return "SELECT ID AS id FROM information_schema.PROCESSLIST WHERE USER = 'system user' AND COMMAND IN ('Slave_SQL', 'Slave_worker')"
	}
	threads := func(table string) string {
		return "SELECT t.PROCESSLIST_ID AS id FROM performance_schema." + table + " a JOIN performance_schema.threads t USING (THREAD_ID)" +
			" WHERE a.CHANNEL_NAME = " + flavor.Quote(channel)
	}
	return threads("replication_applier_status_by_worker") + " UNION " + threads("replication_applier_status_by_coordinator")
}

// workerError returns the message of the first applier worker that failed. It is empty on MariaDB, whose status has it.
func (s statements) workerError() string {
	if s.d.IsMariaDB() {
		return ""
	}
	return "SELECT LAST_ERROR_MESSAGE AS message FROM performance_schema.replication_applier_status_by_worker WHERE CHANNEL_NAME = " +
		flavor.Quote(ChannelName) + " AND LAST_ERROR_NUMBER <> 0 ORDER BY LAST_ERROR_TIMESTAMP LIMIT 1"
}

// maxPositionalPassword is MariaDB's limit for a replication password, in bytes.
const maxPositionalPassword = 96

// unusablePassword returns why the server could not log in with a password, or nil. MySQL would truncate a long one, and
// MariaDB would quote it in its error. A line break would corrupt MariaDB's file.
func (s statements) unusablePassword(password string) *protocol.SourceProblem {
	limit := flavor.MaxReplicationPassword
	if s.d.IsMariaDB() {
		limit = maxPositionalPassword
	}
	if len(password) <= limit && utf8.ValidString(password) && !strings.ContainsAny(password, "\x00\r\n") {
		return nil
	}
	return problem(api.ReasonSourceSecretInvalid, "%s replicates only with a password of at most %d bytes of UTF-8 and without line breaks. "+
		"Change it on the source and in its Secret.", s.d.Name, limit)
}
