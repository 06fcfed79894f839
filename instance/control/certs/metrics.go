package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pki"
)

// MetricsUsage is the only extended key usage of the metrics client certificate. It is not "client auth", so mysqld and
// the control API refuse that certificate although they trust its CA.
const MetricsUsage = x509.ExtKeyUsageIPSECUser

// MetricsTLS returns the metrics port's TLS configuration. It accepts only the metrics client certificate.
func (c *Reloader) MetricsTLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			p := c.control.Load()
			if p == nil {
				return nil, errNoCertificate
			}
			return &tls.Config{
				MinVersion:       tls.VersionTLS13,
				Certificates:     []tls.Certificate{p.tls},
				ClientAuth:       tls.RequireAnyClientCert,
				VerifyConnection: func(s tls.ConnectionState) error { return verifyScraper(s.PeerCertificates, p.pool) },
				NextProtos:       []string{"http/1.1"},
			}, nil
		},
	}
}

func verifyScraper(chain []*x509.Certificate, roots *x509.CertPool) error {
	if len(chain) == 0 || chain[0].Subject.CommonName != api.SubjectMetrics {
		return errors.New("the client did not present the metrics certificate")
	}
	// The Cluster's CA signs it directly.
	if _, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{MetricsUsage}, CurrentTime: pki.Now()}); err != nil {
		return fmt.Errorf("verifying the metrics certificate: %w", err)
	}
	return nil
}
