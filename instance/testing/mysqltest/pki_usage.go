package mysqltest

import (
	"crypto/x509"
	"testing"

	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

// IssueFor issues a certificate with one extended key usage.
func (p *PKI) IssueFor(t testing.TB, commonName string, usage x509.ExtKeyUsage) Pair {
	t.Helper()
	own := p.authority.Issue(t, pkitest.Leaf{CommonName: commonName, Usages: []x509.ExtKeyUsage{usage}})
	return Pair{Cert: p.write(t, commonName+".crt", own.Certificate), Key: p.write(t, commonName+".key", own.Key)}
}
