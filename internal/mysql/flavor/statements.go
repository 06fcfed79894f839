package flavor

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Thread is a replication thread that can be started and stopped on its own.
type Thread string

// The threads of a replica.
const (
	BothThreads Thread = ""
	Receiver    Thread = " IO_THREAD"
	Applier     Thread = " SQL_THREAD"
)

// Statements of MySQL, in every supported version. Code that serves any flavor reads them from the [Dialect].
const (
	ShowReplicaStatus = "SHOW REPLICA STATUS"
	ShowReplicas      = "SHOW REPLICAS"
	ReloadTLS         = "ALTER INSTANCE RELOAD TLS"
	// CloseForWrites also sets read_only.
	CloseForWrites = "SET GLOBAL super_read_only = ON"
	// OpenForWrites clears both: super_read_only = OFF alone leaves read_only as it is.
	OpenForWrites = "SET GLOBAL super_read_only = OFF, GLOBAL read_only = OFF"
	// RefuseClients disconnects and refuses all accounts without the privilege CONNECTION_ADMIN.
	RefuseClients = "SET GLOBAL offline_mode = ON"
	AdmitClients  = "SET GLOBAL offline_mode = OFF"
	// EnableRedoLog is not written to the binary log. RedoLogStatus is the status variable that shows its effect.
	EnableRedoLog = "ALTER INSTANCE ENABLE INNODB REDO_LOG"
	RedoLogStatus = "Innodb_redo_log_enabled"
	// StartStranger starts a receiver with an account that no source has. It retries until it is stopped.
	StartStranger = "START REPLICA IO_THREAD USER = 'cnmsql_nobody' PASSWORD = 'none'"
	// EndDelay is for a stopped applier. The relay log stays if the receiver runs.
	EndDelay = "CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 0"
)

// The server's limits for a replication login, in bytes of UTF-8. An account can have a longer password, but no replica
// could use it.
const (
	MaxReplicationUser     = 96
	MaxReplicationPassword = 32
	maxHost                = 255
	reconnectAttempts      = 100_000_000 // one a second: three years
)

// Source is what a replica needs to follow another server over TLS with a client certificate. The paths are those of
// files on the replica; CA must have signed the source's certificate, whose names must include Host.
type Source struct {
	Host           string
	Port           uint16
	User, Password string
	CA, Cert, Key  string
}

// ChangeSource returns the statement that points a stopped replica at a source, with GTID auto-positioning. It deletes
// the relay log, including unapplied transactions. The receiver retries every second, practically forever: one that
// gave up would leave the replica stopped long after its source has returned.
func (s Server) ChangeSource(to Source) (string, error) {
	return s.changeSource(to, true)
}

// MoveSource is ChangeSource for a GTID replica whose receiver is stopped and whose applier runs. The relay log stays,
// and the applier discards a transaction that the former source sent only in part.
func (s Server) MoveSource(to Source) (string, error) { return s.changeSource(to, false) }

func (s Server) changeSource(to Source, reposition bool) (string, error) {
	for _, f := range []struct {
		what, text string
		limit      int
	}{
		{"host", to.Host, maxHost},
		{"user", to.User, MaxReplicationUser},
		{"password", to.Password, MaxReplicationPassword},
		{"CA file", to.CA, 511},
		{"certificate file", to.Cert, 511},
		{"key file", to.Key, 511},
	} {
		if err := checkText(f.text, f.limit); err != nil {
			return "", fmt.Errorf("replication source: %s %w", f.what, err)
		}
	}
	if to.Port == 0 {
		return "", errors.New("replication source: port is missing")
	}
	return s.Dialect().Replication.ChangeSource(to, reposition), nil
}

// checkText does not quote the text in its error, because it may be a password.
func checkText(text string, limit int) error {
	switch {
	case text == "":
		return errors.New("is missing")
	case len(text) > limit:
		return fmt.Errorf("is longer than the %d bytes that the server accepts", limit)
	case !utf8.ValidString(text) || strings.ContainsAny(text, "\x00\r\n"):
		return errors.New("contains a line break or is not valid UTF-8")
	}
	return nil
}

// StartReplica returns the statement that starts threads.
func (s Server) StartReplica(t Thread) string { return s.Dialect().Replication.Start + string(t) }

// StopReplica returns the statement that stops threads.
func (s Server) StopReplica(t Thread) string { return s.Dialect().Replication.Stop + string(t) }

// ResetReplica returns the statement that deletes all relay logs, including unapplied transactions. With all, it also
// removes the source of the default channel, the only channel that the operator manages. The replica must be stopped.
func (s Server) ResetReplica(all bool) string {
	if all {
		return s.Dialect().Replication.ResetAll
	}
	return s.Dialect().Replication.Reset
}

// SetGlobal returns the statement that sets a global variable for as long as the server runs. The value is SQL: a
// number, ON, OFF, or what Quote returns.
func SetGlobal(variable, value string) string {
	return "SET GLOBAL " + Identifier(variable) + " = " + value
}

var escapes = strings.NewReplacer(`\`, `\\`, `'`, `''`, "\x00", `\0`, "\n", `\n`, "\r", `\r`, "\x1a", `\Z`)

// Quote returns text as a string literal. It is exact for any text in a session without NO_BACKSLASH_ESCAPES.
func Quote(text string) string {
	return "'" + escapes.Replace(text) + "'"
}

// Identifier returns name as a quoted identifier.
func Identifier(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }
