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
	"cnmsql.co/operator/instance/internal/file"
	"cnmsql.co/operator/instance/internal/wake"
	"cnmsql.co/operator/instance/pki"
	"cnmsql.co/operator/instance/protocol"
)

// certificatePoll is how often the mounted files are looked at. Polling a few small files is simpler than
// watching directories whose links the kubelet swaps, and cannot miss a change.
const certificatePoll = 5 * time.Second

// Names of the files with the authorities that the server and its replication trust, in Options.Trusted.
const (
	TrustedClients = "clients.pem"
	TrustedServers = "servers.pem"
)

// Options are what Reloader works with.
type Options struct {
	// Manager is the directory with this instance's tls.crt and tls.key and the ca.crt of the Cluster's own authority.
	Manager string
	// Server and Replication are those with tls.crt and tls.key that the server shows, and by which it logs in as a replica.
	Server, Replication string
	// Trust is the one with further authorities, by the keys api.TrustControl and so on; any of it may be absent.
	Trust string
	// Trusted is the directory in which the files are written that the server reads.
	Trusted string
	// Reload tells the server to read its files anew; an error is tried again at the next look.
	Reload func(context.Context) error
	// Changed is called when InUse has changed; nil for nobody.
	Changed func()
	Log     logr.Logger
}

// Reloader is the key pair of this instance and the authorities that its Cluster trusts, as mounted. It serves the
// control API and asks peers; the server reads its files by itself and is told to when they change.
//
// The two are apart: what is wrong with the server's certificate, which may be the user's, keeps nobody from the control API.
type Reloader struct {
	o       Options
	ready   chan struct{}
	control atomic.Pointer[controlPair]
	server  atomic.Pointer[serverFiles] // as last read, whole
	inUse   atomic.Pointer[protocol.Certificates]
}

// controlPair is for the control API.
type controlPair struct {
	cert, key, authority, trusted []byte
	tls                           tls.Certificate
	pool                          *x509.CertPool
}

func (p *controlPair) equal(q *controlPair) bool {
	return bytes.Equal(p.cert, q.cert) && bytes.Equal(p.key, q.key) && bytes.Equal(p.authority, q.authority) && bytes.Equal(p.trusted, q.trusted)
}

// serverFiles are what the server reads.
type serverFiles struct{ authority, cert, key, replication, replicationKey, clients, servers []byte }

func (f *serverFiles) equal(g *serverFiles) bool {
	return bytes.Equal(f.authority, g.authority) && bytes.Equal(f.cert, g.cert) && bytes.Equal(f.key, g.key) &&
		bytes.Equal(f.replication, g.replication) && bytes.Equal(f.replicationKey, g.replicationKey) &&
		bytes.Equal(f.clients, g.clients) && bytes.Equal(f.servers, g.servers)
}

// New reads nothing yet.
func New(o Options) *Reloader {
	return &Reloader{o: o, ready: make(chan struct{})}
}

// Ready is closed once there is a certificate for the control API and what the server trusts is written.
func (c *Reloader) Ready() <-chan struct{} { return c.ready }

// load reads the files, and of each side keeps what it had when its files are not a valid whole.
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
	files, err := c.readServer(control.authority, trust)
	if err != nil {
		return changed, err
	}
	if old := c.server.Load(); old == nil || !old.equal(files) {
		c.server.Store(files)
		changed = true
	}
	return changed, nil
}

// readServer reads what the server shows, and writes what it trusts.
func (c *Reloader) readServer(authority []byte, trust map[string][]byte) (*serverFiles, error) {
	f := &serverFiles{authority: authority, clients: trust[api.TrustClients], servers: trust[api.TrustServers]}
	if err := os.MkdirAll(c.o.Trusted, 0o755); err != nil {
		return nil, fmt.Errorf("making the directory of trusted authorities: %w", err)
	}
	for name, text := range map[string][]byte{TrustedClients: f.clients, TrustedServers: f.servers} {
		if err := keepFile(filepath.Join(c.o.Trusted, name), slices.Concat(authority, []byte("\n"), text)); err != nil {
			return nil, err
		}
	}
	var err error
	if f.cert, f.key, _, err = readPair(present(c.o.Server)); err != nil {
		return nil, err
	}
	f.replication, f.replicationKey, _, err = readPair(present(c.o.Replication))
	return f, err
}

