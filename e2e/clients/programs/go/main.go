// Command go is the Go client. Package fleet describes its arguments and output.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/go-sql-driver/mysql"
	"golang.org/x/sys/unix"
)

const poolSize = 5

func tune(config *mysql.Config) {
	// manual: begin
	dialer := &net.Dialer{
		Timeout:         time.Second,
		KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: time.Second, Interval: time.Second},
		Control: func(_, _ string, conn syscall.RawConn) error {
			var err error
			controlErr := conn.Control(func(fd uintptr) {
				err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, 3000)
			})
			return errors.Join(controlErr, err)
		},
	}
	config.DialFunc = dialer.DialContext
	// manual: end
}

func main() {
	log.SetFlags(0)
	log.SetOutput(os.Stdout)
	log.Fatalln("error", run(context.Background()))
}

func run(ctx context.Context) error {
	db, err := open(os.Args[1] == "tuned")
	if err != nil {
		return err
	}
	log.Printf("driver go-sql-driver/mysql %s, %s", driverVersion(), runtime.Version())
	if err := fill(ctx, db); err != nil {
		return err
	}
	log.Println("connections", poolSize)
	for id := 1; ; id++ {
		if _, err := db.ExecContext(ctx, "INSERT INTO writes (client, id) VALUES (?, ?)", os.Args[2], id); err != nil {
			log.Println("error", err)
		} else {
			log.Println("ack", id)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

//nolint:forbidigo // an application gets its account from the environment
func open(tuned bool) (*sql.DB, error) {
	config := mysql.NewConfig()
	config.Net, config.Addr, config.DBName = "tcp", os.Getenv("DB_HOST"), "app"
	config.User, config.Passwd = os.Getenv("DB_USER"), os.Getenv("DB_PASSWORD")
	if file := os.Getenv("DB_CA"); file != "" {
		ca, err := os.ReadFile(file)
		if err != nil {
			return nil, fmt.Errorf("reading the CA: %w", err)
		}
		config.TLS = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: config.Addr}
		config.TLS.RootCAs.AppendCertsFromPEM(ca)
	}
	if tuned {
		tune(config)
	}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, fmt.Errorf("configuring the driver: %w", err)
	}
	db := sql.OpenDB(connector)
	db.SetMaxIdleConns(poolSize)
	return db, nil
}

// fill leaves idle connections in the pool.
func fill(ctx context.Context, db *sql.DB) error {
	for range poolSize {
		conn, err := db.Conn(ctx)
		if err != nil {
			return fmt.Errorf("filling the pool: %w", err)
		}
		defer conn.Close() //nolint:errcheck // it only returns to the pool
	}
	return nil
}

func driverVersion() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, module := range info.Deps {
			if module.Path == "github.com/go-sql-driver/mysql" {
				return module.Version
			}
		}
	}
	return "of unknown version"
}
