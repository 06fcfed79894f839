package source

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"database/sql"
	"database/sql/driver"
	"net"
	"strconv"
	"time"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/mysql/sqlconn"
	"cnmsql.co/operator/internal/protocol"
)

const (
	// connectTimeout bounds name resolution, the TCP and TLS handshakes and the login together.
	connectTimeout = 10 * time.Second
	// reuseFor is how long a pooled connection is used. The source's address may route to another server by then.
	reuseFor = 10 * time.Second
)

// Open returns a connection pool for the source. It does not connect yet. [Problem] classifies its errors.
func Open(a protocol.SourceAccess) (*sql.DB, error) { return OpenThrough(a, nil) }

// Dialer opens a connection to the source by another way than its address, such as a port-forward.
type Dialer func(ctx context.Context) (net.Conn, error)

// OpenThrough is [Open] with connections from dial, unless that is nil.
func OpenThrough(a protocol.SourceAccess, dial Dialer) (*sql.DB, error) {
	config, err := TLSConfig(a)
	if err != nil {
		return nil, err
	}
	c := sqlconn.Config{Network: "tcp", Address: address(a), TLS: config, User: a.User, Password: a.Password}
	if dial != nil {
		c.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) }
	}
	db := sql.OpenDB(boundedConnector{c})
	db.SetConnMaxLifetime(reuseFor)
	return db, nil
}

func address(a protocol.SourceAccess) string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// boundedConnector exists because the driver's own timeout ends once the TCP connection is open.
type boundedConnector struct{ driver.Connector }

func (b boundedConnector) Connect(ctx context.Context) (driver.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return b.Connector.Connect(ctx)
}

// TLSConfig returns the client configuration for the source's sslMode, or nil for DISABLED. An empty mode is
// VERIFY_IDENTITY.
func TLSConfig(a protocol.SourceAccess) (config *tls.Config, err error) {
	if a.SSLMode == api.SSLDisabled {
		return nil, nil
	}
	config = &tls.Config{ServerName: a.Host, MinVersion: tls.VersionTLS12}
	if a.Cert != "" || a.Key != "" {
		pair, err := tls.X509KeyPair([]byte(a.Cert), []byte(a.Key))
		if err != nil {
			return nil, failure(api.ReasonSourceSecretInvalid, "sslCert and sslKey are not a certificate and its key in PEM format (%v). Correct their Secrets.", err)
		}
		// Certificates would withhold one whose issuer the server does not list.
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	}
	if a.SSLMode == api.SSLRequired {
		config.InsecureSkipVerify = true // #nosec G402 -- the meaning of REQUIRED
		return config, nil
	}
	if a.CA != "" {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(a.CA)) {
			return nil, failure(api.ReasonSourceSecretInvalid, "sslRootCert contains no certificate in PEM format. Correct its Secret.")
		}
	}
	if a.SSLMode == api.SSLVerifyCA {
		config.InsecureSkipVerify = true // #nosec G402 -- VerifyConnection checks the chain
		config.VerifyConnection = verifyChain(config.RootCAs)
	}
	return config, nil
}

// verifyChain checks the server's certificate but not its names.
func verifyChain(roots *x509.CertPool) func(tls.ConnectionState) error {
	return func(s tls.ConnectionState) error {
		options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
		for _, c := range s.PeerCertificates[1:] {
			options.Intermediates.AddCert(c)
		}
		if _, err := s.PeerCertificates[0].Verify(options); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
		}
		return nil
	}
}
