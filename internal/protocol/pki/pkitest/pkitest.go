// Package pkitest creates PEM certificates for tests.
package pkitest

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"testing"
	"time"

	"cnmsql.co/operator/internal/protocol/pki"
)

// Authority is a CA.
type Authority struct {
	// Certificate and Key are its own, in PEM.
	Certificate, Key []byte

	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

// Leaf describes a certificate to issue.
type Leaf struct {
	CommonName string
	// Hosts are the server names that it is valid for.
	Hosts []string
	IPs   []net.IP
	// NotBefore and NotAfter bound its validity. They default to long ago and a day from now.
	NotBefore, NotAfter time.Time
	// Usages defaults to client and server authentication.
	Usages []x509.ExtKeyUsage
}

// begin is earlier than any test's clock.
var begin = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)

// New creates a CA. Two CAs of the same name have different keys.
func New(t testing.TB, name string) *Authority {
	t.Helper()
	a := &Authority{key: newKey(t)}
	template := &x509.Certificate{
		SerialNumber: serial(t), Subject: pkix.Name{CommonName: name}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
		NotBefore: begin, NotAfter: time.Now().AddDate(10, 0, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, a.key.Public(), a.key)
	check(t, err)
	a.cert, err = x509.ParseCertificate(der)
	check(t, err)
	a.Certificate, a.Key = encode("CERTIFICATE", der), encodeKey(t, a.key)
	return a
}

// Issue issues a certificate.
func (a *Authority) Issue(t testing.TB, leaf Leaf) pki.Identity {
	t.Helper()
	key := newKey(t)
	usages := leaf.Usages
	if usages == nil {
		usages = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}
	}
	template := &x509.Certificate{
		SerialNumber: serial(t), Subject: pkix.Name{CommonName: leaf.CommonName}, DNSNames: leaf.Hosts, IPAddresses: leaf.IPs,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: usages,
		NotBefore: cmp.Or(leaf.NotBefore, begin), NotAfter: cmp.Or(leaf.NotAfter, time.Now().AddDate(0, 0, 1)),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.cert, key.Public(), a.key)
	check(t, err)
	return pki.Identity{CA: a.Certificate, Certificate: encode("CERTIFICATE", der), Key: encodeKey(t, key)}
}

func serial(t testing.TB) *big.Int {
	t.Helper()
	n, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	check(t, err)
	return n
}

func newKey(t testing.TB) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	return key
}

func encodeKey(t testing.TB, key *ecdsa.PrivateKey) []byte {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	check(t, err)
	return encode("PRIVATE KEY", der)
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
