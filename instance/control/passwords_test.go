package control_test

import (
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/internal/protocol"
)

type passwordRequests []protocol.Passwords

func (p *passwordRequests) SetPasswords(request protocol.Passwords) { *p = append(*p, request) }

func TestOnlyTheOperatorSetsPasswordsAndNoAnswerShowsThem(t *testing.T) {
	const valid = `{"version":"1","accounts":{"root":{"user":"root","current":"hunter"}}}`
	for _, tc := range []struct {
		name, client, body string
		want               int
	}{
		{"the operator", api.SubjectControl, valid, http.StatusOK},
		{"an instance", "c-2", valid, http.StatusForbidden},
		{"a truncated request", api.SubjectControl, valid[:len(valid)-4], http.StatusBadRequest},
		{"no version", api.SubjectControl, strings.Replace(valid, `"1"`, `""`, 1), http.StatusBadRequest},
		{"an empty password", api.SubjectControl, strings.Replace(valid, "hunter", "", 1), http.StatusBadRequest},
	} {
		var taken passwordRequests
		request, answer := httptest.NewRequestWithContext(t.Context(), http.MethodPut, protocol.PathPasswords, strings.NewReader(tc.body)), httptest.NewRecorder()
		request.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: tc.client}}}}}
		(&control.Control{Cluster: "c", Passwords: &taken}).Handler().ServeHTTP(answer, request)
		if answer.Code != tc.want || (len(taken) == 1) != (tc.want == http.StatusOK) || strings.Contains(answer.Body.String(), "hunter") {
			t.Errorf("%s: %d %s, and %d requests taken; want %d", tc.name, answer.Code, answer.Body, len(taken), tc.want)
		}
	}
}
