package mysqltest

import (
	"cmp"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

// ReplicationSubject is the subject of the replication certificate, as the server writes it.
const ReplicationSubject = "/CN=cnmsql-replication"

// PKI is a CA with its certificate file.
type PKI struct {
	// CA is the path of its certificate.
	CA string

	dir       string
	authority *pkitest.Authority
}

// Pair is the paths of a certificate and its key.
type Pair struct{ Cert, Key string }

// NewPKI creates a CA.
func NewPKI(t testing.TB) *PKI {
	t.Helper()
	p := &PKI{dir: t.TempDir(), authority: pkitest.New(t, "test-ca")}
	p.CA = p.write(t, "ca.crt", p.authority.Certificate)
	return p
}

// Issue creates a client and server certificate for 127.0.0.1 and localhost.
func (p *PKI) Issue(t testing.TB, commonName string) Pair {
	t.Helper()
	return p.Renew(t, commonName, 0)
}

// Renew is Issue with another validity period; 0 means one day.
func (p *PKI) Renew(t testing.TB, commonName string, validity time.Duration) Pair {
	t.Helper()
	own := p.authority.Issue(t, pkitest.Leaf{
		CommonName: commonName, Hosts: []string{"localhost", commonName}, IPs: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotAfter: time.Now().Add(cmp.Or(validity, 24*time.Hour)),
	})
	return Pair{Cert: p.write(t, commonName+".crt", own.Certificate), Key: p.write(t, commonName+".key", own.Key)}
}

// Spoil corrupts a certificate file, so that the server cannot read it.
func (p *PKI) Spoil(t testing.TB, commonName string) {
	t.Helper()
	p.write(t, commonName+".crt", []byte("no certificate"))
}

func (p *PKI) write(t testing.TB, name string, text []byte) string {
	t.Helper()
	path := filepath.Join(p.dir, name)
	check(t, os.WriteFile(path, text, 0o600))
	return path
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
