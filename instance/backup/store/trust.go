package store

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"sync"

	"golang.org/x/crypto/x509roots/fallback/bundle"

	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
)

// publicRoots are the image's CAs or, as server images often have none, Mozilla's. They are parsed on first use.
var publicRoots = sync.OnceValue(func() *x509.CertPool {
	if pool, err := x509.SystemCertPool(); err == nil && !pool.Equal(x509.NewCertPool()) {
		return pool
	}
	return bundledRoots()
})

func bundledRoots() *x509.CertPool {
	pool := x509.NewCertPool()
	for root := range bundle.Roots() {
		if cert, err := x509.ParseCertificate(root.Certificate); err == nil {
			pool.AddCertWithConstraint(cert, root.Constraint)
		}
	}
	return pool
}

// serverTLS trusts the public CAs and those in ca.
func serverTLS(ca string, skipVerify bool) (*tls.Config, error) {
	roots := publicRoots().Clone()
	if ca != "" && !roots.AppendCertsFromPEM(pki.Text([]byte(ca))) {
		return nil, protocol.Failf(protocol.CauseStoreMisconfigured, "tls.caBundleSecret has no certificate in PEM format")
	}
	return &tls.Config{RootCAs: roots, InsecureSkipVerify: skipVerify, MinVersion: tls.VersionTLS12}, nil
}

// certificateProblem is stable: the library's text for an expired certificate has the current time.
func certificateProblem(err error) string {
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return "it has expired or is not valid yet"
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return "an unknown CA signed it; for an objectStore, put that CA in tls.caBundleSecret"
	}
	return err.Error()
}