// await waits for a certificate for the control API.
func (c *Reloader) await(ctx context.Context) error {
	said := false
	for {
		_, err := c.load()
		if err != nil && !said {
			c.o.Log.Info("waiting for the certificate", "error", err.Error())
			said = true
		}
		if c.control.Load() != nil {
			// A server that is not started yet reads its files when it is.
			c.use(c.server.Load())
			close(c.ready)
			return nil
		}
		if wake.Sleep(ctx, time.Second); ctx.Err() != nil {
			return fmt.Errorf("waiting for the certificate: %w", err)
		}
	}
}

// Run waits for the certificate and then reloads it, until ctx ends.
func (c *Reloader) Run(ctx context.Context) error {
	if err := c.await(ctx); err != nil {
		return nil //nolint:nilerr // the end of ctx is how Run ends
	}
	told, failing := c.server.Load(), ""
	say := func(text string, err error) {
		if err != nil && failing != err.Error() {
			c.o.Log.Info(text, "error", err.Error())
			failing = err.Error()
		}
	}
	for {
		if wake.Sleep(ctx, certificatePoll); ctx.Err() != nil {
			return nil //nolint:nilerr // the end of ctx is how Run ends
		}
		changed, err := c.load()
		if changed {
			c.o.Log.Info("the certificates have changed")
		}
		say("keeping the present certificate", err)
		current := c.server.Load()
		var reloadErr error
		if current != nil && current != told {
			if reloadErr = c.o.Reload(ctx); reloadErr == nil {
				told = current
			}
		}
		say("the server does not use the new certificate yet", reloadErr)
		if err == nil && reloadErr == nil {
			failing = ""
		}
		c.use(told) // what the control API uses, too, whatever is with the server
	}
}

// use makes known what is used from now on.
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

// InUse is what the manager and its server use; nil while there is nothing.
func (c *Reloader) InUse() *protocol.Certificates { return c.inUse.Load() }

func readControl(dir string, trust map[string][]byte) (*controlPair, error) {
	dir = present(dir)
	p := &controlPair{pool: x509.NewCertPool(), trusted: trust[api.TrustControl]}
	var err error
	if p.cert, p.key, p.tls, err = readPair(dir); err != nil {
		return nil, err
	}
	if p.authority, err = readFile(dir, api.SecretKeyCA); err != nil {
		return nil, err
	}
	if !p.pool.AppendCertsFromPEM(p.authority) {
		return nil, fmt.Errorf("%s holds no certificate", filepath.Join(dir, api.SecretKeyCA))
	}
	p.pool.AppendCertsFromPEM(p.trusted)
	return p, nil
}

// readTrust reads what there is of the trusted authorities.
func readTrust(dir string) (map[string][]byte, error) {
	dir = present(dir)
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
		return nil, nil, pair, fmt.Errorf("the certificate and its key in %s do not belong together: %w", dir, err)
	}
	return cert, key, pair, nil
}

// present is the directory of the version that a mount shows: the kubelet swaps the link "..data" to a new one.
func present(dir string) string {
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

// keepFile makes a file have this text; one that does is left alone.
func keepFile(path string, text []byte) error {
	if now, err := os.ReadFile(path); err == nil && bytes.Equal(now, text) {
		return nil
	}
	if err := file.Replace(path, text, 0o644); err != nil {
		return fmt.Errorf("writing the trusted authorities: %w", err)
	}
	return nil
}

var errNoCertificate = errors.New("there is no certificate yet")

// ServerTLS is for the control API: every client shows a certificate of the Cluster's authority.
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

// Dial connects to another instance with the certificates of this moment.
func (c *Reloader) Dial(ctx context.Context, dialer *net.Dialer, network, address string) (net.Conn, error) {
	p := c.control.Load()
	if p == nil {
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
	conn := tls.Client(raw, &tls.Config{
		MinVersion:   tls.VersionTLS13,
		ServerName:   host,
		RootCAs:      p.pool,
		Certificates: []tls.Certificate{p.tls},
		Time:         pki.Now,
	})
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return nil, fmt.Errorf("connecting to %s: %w", address, err)
	}
	return conn, nil
}
