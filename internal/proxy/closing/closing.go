// Package closing names the reasons for which the proxy closes a session, and the MySQL error for each.
package closing

import (
	"fmt"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/proxy/wire"
)

// Reason is the label of cnmsql_proxy_sessions_closed_total.
type Reason string

// The session ended as a direct one would have.
const (
	Client       Reason = "client"        // the client disconnected
	Server       Reason = "server"        // the server disconnected
	LoginRefused Reason = "login_refused" // the server refused the client's login
	WaitTimeout  Reason = "wait_timeout"  // wait_timeout passed between two servers
	Killed       Reason = "killed"        // a KILL arrived between two servers
	Shutdown     Reason = "shutdown"      // the proxy stopped
)

// The session could not move.
const (
	Failover          Reason = "failover"           // it was still on a server that is no longer the primary
	DrainTimeout      Reason = "drain_timeout"      // its statement, transaction or cursor outlasted the drain
	NoSecret          Reason = "no_secret"          // the proxy has no password for its account
	Password          Reason = "password"           // the new primary refused the Secret's password
	UserVariable      Reason = "user_variable"      // it has user variables, or can use a package's
	TemporaryTable    Reason = "temporary_table"    // it may have a temporary table
	Lock              Reason = "lock"               // it holds a named lock, or has used LOCK, FLUSH or BACKUP
	SQLPrepare        Reason = "sql_prepare"        // it may have a statement from PREPARE, or state that one has set
	Handler           Reason = "handler"            // it has used HANDLER
	Transaction       Reason = "transaction"        // a SET TRANSACTION or a procedure's savepoint is pending
	PreparedStatement Reason = "prepared_statement" // a statement cannot be prepared again with the same meaning
	Setting           Reason = "setting"            // a setting cannot be copied
	Diagnostics       Reason = "diagnostics"        // it asked for a result from before the move, such as ROW_COUNT()
	MoveFailed        Reason = "move_failed"        // reading or restoring its state failed
)

// The proxy refused the client.
const (
	NoPrimary          Reason = "no_primary"
	TooManyConnections Reason = "too_many_connections"
	MalformedPacket    Reason = "malformed_packet"
	OversizedPacket    Reason = "oversized_packet"
	SlowClient         Reason = "slow_client"
)

// Reasons lists every Reason.
var Reasons = []Reason{
	Client, Server, LoginRefused, WaitTimeout, Killed, Shutdown,
	Failover, DrainTimeout, NoSecret, Password, UserVariable, TemporaryTable, Lock, SQLPrepare, Handler, Transaction,
	PreparedStatement, Setting, Diagnostics, MoveFailed,
	NoPrimary, TooManyConnections, MalformedPacket, OversizedPacket, SlowClient,
}

// Error ends a session.
type Error struct {
	Reason Reason
	Detail string
}

// Because returns an Error.
func Because(reason Reason, format string, args ...any) *Error {
	return &Error{Reason: reason, Detail: fmt.Sprintf(format, args...)}
}

func (e *Error) Error() string { return fmt.Sprintf("%s (%s)", e.Detail, e.Reason) }

// ForClient returns the MySQL error. Its SQLSTATE makes a pool discard the connection.
func (e *Error) ForClient() *wire.Error {
	number, has := numbers[e.Reason]
	if !has {
		number = errno.AbortedConnection
	}
	return &wire.Error{Code: number, State: "08S01", Message: "cnmsql proxy: " + e.Error()}
}

var numbers = map[Reason]wire.Code{
	Password:           errno.AccessDenied,
	NoPrimary:          errno.ServerShutdown,
	TooManyConnections: errno.TooManyConnections,
	MalformedPacket:    errno.MalformedPacket,
	OversizedPacket:    errno.PacketTooLarge,
	SlowClient:         errno.NetReadTimeout,
}
