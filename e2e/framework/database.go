package framework

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	api "cnmsql.co/operator/api/v1alpha1"
)

// Database holds an application's connection settings: address, account and trusted CAs.
type Database struct {
	// RejectReadOnly drops a connection that turns out to reach a read-only server, as some drivers can. Clusters do
	// not need it, because a former primary refuses clients.
	RejectReadOnly bool
	// Resolve returns a host's address without the cluster's DNS, like a client with a cached answer. If it is nil or
	// returns "", the DNS is used.
	Resolve func(host string) (address string)
	// From returns the node from which to connect to a host. The host's own node reaches it even during a partition. If
	// From is nil or returns "", the connection starts outside all nodes.
	From func(host string) (node string)
	// Patience is the timeout for a response. 0 means 5 seconds.
	Patience time.Duration

	dial     func(ctx context.Context, node, address string) (net.Conn, error)
	cluster  client.ObjectKey
	flavor   Flavor
	user     string
	password string
	name     string
	proxy    *Proxy
	// verify verifies a server's certificate. Nil skips verification.
	verify func(tls.ConnectionState) error
	// clearText turns TLS off.
	clearText bool
}

// Database reads the application's account and the trusted CAs from the Cluster's Secrets.
func (e *Environment) Database(ctx context.Context, cluster client.ObjectKey) (*Database, error) {
	c, err := e.Cluster(ctx, cluster)
	if err != nil {
		return nil, err
	}
	account, err := e.secret(ctx, cluster.Namespace, c.AppSecretName())
	if err != nil {
		return nil, err
	}
	known := &trustedCAs{read: func(ctx context.Context) ([]byte, error) {
		trust, err := e.secret(ctx, cluster.Namespace, cluster.Name+"-trust")
		return trust["servers.crt"], err
	}}
	if err := known.refresh(ctx); err != nil {
		return nil, err
	}
	return &Database{
		dial: e.dialFrom, cluster: cluster, flavor: flavorOf(c), name: "app", verify: known.verify,
		user: string(account["username"]), password: string(account["password"]),
	}, nil
}

// CopiedTo returns the same account on a Cluster that was seeded from this one, and has no Secret for it. It does not
// verify certificates.
func (d *Database) CopiedTo(cluster client.ObjectKey) *Database {
	copied := *d
	copied.cluster, copied.verify = cluster, nil
	return &copied
}

// trustedCAs holds the CAs that a client trusts. Like a client with a mounted Secret, it rereads them if verification
// fails.
type trustedCAs struct {
	read func(context.Context) ([]byte, error)

	mu    sync.Mutex
	roots *x509.CertPool
}

func (a *trustedCAs) refresh(ctx context.Context) error {
	text, err := a.read(ctx)
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return errors.New("no CA is trusted yet")
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.roots = roots
	return nil
}

func (a *trustedCAs) verify(s tls.ConnectionState) error {
	judge := func() error {
		a.mu.Lock()
		options := x509.VerifyOptions{Roots: a.roots, DNSName: s.ServerName, Intermediates: x509.NewCertPool()}
		a.mu.Unlock()
		for _, c := range s.PeerCertificates[1:] {
			options.Intermediates.AddCert(c)
		}
		_, err := s.PeerCertificates[0].Verify(options)
		return err
	}
	if judge() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if err := a.refresh(ctx); err != nil {
		return err
	}
	return judge()
}

func (e *Environment) secret(ctx context.Context, namespace, name string) (map[string][]byte, error) {
	s := &corev1.Secret{}
	if err := e.Client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, s); err != nil {
		return nil, fmt.Errorf("reading Secret %s: %w", name, err)
	}
	return s.Data, nil
}

// PlainDatabase returns a Database in a namespace without a Cluster. Its servers have self-signed certificates, which
// are not verified.
func (e *Environment) PlainDatabase(namespace, name, user, password string) *Database {
	return &Database{dial: e.dialFrom, cluster: client.ObjectKey{Namespace: namespace}, flavor: MySQL(), name: name, user: user, password: password}
}

// Open returns a connection pool for a host: a Service (demo-rw) or an instance (demo-2). It verifies the server's
// certificate. Timeouts are short, as in an application that wants to detect failures.
func (d *Database) Open(host string) (*sql.DB, error) {
	db, _, err := d.OpenSeeing(host)
	return db, err
}

