package control

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

func TestMetricsAreReadWithAndWithoutTLS(t *testing.T) {
	ca, other := pkitest.New(t, "ca"), pkitest.New(t, "other")
	own := ca.Issue(t, pkitest.Leaf{CommonName: "metrics"})
	secret := &corev1.Secret{Data: map[string][]byte{corev1.TLSCertKey: own.Certificate, corev1.TLSPrivateKeyKey: own.Key, api.SecretKeyCA: ca.Certificate}}
	for name, tc := range map[string]struct {
		server  *pkitest.Authority
		secret  *corev1.Secret
		problem string
	}{
		"plain":                  {},
		"TLS":                    {server: ca, secret: secret},
		"a server of another CA": {server: other, secret: secret, problem: "certificate"},
		"an empty Secret":        {server: ca, secret: &corev1.Secret{}, problem: "reading the Secret"},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			err := Metrics(t.Context(), metricsServer(t, tc.server), tc.secret, aPod(), &out)
			if tc.problem == "" && (err != nil || out.String() != "mysql_up 1\n") {
				t.Errorf("%q, %v", &out, err)
			}
			if tc.problem != "" && (err == nil || !strings.Contains(err.Error(), tc.problem) || out.Len() > 0) {
				t.Errorf("%q, %v; want an error with %q", &out, err, tc.problem)
			}
		})
	}
}

// metricsServer serves metrics, over TLS if there is a CA.
func metricsServer(t *testing.T, ca *pkitest.Authority) Dialer {
	t.Helper()
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "mysql_up 1\n") }))
	t.Cleanup(s.Close)
	if ca == nil {
		s.Start()
	} else {
		own := ca.Issue(t, pkitest.Leaf{CommonName: "c1-1", Hosts: []string{"c1-1"}})
		pair, err := tls.X509KeyPair(own.Certificate, own.Key)
		if err != nil {
			t.Fatal(err)
		}
		s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert, MinVersion: tls.VersionTLS13}
		s.StartTLS()
	}
	return func(ctx context.Context, _, _ string, port int) (net.Conn, error) {
		if port != api.PortMetrics {
			t.Errorf("dialled port %d", port)
		}
		return (&net.Dialer{}).DialContext(ctx, "tcp", s.Listener.Addr().String())
	}
}
