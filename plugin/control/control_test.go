package control

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/streaming/pkg/httpstream"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/protocol/pki"
	"cnmsql.co/operator/internal/protocol/pki/pkitest"
)

func credentials(t *testing.T, a *pkitest.Authority) pki.Identity {
	t.Helper()
	return a.Issue(t, pkitest.Leaf{CommonName: api.SubjectControl})
}

// serve fakes an instance's control API. The Dialer connects to it for any Pod.
func serve(t *testing.T, a *pkitest.Authority, instance string, answer http.HandlerFunc) Dialer {
	t.Helper()
	own := a.Issue(t, pkitest.Leaf{CommonName: instance, Hosts: []string{instance}})
	pair, err := tls.X509KeyPair(own.Certificate, own.Key)
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(a.Certificate)
	s := httptest.NewUnstartedServer(answer)
	s.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: pool, MinVersion: tls.VersionTLS13}
	s.StartTLS()
	t.Cleanup(s.Close)
	return func(ctx context.Context, namespace, pod string, port int) (net.Conn, error) {
		if namespace != "a" || pod != "c1-1" || port != api.PortControl {
			t.Errorf("dialled %s/%s:%d", namespace, pod, port)
		}
		return (&net.Dialer{}).DialContext(ctx, "tcp", s.Listener.Addr().String())
	}
}

func aPod() *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "c1-1", UID: "pod-1"}}
}

func report(r protocol.Report) http.HandlerFunc {
	return func(w http.ResponseWriter, q *http.Request) {
		if q.Method != http.MethodGet || q.URL.Path != protocol.PathStatus || q.URL.RawQuery != "" {
			http.Error(w, "not asked for a report", http.StatusTeapot)
			return
		}
		_ = json.NewEncoder(w).Encode(r)
	}
}

func TestReportMustComeFromTheSamePod(t *testing.T) {
	a := pkitest.New(t, "ca")
	right := protocol.Report{Instance: "c1-1", PodUID: "pod-1", ClusterUID: "uid"}
	got, err := Ask(t.Context(), serve(t, a, "c1-1", report(right)), credentials(t, a), "uid", aPod())
	if err != nil || got.Instance != "c1-1" {
		t.Fatalf("%+v, %v", got, err)
	}
	for name, change := range map[string]func(*protocol.Report){
		"another instance": func(r *protocol.Report) { r.Instance = "c1-2" },
		"a former Pod":     func(r *protocol.Report) { r.PodUID = "pod-0" },
		"another Cluster":  func(r *protocol.Report) { r.ClusterUID = "uid-0" },
	} {
		wrong := right
		change(&wrong)
		if _, err := Ask(t.Context(), serve(t, a, "c1-1", report(wrong)), credentials(t, a), "uid", aPod()); err == nil || !strings.Contains(err.Error(), "expected the current Pod of c1-1") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The plugin's version often differs from that of the manager that it queries.
func TestAnotherVersionsReportIsParsedOrRejected(t *testing.T) {
	a := pkitest.New(t, "ca")
	const who = `"instance":"c1-1","podUID":"pod-1","clusterUID":"uid"`
	for name, tc := range map[string]struct {
		body string
		ok   bool
	}{
		"fields of a later one":             {`{` + who + `,"weather":{"rain":true},"server":{"state":"running","mood":"good"}}`, true},
		"of an earlier one, without those":  {`{` + who + `}`, true},
		"a server of which nothing is said": {`{` + who + `,"mysql":{}}`, false},
		"half of one":                       {`{` + who, false},
		"a page":                            {`<html>not found</html>`, false},
		"nothing":                           {``, false},
	} {
		t.Run(name, func(t *testing.T) {
			answer := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, tc.body) }
			r, err := Ask(t.Context(), serve(t, a, "c1-1", answer), credentials(t, a), "uid", aPod())
			if (err == nil) != tc.ok || tc.ok && r.MySQL != nil || !tc.ok && !strings.Contains(err.Error(), "c1-1") {
				t.Errorf("%+v, %v", r, err)
			}
		})
	}
}

