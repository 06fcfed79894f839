package samesession

import (
	"context"
	"errors"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr/funcr"
	"github.com/onsi/gomega"

	"cnmsql.co/operator/internal/proxy"
	"cnmsql.co/operator/internal/proxy/rolestream"
)

// Error numbers.
const (
	tooManyConnections = 1040
	accessDenied       = 1045
	noPrimary          = 1053
	killDenied         = 1095
	aborted            = 1152
	packetTooLarge     = 1153
	readTimeout        = 1159
	notSupported       = 1235
	interrupted        = 1317
	malformedPacket    = 1835
)

// fromProxy reports whether an error is one with which the proxy closes a session that cannot move.
func fromProxy(err error) bool {
	return slices.Contains([]uint16{aborted, packetTooLarge}, number(err))
}

// sidecar is a running proxy. The test takes the place of the instance managers.
type sidecar struct {
	*proxy.Proxy
	address string
	current *drain

	mu      sync.Mutex
	lastLog string
}

func secret(t *testing.T, user string) proxy.LoginSecret {
	s := proxy.LoginSecret{User: user, Dir: t.TempDir()}
	writePassword(t, s, password)
	return s
}

func writePassword(t *testing.T, s proxy.LoginSecret, text string) {
	check(t, os.WriteFile(filepath.Join(s.Dir, "password"), []byte(text), 0o600))
}

func startSidecar(t *testing.T, primary *server, o proxy.Options) *sidecar {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	s := &sidecar{address: listener.Addr().String()}
	o.CAFile, o.Linger = primary.PKI.CA, max(o.Linger, time.Microsecond)
	o.Secrets = append(o.Secrets, secret(t, "app"), secret(t, "other"))
	o.Log = funcr.New(func(_, line string) { s.swapLog(line) }, funcr.Options{})
	s.Proxy, err = proxy.New(o)
	check(t, err)
	s.serve(primary)
	stopped := make(chan error)
	go func() { stopped <- s.Serve(t.Context(), listener) }()
	t.Cleanup(func() {
		check(t, <-stopped)
		if line := s.swapLog(""); t.Failed() && line != "" {
			t.Log(line)
		}
	})
	return s
}

func (s *sidecar) swapLog(line string) (previous string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	previous, s.lastLog = s.lastLog, line
	return previous
}

func (s *server) route() rolestream.RouteServer {
	return rolestream.RouteServer{Host: "localhost", Address: s.address}
}

func (s *sidecar) serve(primary *server) {
	s.SetRoute(rolestream.Route{Phase: rolestream.RouteServing, Server: primary.route()})
}

type drain struct {
	from  *server
	end   func()
	ended chan struct{}
	// moving counts the sessions that extend the drain.
	moving atomic.Int64
}

// drain starts a drain unless one is in progress. When the proxy is done, the next server serves.
func (s *sidecar) drain(from, to *server) *drain {
	if s.current != nil {
		select {
		case <-s.current.ended:
		default:
			return s.current
		}
	}
	d := &drain{from: from, ended: make(chan struct{})}
	d.end = sync.OnceFunc(func() {
		s.serve(to)
		close(d.ended)
	})
	s.current = d
	s.SetRoute(rolestream.Route{Phase: rolestream.RouteDraining, Server: from.route(), Drain: d})
	return d
}

func (s *sidecar) endDrain() {
	if s.current != nil {
		s.current.end()
	}
}

func (s *sidecar) move(t *testing.T, from, to *server) {
	t.Helper()
	check(t, s.drain(from, to).wait())
}

func (d *drain) Moving() func() {
	d.moving.Add(1)
	return func() { d.moving.Add(-1) }
}

func (d *drain) Done() { go d.end() }

func (d *drain) HasUserVariables(ctx context.Context, marker string) (has bool, err error) {
	err = d.from.admin.QueryRowContext(ctx, "SELECT COUNT(*) > 1 FROM performance_schema.user_variables_by_thread "+
		"GROUP BY thread_id HAVING SUM(variable_name = ?)", marker).Scan(&has)
	return has, err
}

func (d *drain) wait() error {
	select {
	case <-d.ended:
		return nil
	case <-time.After(timeout):
		return errors.New("the drain does not end")
	}
}

// counters returns the metrics of sessions that are not zero, without their common prefix.
func (s *sidecar) counters() map[string]int {
	page, counts := httptest.NewRecorder(), map[string]int{}
	s.Handler().ServeHTTP(page, httptest.NewRequest("GET", "/metrics", nil))
	for line := range strings.Lines(page.Body.String()) {
		if sample, ok := strings.CutPrefix(line, "cnmsql_proxy_sessions_"); ok {
			fields := strings.Fields(sample)
			if n, _ := strconv.ParseFloat(fields[1], 64); n > 0 {
				counts[fields[0]] = int(n)
			}
		}
	}
	return counts
}

func (s *sidecar) awaitCounter(t *testing.T, name string) {
	t.Helper()
	gomega.NewWithT(t).Eventually(s.counters, timeout).Should(gomega.HaveKey(name))
}

func (s *sidecar) awaitClosed(t *testing.T, reason string) {
	t.Helper()
	s.awaitCounter(t, closedFor(reason))
}

func closedFor(reason string) string { return `closed_total{reason="` + reason + `"}` }
