package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"

	"sigs.k8s.io/controller-runtime/pkg/webhook"

	"cnmsql.co/operator/internal/protocol/pki"
)

// newWebhookServer returns a server that answers only clients with a certificate from a CA in the file clientCA, or any
// client if that is empty. It reads the file for each connection, so the CA can be rotated.
func newWebhookServer(o webhook.Options, clientCA string) (webhook.Server, error) {
	if clientCA == "" {
		return webhook.NewServer(o), nil
	}
	if _, err := readClientCA(clientCA); err != nil {
		return nil, err
	}
	o.TLSOpts = append(o.TLSOpts, func(base *tls.Config) {
		// The readiness check completes a handshake without a certificate.
		base.ClientAuth = tls.VerifyClientCertIfGiven
		base.GetConfigForClient = func(*tls.ClientHelloInfo) (c *tls.Config, err error) {
			c = base.Clone()
			c.ClientCAs, err = readClientCA(clientCA)
			return c, err
		}
	})
	return authenticatingServer{webhook.NewServer(o)}, nil
}

func readClientCA(file string) (*x509.CertPool, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("reading --webhook-client-ca: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pki.Text(text)) {
		return nil, fmt.Errorf("--webhook-client-ca: %s has no certificate; give it the CA in PEM format", file)
	}
	return pool, nil
}

// authenticatingServer refuses requests that come without a verified client certificate.
type authenticatingServer struct{ webhook.Server }

// Register implements webhook.Server.
func (s authenticatingServer) Register(path string, hook http.Handler) {
	s.Server.Register(path, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if len(r.TLS.VerifiedChains) == 0 {
			http.Error(w, "present a client certificate from the CA of the operator's --webhook-client-ca, or remove that flag", http.StatusUnauthorized)
			return
		}
		hook.ServeHTTP(w, r)
	}))
}
