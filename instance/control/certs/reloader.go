// Package certs reloads an instance's mounted certificates when they change.
package certs

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/clock"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

// certificatePoll is how often the mounted files are read. Polling a few small files is simpler than watching
// directories whose links the kubelet swaps, and it cannot miss a change.
const certificatePoll = 5 * time.Second

// The CA bundles in Options.Trusted that mysqld uses to verify clients and replication sources.
const (
	TrustedClients = "clients.pem"
	TrustedServers = "servers.pem"
)

// Options configure a Reloader.
type Options struct {
	// Manager is the directory with this instance's tls.crt and tls.key, and the ca.crt of the Cluster's CA.
	Manager string
	// Server and Replication are the directories with mysqld's server key pair and its replication client key pair.
	Server, Replication string
	// Trust is the directory with additional CAs, named api.TrustControl and so on. Every file is optional.
	Trust string
	// Trusted is the directory where the CA bundles for mysqld are written.
	Trusted string
	// Reload makes mysqld reload its files. A failure is retried at the next poll.
	Reload func(context.Context) error
	// Changed, if set, is called when InUse has changed.
	Changed func()
	Log     logr.Logger
}

// Reloader tracks the mounted key pairs and CAs. It provides TLS for the control API and for peer requests, and makes
// mysqld reload its own files when they change.
//
// The two are independent: a broken server certificate, which may be user-provided, does not affect the control API.
type Reloader struct {
	o       Options
	ready   chan struct{}
	control atomic.Pointer[controlPair]
	server  atomic.Pointer[serverFiles] // the last complete set
	inUse   atomic.Pointer[protocol.Certificates]
}

// controlPair is the key pair and the CAs of the control API.
type controlPair struct {
	cert, key, ca, trusted []byte
	tls                    tls.Certificate
	pool                   *x509.CertPool
}

func (p *controlPair) equal(q *controlPair) bool {
	return bytes.Equal(p.cert, q.cert) && bytes.Equal(p.key, q.key) && bytes.Equal(p.ca, q.ca) && bytes.Equal(p.trusted, q.trusted)
}

// serverFiles are the contents of the files that mysqld reads.
type serverFiles struct{ ca, cert, key, replication, replicationKey, clients, servers []byte }

func (f *serverFiles) equal(g *serverFiles) bool {
	return bytes.Equal(f.ca, g.ca) && bytes.Equal(f.cert, g.cert) && bytes.Equal(f.key, g.key) &&
		bytes.Equal(f.replication, g.replication) && bytes.Equal(f.replicationKey, g.replicationKey) &&
		bytes.Equal(f.clients, g.clients) && bytes.Equal(f.servers, g.servers)
}

// New returns a Reloader. It reads no file before Run.
func New(o Options) *Reloader {
	return &Reloader{o: o, ready: make(chan struct{})}
}

// Ready is closed once the control API has a certificate and the CA bundles for mysqld are written.
func (c *Reloader) Ready() <-chan struct{} { return c.ready }

// load reads the files. The control API and mysqld each keep their previous state if their files are invalid.
func (c *Reloader) load() (changed bool, err error) {
	trust, err := readTrust(c.o.Trust)
	if err != nil {
		return false, err
	}
	control, err := readControl(c.o.Manager, trust)
	if err != nil {
		return false, err
	}
	if old := c.control.Load(); old == nil || !old.equal(control) {
		c.control.Store(control)
		changed = true
	}
	files, err := c.readServer(control.ca, trust)
	if err != nil {
		return changed, err
	}
	if old := c.server.Load(); old == nil || !old.equal(files) {
		c.server.Store(files)
		changed = true
	}
	return changed, nil
}

