// Package cost measures the CPU time and memory of a proxy process under load. It reads them from /proc, so it treats
// the sidecar and HAProxy alike.
package cost

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/go-sql-driver/mysql"
)

// Subject is a proxy in front of a writable server that has the schema app.
type Subject struct {
	PID            int
	Dial           func(context.Context) (net.Conn, error)
	User, Password string
}

// withConnections calls use with n open connections without TLS. Unlike a pool, they do not hide a disconnect.
func (s Subject) withConnections(ctx context.Context, n int, use func([]*sql.Conn) error) error {
	config := mysql.NewConfig()
	config.User, config.Passwd, config.DBName, config.ReadTimeout = s.User, s.Password, "app", time.Minute
	config.DialFunc = func(ctx context.Context, _, _ string) (net.Conn, error) { return s.Dial(ctx) }
	config.Logger = &mysql.NopLogger{}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return fmt.Errorf("configuring the driver: %w", err)
	}
	db := sql.OpenDB(connector)
	defer db.Close()
	conns := make([]*sql.Conn, n)
	for i := range conns {
		if conns[i], err = db.Conn(ctx); err != nil {
			return fmt.Errorf("opening connection %d: %w", i+1, err)
		}
		defer conns[i].Close() //nolint:errcheck // it only returns to the pool
	}
	return use(conns)
}

// Cipher returns the TLS cipher that the server sees.
func (s Subject) Cipher(ctx context.Context) (cipher string, err error) {
	err = s.withConnections(ctx, 1, func(conns []*sql.Conn) error {
		return conns[0].QueryRowContext(ctx, "SHOW SESSION STATUS LIKE 'Ssl_cipher'").Scan(new(string), &cipher)
	})
	if err == nil && cipher == "" {
		err = errors.New("the proxy does not use TLS to the server")
	}
	return cipher, err
}
