package sqlconn

import (
	"context"
	"crypto/tls"
	"database/sql"
	"database/sql/driver"
	"net"
	"time"

	"github.com/go-sql-driver/mysql"
)

// ServerMaxPacket as [Config.MaxPacket] reads the server's max_allowed_packet at each login.
const ServerMaxPacket = -1

// Config describes how to reach a server and log in. It is a [driver.Connector], so a caller can wrap its logins.
type Config struct {
	// Network is "unix" or "tcp", and Address a socket's path or host:port.
	Network, Address string
	// Dial replaces the default dialer. It may be nil.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// DialTimeout bounds only the dial, not the TLS handshake or the login. Zero means no limit.
	DialTimeout time.Duration
	// TLS is required of the server. If it is nil, the connection is not encrypted.
	TLS *tls.Config

	User, Password string
	// Database is the default database. It may be empty.
	Database string
	// Variables are set in each new session. The values are SQL expressions, so they must not contain user text.
	Variables map[string]string
	// MultiStatements allows several statements in one query. Such a connection must never get user text.
	MultiStatements bool
	// MaxPacket is the size in bytes of the largest packet that the client sends. Zero means 64 MiB.
	MaxPacket int
}

// Open returns a connection pool. It does not connect yet.
func Open(c Config) *sql.DB { return sql.OpenDB(c) }

// Connect opens one connection outside any pool.
func (c Config) Connect(ctx context.Context) (driver.Conn, error) {
	connector, err := mysql.NewConnector(c.forDriver())
	if err != nil {
		return nil, err
	}
	return connector.Connect(ctx)
}

// Driver implements [driver.Connector].
func (Config) Driver() driver.Driver { return mysql.MySQLDriver{} }

func (c Config) forDriver() *mysql.Config {
	d := mysql.NewConfig()
	d.Net, d.Addr, d.DialFunc, d.Timeout, d.TLS = c.Network, c.Address, c.Dial, c.DialTimeout, c.TLS
	d.User, d.Passwd, d.DBName = c.User, c.Password, c.Database
	d.Params, d.MultiStatements = c.Variables, c.MultiStatements
	d.Logger = &mysql.NopLogger{} // the default writes unstructured lines to stderr
	switch {
	case c.MaxPacket == ServerMaxPacket:
		d.MaxAllowedPacket = 0
	case c.MaxPacket > 0:
		d.MaxAllowedPacket = c.MaxPacket
	}
	return d
}

// Discard disconnects a session. Close would return it to its pool, with its variables and locks. Discard may be called
// more than once.
func Discard(conn *sql.Conn) {
	_ = conn.Raw(func(any) error { return driver.ErrBadConn })
}