// readServer reads mysqld's key pairs and writes its CA bundles.
func (c *Reloader) readServer(ca []byte, trust map[string][]byte) (*serverFiles, error) {
	f := &serverFiles{ca: ca, clients: trust[api.TrustClients], servers: trust[api.TrustServers]}
	if err := os.MkdirAll(c.o.Trusted, 0o755); err != nil {
		return nil, fmt.Errorf("creating the directory of trusted CAs: %w", err)
	}
	for name, text := range map[string][]byte{TrustedClients: f.clients, TrustedServers: f.servers} {
		if err := ensureFile(filepath.Join(c.o.Trusted, name), slices.Concat(ca, []byte("\n"), text)); err != nil {
			return nil, err
		}
	}
	var err error
	if f.cert, f.key, _, err = readPair(currentVersion(c.o.Server)); err != nil {
		return nil, err
	}
	f.replication, f.replicationKey, _, err = readPair(currentVersion(c.o.Replication))
	return f, err
}

// await waits for a certificate for the control API.
func (c *Reloader) await(ctx context.Context) error {
	logged := false
	for {
		_, err := c.load()
		if err != nil && !logged {
			c.o.Log.Info("waiting for the certificate", "error", err.Error())
			logged = true
		}
		if c.control.Load() != nil {
			// mysqld reads its files itself when it starts.
			c.use(c.server.Load())
			close(c.ready)
			return nil
		}
		if clock.Sleep(ctx, time.Second); ctx.Err() != nil {
			return fmt.Errorf("waiting for the certificate: %w", err)
		}
	}
}

// Run waits for the first certificate and then polls for changes until ctx is done.
func (c *Reloader) Run(ctx context.Context) error {
	if err := c.await(ctx); err != nil {
		return nil //nolint:nilerr // the end of ctx is how Run ends
	}
	reloaded, failing := c.server.Load(), ""
	logOnce := func(text string, err error) {
		if err != nil && failing != err.Error() {
			c.o.Log.Info(text, "error", err.Error())
			failing = err.Error()
		}
	}
	for {
		if clock.Tick(ctx, certificatePoll); ctx.Err() != nil {
			return nil //nolint:nilerr // the end of ctx is how Run ends
		}
		changed, err := c.load()
		if changed {
			c.o.Log.Info("the certificates have changed")
		}
		logOnce("cannot load the new certificate; keeping the current one", err)
		current := c.server.Load()
		var reloadErr error
		if current != nil && current != reloaded {
			if reloadErr = c.o.Reload(ctx); reloadErr == nil {
				reloaded = current
			}
		}
		logOnce("the server does not use the new certificate yet", reloadErr)
		if err == nil && reloadErr == nil {
			failing = ""
		}
		c.use(reloaded) // also publishes the control API's certificate if mysqld's reload failed
	}
}

// use publishes the fingerprints of the certificates in use.
func (c *Reloader) use(server *serverFiles) {
	control := c.control.Load()
	if control == nil {
		return
	}
	next := protocol.Certificates{Manager: pki.Fingerprint(control.cert), Trusted: protocol.TrustedCertificates{Control: pki.Fingerprint(control.trusted)}}
	if server != nil {
		next.Server, next.Replication = pki.Fingerprint(server.cert), pki.Fingerprint(server.replication)
		next.Trusted.Clients, next.Trusted.Servers = pki.Fingerprint(server.clients), pki.Fingerprint(server.servers)
	}
	if old := c.inUse.Swap(&next); (old == nil || *old != next) && c.o.Changed != nil {
		c.o.Changed()
	}
}

// InUse returns the fingerprints of the certificates that the manager and mysqld use, or nil before the first load.
func (c *Reloader) InUse() *protocol.Certificates { return c.inUse.Load() }

func readControl(dir string, trust map[string][]byte) (*controlPair, error) {
	dir = currentVersion(dir)
	p := &controlPair{pool: x509.NewCertPool(), trusted: trust[api.TrustControl]}
	var err error
	if p.cert, p.key, p.tls, err = readPair(dir); err != nil {
		return nil, err
	}
	if p.ca, err = readFile(dir, api.SecretKeyCA); err != nil {
		return nil, err
	}
	if !p.pool.AppendCertsFromPEM(p.ca) {
		return nil, fmt.Errorf("%s contains no certificate", filepath.Join(dir, api.SecretKeyCA))
	}
	p.pool.AppendCertsFromPEM(p.trusted)
	return p, nil
}

