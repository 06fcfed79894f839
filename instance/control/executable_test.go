package control_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/internal/protocol"
)

type receivedBinary struct{ strings.Builder }

func (b *receivedBinary) Accept(_ context.Context, binary io.Reader) error {
	_, err := io.Copy(b, binary)
	return err
}

func TestOnlyTheOperatorUploadsAManager(t *testing.T) {
	for client, want := range map[string]int{api.SubjectControl: http.StatusOK, api.SubjectReplication: http.StatusForbidden, "c-2": http.StatusForbidden} {
		received, response := &receivedBinary{}, httptest.NewRecorder()
		request := httptest.NewRequestWithContext(t.Context(), http.MethodPut, protocol.PathExecutable, strings.NewReader("binary"))
		request.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: client}}}}}
		(&control.Control{Cluster: "c", Executables: received}).Handler().ServeHTTP(response, request)
		if response.Code != want || (received.String() == "binary") != (want == http.StatusOK) {
			t.Errorf("%s: got %d and received %q, want %d", client, response.Code, received, want)
		}
	}
}
