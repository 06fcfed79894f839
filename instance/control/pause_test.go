package control_test

import (
	"context"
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

type countingPauser struct{ calls int }

func (p *countingPauser) Handle(context.Context, protocol.PauseRequest) protocol.PauseState {
	p.calls++
	return protocol.PauseState{}
}

func TestOnlyTheOperatorPausesAnInstance(t *testing.T) {
	for _, tc := range []struct {
		client, body string
		want         int
	}{
		{api.SubjectControl, `{"snapshot":"s1"}`, http.StatusOK},
		{"c-2", `{"snapshot":"s1"}`, http.StatusForbidden},
		{api.SubjectControl, `{}`, http.StatusBadRequest},
		{api.SubjectControl, `{"snapshot":`, http.StatusBadRequest},
	} {
		pauser := &countingPauser{}
		request, response := httptest.NewRequestWithContext(t.Context(), http.MethodPut, protocol.PathPause, strings.NewReader(tc.body)), httptest.NewRecorder()
		request.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: tc.client}}}}}
		(&control.Control{Cluster: "c", Pauser: pauser}).Handler().ServeHTTP(response, request)
		if response.Code != tc.want || (pauser.calls == 1) != (tc.want == http.StatusOK) {
			t.Errorf("%s sends %s: got %d after %d calls, want %d", tc.client, tc.body, response.Code, pauser.calls, tc.want)
		}
	}
}