// readTrust reads the additional CAs that exist.
func readTrust(dir string) (map[string][]byte, error) {
	dir = currentVersion(dir)
	trust := map[string][]byte{}
	for _, name := range []string{api.TrustControl, api.TrustServers, api.TrustClients} {
		text, err := readFile(dir, name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		trust[name] = text
	}
	return trust, nil
}

// readPair reads a certificate and its key.
func readPair(dir string) (cert, key []byte, pair tls.Certificate, err error) {
	cert, certErr := readFile(dir, "tls.crt")
	key, keyErr := readFile(dir, "tls.key")
	if err := errors.Join(certErr, keyErr); err != nil {
		return nil, nil, pair, err
	}
	if pair, err = tls.X509KeyPair(cert, key); err != nil {
		return nil, nil, pair, fmt.Errorf("the certificate and its key in %s do not match: %w", dir, err)
	}
	return cert, key, pair, nil
}

// currentVersion resolves the link "..data", which the kubelet swaps when it updates a mount.
func currentVersion(dir string) string {
	if data, err := filepath.EvalSymlinks(filepath.Join(dir, "..data")); err == nil {
		return data
	}
	return dir
}

func readFile(dir, name string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		return nil, fmt.Errorf("reading the certificate: %w", err)
	}
	return text, nil
}

// ensureFile writes the file unless it already has this content.
func ensureFile(path string, text []byte) error {
	if now, err := os.ReadFile(path); err == nil && bytes.Equal(now, text) {
		return nil
	}
	if err := file.Replace(path, text, 0o644); err != nil {
		return fmt.Errorf("writing the trusted CAs: %w", err)
	}
	return nil
}

var errNoCertificate = errors.New("there is no certificate yet")

// ServerTLS returns the control API's TLS configuration. It requires a client certificate from a trusted CA.
func (c *Reloader) ServerTLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			p := c.control.Load()
			if p == nil {
				return nil, errNoCertificate
			}
			return &tls.Config{
				MinVersion:   tls.VersionTLS13,
				Certificates: []tls.Certificate{p.tls},
				ClientAuth:   tls.RequireAndVerifyClientCert,
				ClientCAs:    p.pool,
				NextProtos:   []string{"http/1.1"},
				Time:         pki.Now,
			}, nil
		},
	}
}

// AnonymousTLS returns the role stream's TLS configuration: the control API's certificate, and none from the client.
func (c *Reloader) AnonymousTLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			if p := c.control.Load(); p != nil {
				return &p.tls, nil
			}
			return nil, errNoCertificate
		},
	}
}

// Dial connects to another instance with the current certificates.
func (c *Reloader) Dial(ctx context.Context, dialer *net.Dialer, network, address string) (net.Conn, error) {
	if c.control.Load() == nil {
		return nil, errNoCertificate
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("connecting to %s: %w", address, err)
	}
	raw, err := dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, fmt.Errorf("connecting to %s: %w", address, err)
	}
	conn, err := c.Handshake(ctx, raw, host)
	if err != nil {
		_ = raw.Close()
		return nil, fmt.Errorf("connecting to %s: %w", address, err)
	}
	return conn, nil
}

// Handshake starts TLS with the current certificates on a connection to the instance with this host name.
func (c *Reloader) Handshake(ctx context.Context, raw net.Conn, host string) (net.Conn, error) {
	p := c.control.Load()
	if p == nil {
		return nil, errNoCertificate
	}
	conn := tls.Client(raw, &tls.Config{
		MinVersion:   tls.VersionTLS13,
		ServerName:   host,
		RootCAs:      p.pool,
		Certificates: []tls.Certificate{p.tls},
		Time:         pki.Now,
	})
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	return conn, nil
}
