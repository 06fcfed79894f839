// Package pki parses PEM certificates from Secrets and mounted files.
package pki

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cnmsql.co/operator/internal/text/savedtext"
)

const blockCertificate = "CERTIFICATE"

// Text returns a PEM file as plain text, however it was saved. A bundle that was joined from such files has further byte
// order marks, and each would hide a certificate.
func Text(saved []byte) []byte {
	return []byte(strings.ReplaceAll(savedtext.String(string(saved)), "\ufeff", ""))
}

// Parse returns the certificates in a PEM text, in order, and skips other blocks. It returns an error if there is no
// certificate or one cannot be parsed.
func Parse(text []byte) ([]*x509.Certificate, error) {
	var list []*x509.Certificate
	for block, rest := pem.Decode(Text(text)); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != blockCertificate {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d: %w", len(list)+1, err)
		}
		list = append(list, c)
	}
	if len(list) == 0 {
		return nil, errors.New("holds no certificate in PEM")
	}
	return list, nil
}

// Encode returns the certificates as PEM, without duplicates. The result does not depend on their order.
func Encode(list []*x509.Certificate) []byte {
	sorted := slices.Clone(list)
	slices.SortFunc(sorted, func(a, b *x509.Certificate) int {
		return cmp.Or(a.NotBefore.Compare(b.NotBefore), bytes.Compare(a.Raw, b.Raw))
	})
	sorted = slices.CompactFunc(sorted, (*x509.Certificate).Equal)
	var text []byte
	for _, c := range sorted {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: blockCertificate, Bytes: c.Raw})...)
	}
	return text
}

// Fingerprint returns a hash of text in 16 hexadecimal digits, or "" for an empty text.
func Fingerprint(text []byte) string {
	if len(text) == 0 {
		return ""
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// Identity is the PEM material with which one side of a connection authenticates itself and verifies the other.
type Identity struct {
	// CA holds the CAs that sign the other side's certificate.
	CA []byte
	// Certificate and Key are this side's own.
	Certificate, Key []byte
}

// Equal compares the texts.
func (i Identity) Equal(j Identity) bool {
	return bytes.Equal(i.CA, j.CA) && bytes.Equal(i.Certificate, j.Certificate) && bytes.Equal(i.Key, j.Key)
}

// Now returns the time at which certificates are validated. It is an hour ahead, so that a new certificate is valid at
// once even if the local clock is behind its issuer's.
func Now() time.Time { return time.Now().Add(time.Hour) }

// Client returns the configuration for clients of the control API: mutual TLS 1.3. Errors name the key in the Secret.
func (i Identity) Client() (*tls.Config, error) {
	pair, err := tls.X509KeyPair(i.Certificate, i.Key)
	if err != nil {
		return nil, fmt.Errorf("tls.crt and tls.key: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(i.CA) {
		return nil, errors.New("ca.crt holds no certificate")
	}
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS13, Time: Now}, nil
}
