package peers

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"testing"
	"time"

	"cnmsql.co/operator/instance/control/certs"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// certificates returns the loaded certificates of an instance.
func certificates(t *testing.T, pki *mysqltest.PKI, name string) *certs.Reloader {
	t.Helper()
	m := agenttest.NewMounts(t, pki, name)
	c := certs.New(certs.Options{Manager: m.Manager.Dir, Server: m.Server.Dir, Replication: m.Replication.Dir, Trust: m.Trust.Dir, Trusted: m.Trusted})
	agenttest.Background(t, c.Run)
	<-c.Ready()
	return c
}

// peer is another instance's control API.
func peer(t *testing.T, pki *mysqltest.PKI, name string, handler http.HandlerFunc) *httptest.Server {
	t.Helper()
	c := certificates(t, pki, name)
	s := httptest.NewUnstartedServer(handler)
	s.TLS = c.ServerTLS()
	s.StartTLS()
	t.Cleanup(s.Close)
	return s
}

func asking(t *testing.T, pki *mysqltest.PKI, addresses map[string]string) *Client {
	t.Helper()
	own := certificates(t, pki, "c-2")
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		return own.Dial(ctx, &net.Dialer{}, network, address)
	}
	return New(dial, func(i string) string { return addresses[i] })
}

func reporting(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(protocol.Report{Instance: name})
	}
}

func TestPeersAreQueriedInParallelAndWrongReportsIgnored(t *testing.T) {
	pki := mysqltest.NewPKI(t)
	good := peer(t, pki, "127.0.0.1", reporting("c-1"))
	other := peer(t, pki, "127.0.0.1", reporting("c-9"))
	stranger := peer(t, mysqltest.NewPKI(t), "127.0.0.1", reporting("c-4"))
	slow := peer(t, pki, "127.0.0.1", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	broken := peer(t, pki, "127.0.0.1", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) })
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = closed.Close()
	address := func(s *httptest.Server) string { return s.Listener.Addr().String() }
	p := asking(t, pki, map[string]string{
		"c-1": address(good), "c-3": address(other), "c-4": address(stranger), "c-5": address(slow),
		"c-6": closed.Addr().String(), "c-7": address(broken),
	})
	answers := p.Ask(t.Context(), []string{"c-1", "c-3", "c-4", "c-5", "c-6", "c-7"})
	if len(answers) != 1 || answers[0].Instance != "c-1" {
		t.Errorf("answers %+v", answers)
	}
}

func TestConfirmationMustComeFromQueriedInstance(t *testing.T) {
	pki := mysqltest.NewPKI(t)
	vouching := func(name string) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			var q protocol.VouchQuestion
			if r.Method != http.MethodPost || r.URL.Path != protocol.PathVouch || json.NewDecoder(r.Body).Decode(&q) != nil || q.Holder != "c-2/u" {
				w.WriteHeader(http.StatusBadRequest)
				return
			}
			_ = json.NewEncoder(w).Encode(protocol.VouchAnswer{From: name, Vouches: true, Instances: []string{"c-4"}})
		}
	}
	good, other := peer(t, pki, "127.0.0.1", vouching("c-1")), peer(t, pki, "127.0.0.1", vouching("c-9"))
	p := asking(t, pki, map[string]string{"c-1": good.Listener.Addr().String(), "c-3": other.Listener.Addr().String()})
	q := protocol.VouchQuestion{Instance: "c-2", Holder: "c-2/u", Generation: 3}
	if a, err := p.Vouch(t.Context(), "c-1", q); err != nil || !a.Vouches || len(a.Instances) != 1 {
		t.Errorf("%+v, %v", a, err)
	}
	if a, err := p.Vouch(t.Context(), "c-3", q); err == nil {
		t.Errorf("another's answer counts: %+v", a)
	}
	if a, err := p.Vouch(t.Context(), "c-1", protocol.VouchQuestion{}); err == nil {
		t.Errorf("a refusal of the question counts: %+v", a)
	}
}

func TestQueriesLeakNothing(t *testing.T) {
	pki := mysqltest.NewPKI(t)
	good := peer(t, pki, "127.0.0.1", reporting("c-1"))
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = closed.Close()
	p := asking(t, pki, map[string]string{"c-1": good.Listener.Addr().String(), "c-3": closed.Addr().String()})
	ask := func(n int) {
		for range n {
			if got := p.Ask(t.Context(), []string{"c-1", "c-3"}); len(got) != 1 {
				t.Fatalf("answers %+v", got)
			}
		}
	}
	ask(5)
	before, files := runtime.NumGoroutine(), openFiles(t)
	ask(200)
	deadline := time.Now().Add(5 * time.Second)
	for runtime.NumGoroutine() > before+5 || openFiles(t) > files+5 {
		if time.Now().After(deadline) {
			t.Fatalf("%d goroutines and %d files, before %d and %d", runtime.NumGoroutine(), openFiles(t), before, files)
		}
		runtime.Gosched()
	}
}

func openFiles(t *testing.T) int {
	t.Helper()
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(entries)
}

func TestControlAPIRequiresClientCertificate(t *testing.T) {
	pki := mysqltest.NewPKI(t)
	s := peer(t, pki, "127.0.0.1", reporting("c-1"))
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}} //nolint:gosec // it is the client that is tested
	response, err := client.Get(s.URL)
	if err == nil {
		_ = response.Body.Close()
		t.Error("answered a client without a certificate")
	}
}
