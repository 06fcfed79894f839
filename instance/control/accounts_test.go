package control_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/internal/protocol"
)

func TestOnlyTheOperatorDeclaresAccounts(t *testing.T) {
	const body = `{"owner":{"kind":"Database","name":"a"},"accounts":[{"name":"u","password":"s3cr3t"}]}`
	for name, c := range map[string]struct {
		subject, body string
		err           error
		code          int
	}{
		"the operator":    {"cnmsql-control", body, nil, http.StatusOK},
		"an instance":     {"c-2", body, nil, http.StatusForbidden},
		"not the primary": {"cnmsql-control", body, errRefused, http.StatusConflict},
		"a server error":  {"cnmsql-control", body, errors.New("broken"), http.StatusInternalServerError},
		"no owner":        {"cnmsql-control", `{}`, nil, http.StatusBadRequest},
		"malformed":       {"cnmsql-control", body[:len(body)-4], nil, http.StatusBadRequest},
	} {
		t.Run(name, func(t *testing.T) {
			var received protocol.Password
			control := control.Control{Cluster: "c", Accounts: &control.Accounts{
				Refused: errRefused,
				Apply: func(_ context.Context, d protocol.Declaration) (protocol.DeclarationResult, error) {
					received = d.Accounts[0].Password
					return protocol.DeclarationResult{}, c.err
				},
			}}
			request := httptest.NewRequestWithContext(t.Context(), http.MethodPut, protocol.PathAccounts, strings.NewReader(c.body))
			request.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: c.subject}}}}}
			response := httptest.NewRecorder()
			control.Handler().ServeHTTP(response, request)
			applied := c.code == http.StatusOK || c.err != nil
			if response.Code != c.code || (received == "s3cr3t") != applied || strings.Contains(response.Body.String(), "s3cr3t") {
				t.Errorf("got %d %s", response.Code, response.Body)
			}
		})
	}
}