func TestServerThatIsNotTheInstanceIsRejected(t *testing.T) {
	a, b := pkitest.New(t, "ca"), pkitest.New(t, "ca")
	right := report(protocol.Report{Instance: "c1-1", PodUID: "pod-1", ClusterUID: "uid"})
	for name, dial := range map[string]Dialer{"a certificate of another name": serve(t, a, "c1-2", right), "of another CA": serve(t, b, "c1-1", right)} {
		if _, err := Ask(t.Context(), dial, credentials(t, a), "uid", aPod()); err == nil || !strings.Contains(err.Error(), "certificate") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestInstancesErrorResponseIsShown(t *testing.T) {
	a := pkitest.New(t, "ca")
	refuse := func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		_ = json.NewEncoder(w).Encode(protocol.Problem{Error: "only the operator may read"})
	}
	if _, err := Ask(t.Context(), serve(t, a, "c1-1", refuse), credentials(t, a), "uid", aPod()); err == nil || !strings.Contains(err.Error(), "403 Forbidden: only the operator may read") {
		t.Errorf("%v", err)
	}
	if _, err := Ask(t.Context(), nil, pki.Identity{}, "uid", aPod()); err == nil || !strings.Contains(err.Error(), "the client certificate") {
		t.Errorf("%v", err)
	}
}

func TestQueryEndsWithItsContext(t *testing.T) {
	a := pkitest.New(t, "ca")
	ctx, cancel := context.WithCancel(t.Context())
	dial := serve(t, a, "c1-1", func(_ http.ResponseWriter, q *http.Request) { cancel(); <-q.Context().Done() })
	if _, err := Ask(ctx, dial, credentials(t, a), "uid", aPod()); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
}

// way fakes a port-forward connection through an API server.
type way struct {
	httpstream.Connection
	made   []http.Header
	closed chan struct{}
	fails  string
}

type end struct {
	httpstream.Stream
	io.Reader
}

func (e end) Read(b []byte) (int, error)  { return e.Reader.Read(b) }
func (e end) Write(b []byte) (int, error) { return len(b), nil }
func (e end) Close() error                { return nil }
func (e end) Reset() error                { return nil }

func (w *way) CreateStream(h http.Header) (httpstream.Stream, error) {
	w.made = append(w.made, h.Clone())
	if h.Get(corev1.StreamType) == corev1.StreamTypeError {
		return end{Reader: strings.NewReader(w.fails)}, nil
	}
	return end{Reader: bytes.NewReader([]byte("hello"))}, nil
}

func (w *way) Close() error { close(w.closed); return nil }

func (w *way) Dial(...string) (httpstream.Connection, string, error) { return w, "", nil }

func TestPortForwardClosesWhenTheNodeReportsAnError(t *testing.T) {
	w := &way{closed: make(chan struct{}), fails: "nobody listens on 8443"}
	conn, err := open(t.Context(), w, 8443)
	if err != nil {
		t.Fatal(err)
	}
	select {
	case <-w.closed:
	case <-time.After(10 * time.Second):
		t.Fatal("it stays open")
	}
	if len(w.made) != 2 || w.made[0].Get(corev1.PortHeader) != "8443" || w.made[0].Get(corev1.StreamType) != "error" || w.made[1].Get(corev1.StreamType) != "data" {
		t.Errorf("streams %v", w.made)
	}
	if text, err := io.ReadAll(conn); string(text) != "hello" || err != nil {
		t.Errorf("%q, %v", text, err)
	}
}

type refusing struct{ err error }

func (r refusing) Dial(...string) (httpstream.Connection, string, error) { return nil, "", r.err }

func TestAPIServerRefusalDiffersFromAnUnreachableInstance(t *testing.T) {
	forbidden := apierrors.NewForbidden(schema.GroupResource{Resource: "pods/portforward"}, "c1-1", errors.New("not you"))
	dial := func(ctx context.Context, _, _ string, port int) (net.Conn, error) {
		return open(ctx, refusing{&httpstream.UpgradeFailureError{Cause: forbidden}}, port)
	}
	if _, err := Ask(t.Context(), dial, credentials(t, pkitest.New(t, "ca")), "uid", aPod()); !apierrors.IsForbidden(err) {
		t.Errorf("%v", err)
	}
}

type stuck struct{ until chan struct{} }

func (s stuck) Dial(...string) (httpstream.Connection, string, error) {
	<-s.until
	return nil, "", errors.New("too late")
}

func TestPortForwardTimesOut(t *testing.T) {
	until := make(chan struct{})
	defer close(until)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := open(ctx, stuck{until}, 8443); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
}
