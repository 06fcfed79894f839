package manager

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/control/kube"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/testing/apitest"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
)

// managerOf returns the manager of c-2 for the Cluster in this API server. It has no certificates and no server, and is
// not running.
func managerOf(t *testing.T, s *apitest.Server, listen string) *manager {
	t.Helper()
	dir := t.TempDir()
	c := Config{
		Cluster: "c", Namespace: "ns", ClusterUID: "u", Instance: "c-2", PodUID: "p", Listen: listen,
		Mysqld: func(...string) mysqld.Command { return mysqld.Command{Args: []string{"/no/mysqld"}} },
		Paths: Paths{
			Data: filepath.Join(dir, "data"), Binlog: filepath.Join(dir, "none"), Run: dir, Tmp: dir,
			ServerTLS: filepath.Join(dir, "tls"), MySQLTLS: filepath.Join(dir, "tls"), Replication: filepath.Join(dir, "replication"), Credentials: filepath.Join(dir, "credentials"),
		},
	}
	if err := os.Mkdir(c.Paths.Data, 0o700); err != nil {
		t.Fatal(err)
	}
	client, err := kube.NewClient(s.Config(), c.Namespace, c.Cluster)
	if err != nil {
		t.Fatal(err)
	}
	m := assemble(c, client, mysqltest.Reaper(), nil, logr.Discard())
	t.Cleanup(m.dbServer.SQL.Close)
	return m
}

// late is a healthy replica with this replication lag.
type late struct{ lag time.Duration }

func (l late) Report() protocol.Report {
	return protocol.Report{
		Instance: "c-2", ReadAt: time.Now(), Server: protocol.Server{State: protocol.ServerRunning}, Role: protocol.Role{Name: api.RoleReplica},
		Heartbeat: &protocol.Heartbeat{LagMillis: new(l.lag.Milliseconds())},
		MySQL: &protocol.MySQL{ReadOnly: true, SuperReadOnly: true, Replication: &protocol.Replication{
			SourceHost: "c-1.ns.svc", IORunning: true, Connected: true, SQLRunning: true,
		}},
	}
}

// During an API server outage a replica uses the last seen lag limit. It uses a new one once the outage is over.
func TestLastLagLimitAppliesDuringAPIOutage(t *testing.T) {
	const waitTimeout = 15 * time.Second
	g := gomega.NewWithT(t)
	of := api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", UID: "u"}, Spec: api.ClusterSpec{Instances: 3}}
	of.Spec.Replication.MaxReadyLag = &metav1.Duration{Duration: 30 * time.Second}
	of.Status.CurrentPrimary = "c-1"
	s := apitest.New(t, of)
	m := managerOf(t, s, "")
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- m.watcher.Run(ctx) }()
	defer func() { cancel(); <-done }()
	g.Eventually(m.watcher.Cluster).WithTimeout(waitTimeout).ShouldNot(gomega.BeNil())

	ready := func(lag time.Duration) (int, string) {
		probes := m.replication.Probes()
		probes.Present = late{lag}
		w := httptest.NewRecorder()
		probes.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/readyz", nil))
		return w.Code, w.Body.String()
	}
	bounded := func(when string) {
		t.Helper()
		if code, body := ready(45 * time.Second); code != http.StatusServiceUnavailable || body != "replication lag 45s exceeds maxReadyLag 30s\n" {
			t.Errorf("%s, beyond the bound: %d %s", when, code, body)
		}
		if code, body := ready(15 * time.Second); code != http.StatusOK {
			t.Errorf("%s, within the bound: %d %s", when, code, body)
		}
	}
	bounded("at first")

	s.Hang(true)
	tries := s.Calls("WATCH cluster")
	s.Disconnect()
	// The manager has noticed the outage, and its new watch hangs.
	g.Eventually(func() int { return s.Calls("WATCH cluster") }).WithTimeout(waitTimeout).Should(gomega.BeNumerically(">", tries))
	bounded("without an API server")

	s.Hang(false)
	s.Disconnect()
	s.Change(func(c *api.Cluster) { c.Spec.Replication.MaxReadyLag.Duration = time.Minute })
	g.Eventually(func() int {
		code, _ := ready(45 * time.Second)
		return code
	}).WithTimeout(waitTimeout).Should(gomega.Equal(http.StatusOK), "the new bound")
	if code, body := ready(2 * time.Minute); code != http.StatusServiceUnavailable || !strings.Contains(body, "maxReadyLag 1m0s") {
		t.Errorf("beyond the new bound: %d %s", code, body)
	}
}

// The kubelet probes from the start, when no certificate is mounted, no server runs and the API server does not
// respond.
func TestProbesAndMetricsWorkWithoutDependencies(t *testing.T) {
	inNamespaces(t) // the manager uses its real ports
	s := apitest.New(t, api.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c", Namespace: "ns", UID: "u"}})
	s.Hang(true)
	const listen = "127.0.98.10" // no other test uses it
	m := managerOf(t, s, listen)
	signals, ended := make(chan os.Signal, 2), make(chan error, 1)
	go func() { ended <- m.run(signals) }()
	defer func() {
		signals <- syscall.SIGTERM
		signals <- syscall.SIGTERM
		select {
		case err := <-ended:
			if err != nil {
				t.Error(err)
			}
		case <-time.After(30 * time.Second):
			t.Error("it does not end")
		}
	}()
	ask := func(port int, path string) (code int, body string, err error) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+net.JoinHostPort(listen, strconv.Itoa(port))+path, http.NoBody)
		if err != nil {
			return 0, "", err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return 0, "", err
		}
		defer func() { _ = response.Body.Close() }()
		raw, err := io.ReadAll(response.Body)
		return response.StatusCode, string(raw), err
	}
	for _, c := range []struct {
		port int
		path string
		code int
	}{
		{api.PortProbes, "/livez", http.StatusOK},
		{api.PortProbes, "/startupz", http.StatusServiceUnavailable},
		{api.PortProbes, "/readyz", http.StatusServiceUnavailable},
		{api.PortMetrics, "/metrics", http.StatusOK},
	} {
		g := gomega.NewWithT(t)
		g.Eventually(func() (int, error) {
			code, _, err := ask(c.port, c.path)
			return code, err
		}).WithTimeout(10*time.Second).Should(gomega.Equal(c.code), c.path)
		if _, body, _ := ask(c.port, c.path); c.path == "/metrics" && !strings.Contains(body, "\ncnmsql_instance_up 0\n") {
			t.Errorf("the metrics do not show that the server is down:\n%s", body)
		}
	}
}
