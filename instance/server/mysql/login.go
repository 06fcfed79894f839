package mysql

import (
	"context"
	"database/sql/driver"
	"sync"

	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// login remembers the last password that worked. The server's password changes only through SQL, but the mounted Secret
// can be edited by mistake. A manager that could log in must stay able to.
type login struct {
	mu     sync.Mutex
	worked *string
}

func (l *login) last() *string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.worked
}

func (l *login) succeeded(password string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.worked = &password
}

// connect connects with the current password. If that is unreadable or rejected, it tries the last one that worked. A
// returned error refers to the current password.
func connect[C any](present func() (string, error), with func(password string) (C, error), l *login) (C, error) {
	password, err := present()
	var c C
	if err == nil {
		if c, err = with(password); err == nil {
			l.succeeded(password)
			return c, nil
		}
		if sqlconn.Errno(err) != errno.AccessDenied {
			return c, err
		}
	}
	last := l.last()
	if last == nil || *last == password {
		return c, err
	}
	if again, lastErr := with(*last); lastErr == nil {
		return again, nil
	}
	return c, err
}

// connector opens the connections of one pool.
type connector struct {
	config  sqlconn.Config
	present func() (string, error)
	others  func() []string
	login   *login
	// connected may be nil.
	connected func()
}

// Connect implements driver.Connector.
func (c connector) Connect(ctx context.Context) (driver.Conn, error) {
	with := func(password string) (driver.Conn, error) {
		config := c.config
		config.Password = password
		conn, err := config.Connect(ctx)
		if err == nil && c.connected != nil {
			c.connected()
		}
		return conn, err
	}
	conn, err := connect(c.present, with, c.login)
	if sqlconn.Errno(err) != errno.AccessDenied || c.others == nil {
		return conn, err
	}
	denied, _ := c.present()
	for _, password := range c.others() {
		if password == denied {
			continue
		}
		if conn, otherErr := with(password); otherErr == nil {
			c.login.succeeded(password)
			return conn, nil
		}
	}
	return nil, err
}

// Driver implements driver.Connector.
func (c connector) Driver() driver.Driver { return c.config.Driver() }