// OpenSeeing is Open, and also returns the TLS state of the latest connection.
func (d *Database) OpenSeeing(host string) (db *sql.DB, shown func() tls.ConnectionState, err error) {
	full := host + "." + d.cluster.Namespace + ".svc"
	c := mysql.NewConfig()
	c.User, c.Passwd, c.DBName = d.user, d.password, d.name
	c.Net, c.Addr = "tcp", full+":3306"
	c.RejectReadOnly = d.RejectReadOnly
	timeout := cmp.Or(d.Patience, 5*time.Second)
	c.Timeout, c.ReadTimeout, c.WriteTimeout = time.Second, timeout, timeout
	var last atomic.Pointer[tls.ConnectionState]
	// #nosec G402 -- VerifyConnection verifies, but see PlainDatabase
	c.TLS = &tls.Config{InsecureSkipVerify: true, ServerName: full, MinVersion: tls.VersionTLS12, VerifyConnection: func(s tls.ConnectionState) error {
		last.Store(&s)
		if d.verify == nil {
			return nil
		}
		return d.verify(s)
	}}
	c.Logger = log.New(io.Discard, "", 0)
	c.DialFunc = func(ctx context.Context, _, address string) (net.Conn, error) {
		if d.Resolve != nil {
			if ip := d.Resolve(host); ip != "" {
				address = net.JoinHostPort(ip, "3306")
			}
		}
		node := ""
		if d.From != nil {
			node = d.From(host)
		}
		return d.dial(ctx, node, address)
	}
	if d.clearText {
		c.TLS = nil
	}
	if d.proxy != nil && host == d.cluster.Name+"-rw" {
		c.TLS, c.DialFunc = nil, func(ctx context.Context, _, _ string) (net.Conn, error) { return d.proxy.Dial(ctx) }
	}
	connector, err := mysql.NewConnector(c)
	if err != nil {
		return nil, nil, fmt.Errorf("configuring the connection to %s: %w", full, err)
	}
	return sql.OpenDB(connector), func() tls.ConnectionState { return *last.Load() }, nil
}

// Flavor is that of the servers.
func (d *Database) Flavor() Flavor { return d.flavor }

// Service opens the Service of a role: rw, ro or r.
func (d *Database) Service(role string) (*sql.DB, error) { return d.Open(d.cluster.Name + "-" + role) }

// SQL runs statements as root in an instance's Pod.
func (e *Environment) SQL(ctx context.Context, pod client.ObjectKey, cluster, statements string) error {
	return e.sqlAs(ctx, pod, cluster, "root", cluster+"-root", statements)
}

// ReplicaStatus returns an instance's SHOW REPLICA STATUS, with a line for each column.
func (e *Environment) ReplicaStatus(ctx context.Context, pod client.ObjectKey, cluster string) (string, error) {
	return e.queryAs(ctx, pod, cluster, "root", cluster+"-root", "--vertical", "-e", "SHOW REPLICA STATUS")
}

// ControlSQL runs statements as the instance manager's account. On MariaDB no other can write to a read-only server.
func (e *Environment) ControlSQL(ctx context.Context, pod client.ObjectKey, cluster, statements string) error {
	return e.sqlAs(ctx, pod, cluster, api.AccountControl, cluster+"-control", statements)
}

func (e *Environment) sqlAs(ctx context.Context, pod client.ObjectKey, cluster, user, secret, statements string) error {
	_, err := e.queryAs(ctx, pod, cluster, user, secret, "-e", statements)
	return err
}

// queryAs runs the client in an instance's Pod, and returns its output.
func (e *Environment) queryAs(ctx context.Context, pod client.ObjectKey, cluster, user, secret string, args ...string) (string, error) {
	c, err := e.Cluster(ctx, client.ObjectKey{Namespace: pod.Namespace, Name: cluster})
	if err != nil {
		return "", err
	}
	account, err := e.secret(ctx, pod.Namespace, secret)
	if err != nil {
		return "", err
	}
	return e.Kubectl(ctx, append([]string{
		"-n", pod.Namespace, "exec", pod.Name, "-c", "mysql", "--",
		"env", "MYSQL_PWD=" + string(account["password"]), flavorOf(c).Client, "--socket", "/run/cnmsql/mysql.sock", "-u", user,
		"--default-character-set=utf8mb4",
	}, args...)...)
}

// Dial opens a connection to an address inside the cluster.
func (e *Environment) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	return e.dialFrom(ctx, "", address)
}
