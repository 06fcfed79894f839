package tablerestore

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"cnmsql.co/operator/instance/dump"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const (
	dialTimeout = 3 * time.Second
	// probeTimeout bounds a login, and a query that waits for nothing.
	probeTimeout = 15 * time.Second
	// deadPeer is how long a server may acknowledge no packet. By default, a lost node would block a write for 15 minutes.
	deadPeer    = 20 * time.Second
	connectPoll = 250 * time.Millisecond
)

var dialer = &net.Dialer{
	Timeout:         dialTimeout,
	KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: deadPeer / 4, Interval: deadPeer / 4, Count: 3},
	Control: func(_, _ string, c syscall.RawConn) (err error) {
		return errors.Join(c.Control(func(fd uintptr) {
			err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(deadPeer.Milliseconds())) // #nosec G115 -- a descriptor
		}), err)
	},
}

// open returns a pool that verifies the server's certificate. It does not connect.
func open(login protocol.ClusterLogin, address string) (*sql.DB, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(login.CA))
	return sqlconn.Open(sqlconn.Config{
		Network: "tcp", Address: address, Dial: dialer.DialContext,
		TLS:  &tls.Config{ServerName: host, RootCAs: roots, MinVersion: tls.VersionTLS12},
		User: login.User, Password: string(login.Password), MaxPacket: sqlconn.ServerMaxPacket,
	}), nil
}

// connect waits for a writable server. The operator creates the account only once the Job runs.
func (r *restorer) connect(ctx context.Context) (*primary, error) {
	login := r.job.Cluster
	// The Service may be disabled, or missing from a certificate that the user provides.
	addresses := slices.DeleteFunc(append([]string{login.Service}, login.Instances...), func(a string) bool { return a == "" })
	for started := time.Now(); ; {
		var reasons []string
		for _, address := range addresses {
			p, err := r.login(ctx, address)
			if err == nil {
				return p, nil
			}
			reasons = append(reasons, fmt.Sprintf("%s: %v.", address, err))
		}
		step := protocol.StepWaiting + ": logging in to a writable primary"
		if time.Since(started) > probeTimeout {
			step = fmt.Sprintf("%s. %.1000s", step, sentences(reasons...))
		}
		r.progress.Start(step, 0)
		if time.Since(started) > r.patience.primary || !clock.Sleep(ctx, connectPoll) {
			return nil, protocol.Failf(protocol.CausePrimaryUnreachable, "no writable primary admitted the Job for %s. %s "+
				"Check the Cluster's status, and that network policies let its backup Jobs reach the instances", r.patience.primary, sentences(reasons...))
		}
	}
}

func (r *restorer) login(ctx context.Context, address string) (*primary, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	db, err := open(r.job.Cluster, address)
	if err != nil {
		return nil, err
	}
	p := &primary{restorer: r, db: db}
	if p.Writer, err = dump.OpenWriter(ctx, db); err != nil {
		return nil, errors.Join(err, db.Close())
	}
	if err := p.checkWritable(ctx); err != nil {
		p.close()
		return nil, err
	}
	return p, nil
}
