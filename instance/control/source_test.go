package control_test

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"net/http/httptest"
	"strings"
	"syscall"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/internal/protocol"
)

type sourceAccessFunc func(protocol.SourceAccess) error

func (f sourceAccessFunc) SetSourceAccess(a protocol.SourceAccess) error { return f(a) }

func TestOnlyTheOperatorSetsTheSourceAccessAndNoResponseShowsIt(t *testing.T) {
	const valid = `{"version":"1","name":"old","host":"db.example","port":3306,"user":"repl","password":"hunter"}`
	for _, tc := range []struct {
		name, client, body string
		err                error
		want               int
	}{
		{"the operator", api.SubjectControl, valid, nil, http.StatusOK},
		{"a withdrawal", api.SubjectControl, `{}`, nil, http.StatusOK},
		{"a full disk", api.SubjectControl, valid, syscall.ENOSPC, http.StatusInternalServerError},
		{"an instance", "c-2", valid, nil, http.StatusForbidden},
		{"a truncated request", api.SubjectControl, valid[:len(valid)-2], nil, http.StatusBadRequest},
		{"no version", api.SubjectControl, strings.Replace(valid, `"1"`, `""`, 1), nil, http.StatusBadRequest},
		{"no host", api.SubjectControl, strings.Replace(valid, "db.example", "", 1), nil, http.StatusBadRequest},
	} {
		stored := false
		store := sourceAccessFunc(func(protocol.SourceAccess) error { stored = tc.err == nil; return tc.err })
		request, response := httptest.NewRequestWithContext(t.Context(), http.MethodPut, protocol.PathSource, strings.NewReader(tc.body)), httptest.NewRecorder()
		request.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: tc.client}}}}}
		(&control.Control{Cluster: "c", SourceAccess: store}).Handler().ServeHTTP(response, request)
		if response.Code != tc.want || stored != (tc.want == http.StatusOK) || strings.Contains(response.Body.String(), "hunter") {
			t.Errorf("%s: %d %s, stored %t; want %d", tc.name, response.Code, response.Body, stored, tc.want)
		}
	}
}
