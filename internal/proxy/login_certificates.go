package proxy

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"cnmsql.co/operator/internal/protocol/pki"
)

// trust follows the file with the servers' CAs.
type trust struct {
	file string

	mu   sync.Mutex
	text []byte
	pool *x509.CertPool
}

func (t *trust) current() (*x509.CertPool, error) {
	text, err := os.ReadFile(t.file)
	if err != nil {
		return nil, fmt.Errorf("--trust-dir: %w; mount the Secret <cluster>-trust", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.pool == nil || !bytes.Equal(text, t.text) {
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(pki.Text(text)) {
			return nil, fmt.Errorf("--trust-dir: %s has no certificate; mount the Secret <cluster>-trust", t.file)
		}
		t.text, t.pool = text, pool
	}
	return t.pool, nil
}

// toServer returns the TLS configuration for a server, from the files as they are now.
func (a *Authenticator) toServer(host string) (*tls.Config, error) {
	pool, err := a.trust.current()
	if err != nil {
		return nil, err
	}
	config := &tls.Config{ServerName: host, RootCAs: pool, Time: pki.Now, MinVersion: tls.VersionTLS12}
	if a.options.ClientCertDir != "" {
		config.Certificates, err = loadPair("--client-cert-dir", a.options.ClientCertDir)
	}
	return config, err
}

// toClient is the same for a client that asks for TLS.
func (a *Authenticator) toClient() (config *tls.Config, err error) {
	config = &tls.Config{MinVersion: tls.VersionTLS12, SessionTicketsDisabled: true}
	if a.options.ListenCertDir != "" {
		config.Certificates, err = loadPair("--listen-cert-dir", a.options.ListenCertDir)
	} else {
		config.Certificates, err = selfSigned()
	}
	return config, err
}

func loadPair(flag, dir string) ([]tls.Certificate, error) {
	certificate, certificateErr := os.ReadFile(filepath.Join(dir, "tls.crt"))
	key, keyErr := os.ReadFile(filepath.Join(dir, "tls.key"))
	pair, err := tls.X509KeyPair(pki.Text(certificate), pki.Text(key))
	if err = cmp.Or(certificateErr, keyErr, err); err != nil {
		return nil, fmt.Errorf("%s: %w; mount a TLS Secret", flag, err)
	}
	return []tls.Certificate{pair}, nil
}

// selfSigned serves clients that require TLS even on loopback.
var selfSigned = sync.OnceValues(func() ([]tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "cnmsql proxy"}, DNSNames: []string{"localhost"},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		NotBefore:   time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(10, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, err
})
