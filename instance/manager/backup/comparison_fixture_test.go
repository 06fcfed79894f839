package backup_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/gomega"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/backup/snapshot"
	"cnmsql.co/operator/instance/control"
	"cnmsql.co/operator/instance/manager/backup"
	groupsql "cnmsql.co/operator/instance/replication/group"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/protocol"
	"cnmsql.co/operator/internal/tablecompare"
	"cnmsql.co/operator/internal/tablecompare/instances"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	gomega.NewWithT(t).Eventually(holds, 3*time.Minute, 20*time.Millisecond).Should(gomega.BeTrue(), what)
}

// cluster is the primary a and its replica b, each with its control API. No role loop restarts an applier.
type cluster struct {
	a, b    *mysqltest.Server
	object  atomic.Pointer[api.Cluster]
	urls    map[string]string
	pausers map[string]*snapshot.Pauser
	// running counts the instances that take part in a comparison.
	running atomic.Int32
	// before is called before each command. It may be nil.
	before func(instance string, a instances.Action)
}

func newCluster(a, b *mysqltest.Server) *cluster {
	c := &cluster{a: a, b: b, urls: map[string]string{}, pausers: map[string]*snapshot.Pauser{}}
	c.object.Store(&api.Cluster{Status: api.ClusterStatus{CurrentPrimary: "a"}})
	return c
}

// semiSync makes b the only acker.
func semiSync(t testing.TB, parameters map[string]string) *cluster {
	o := mysqltest.Options{PKI: mysqltest.NewPKI(t), Parameters: parameters}
	c := newCluster(mysqltest.Start(t, "a", o), mysqltest.Start(t, "b", o))
	must(t, c.a.SQL.OpenWrites(t.Context()))
	must(t, c.b.SQL.SetSemiSync(t.Context(), false, true, 0))
	must(t, c.b.Follow(t.Context(), c.a.Source(o.PKI.Issue(t, "cnmsql-replication"))))
	c.serve(t, c.b, api.RoleReplica, c.b.SQL.Read, func(m *protocol.MySQL) bool { return m.Replication.Connected })
	must(t, c.a.SQL.SetSemiSync(t.Context(), true, false, 1))
	c.serve(t, c.a, api.RolePrimary, c.a.SQL.Read, func(m *protocol.MySQL) bool { return m.SemiSync.Clients == 1 })
	return c
}

func group(t testing.TB) *cluster {
	o := mysqltest.NewGroup(t)
	c := newCluster(mysqltest.StartMember(t, "a", o), mysqltest.StartMember(t, "b", o))
	member := func(s *mysqltest.Server) *groupsql.SQL {
		return groupsql.NewSQL(groupsql.SQLOptions{
			SQL: s.SQL, User: mysqltest.Accounts.Replication.User,
			Password: func() (string, error) { return mysqltest.Accounts.Replication.Password, nil },
			Instance: func(_ string, port uint16) string { return map[int]string{c.a.Port: "a", c.b.Port: "b"}[int(port)] },
		})
	}
	a, b := member(c.a), member(c.b)
	must(t, a.Bootstrap(t.Context()))
	c.serve(t, c.a, api.RolePrimary, a.Read, func(m *protocol.MySQL) bool { return m.Writable() && m.Group.Serves() })
	must(t, b.Join(t.Context(), []string{c.a.Address()}))
	c.serve(t, c.b, api.RoleReplica, b.Read, func(m *protocol.MySQL) bool { return m.Group.Serves() })
	return c
}

// counted keeps cluster.running.
type counted struct {
	*backup.Participant
	running *atomic.Int32
}

func (c counted) Run(ctx context.Context, q instances.Request, progress func(tablecompare.Progress), reply func(instances.Reply)) error {
	c.running.Add(1)
	defer c.running.Add(-1)
	return c.Participant.Run(ctx, q, progress, reply)
}

func (c *cluster) serve(t testing.TB, s *mysqltest.Server, role string, read func(context.Context) (*protocol.MySQL, error), ready func(*protocol.MySQL) bool) {
	r := protocol.Report{Instance: s.Name, Server: protocol.Server{State: protocol.ServerRunning}, Role: protocol.Role{Name: role}}
	eventually(t, s.Name+" is ready", func() bool {
		r.MySQL, _ = read(t.Context())
		return r.MySQL != nil && ready(r.MySQL)
	})
	report := func() protocol.Report { return r }
	c.pausers[s.Name] = snapshot.NewPauser(snapshot.PauserOptions{Cluster: c.object.Load, Report: report, AwaitStep: func(context.Context) error { return nil }, Changed: func() {}})
	p := &backup.Participant{Server: s.SQL, Pauser: c.pausers[s.Name], Cluster: c.object.Load, Report: report, Log: mysqltest.Log(t, "verify"), BlockLimit: 5 * time.Second}
	handler := (&control.Control{Participant: counted{p, &c.running}}).Handler()
	listener := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.TLS = &tls.ConnectionState{VerifiedChains: [][]*x509.Certificate{{{Subject: pkix.Name{CommonName: api.SubjectControl}}}}}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(listener.Close)
	c.urls[s.Name] = listener.URL
}

// Do implements instances.Client. Any other instance than a and b has an old manager.
func (c *cluster) Do(ctx context.Context, instance, method, path string, body []byte) (*http.Response, error) {
	if c.urls[instance] == "" {
		return nil, errors.ErrUnsupported
	}
	if command := (instances.Command{}); c.before != nil && json.Unmarshal(body, &command) == nil {
		c.before(instance, command.Action)
	}
	request, err := http.NewRequestWithContext(ctx, method, c.urls[instance]+path, strings.NewReader(string(body)))
	if err != nil {
		return nil, err
	}
	return http.DefaultClient.Do(request)
}

func (c *cluster) expect(ctx context.Context, t testing.TB, rate int64, want tablecompare.Verdict) instances.Outcome {
	t.Helper()
	got := instances.Compare(ctx, instances.Options{Client: c, Primary: "a", Replicas: []string{"b", "old"}, BytesPerSecond: rate, Progress: func(tablecompare.Progress) {}})
	if c.before = nil; got[0].Verdict != want || got[1].Verdict != tablecompare.Incomplete {
		t.Errorf("got %+v with %+v, want %s", got, got[0].Result, want)
	}
	eventually(t, "the instances stop their work", func() bool { return c.running.Load() == 0 })
	return got[0]
}

func (c *cluster) caughtUp(t testing.TB) {
	t.Helper()
	want, err := c.a.SQL.Read(t.Context())
	must(t, err)
	eventually(t, "b applies", func() bool {
		got, err := c.b.SQL.Read(t.Context())
		return err == nil && got.Executed.Contains(want.Executed)
	})
}

// unlogged changes only one server.
func unlogged(t testing.TB, s *mysqltest.Server, statements ...string) {
	conn, err := s.Control(t).Conn(t.Context())
	if err != nil {
		t.Error(err)
		return
	}
	defer conn.Close()
	for _, statement := range append([]string{"SET sql_log_bin = 0"}, statements...) {
		if _, err := conn.ExecContext(t.Context(), statement); err != nil {
			t.Errorf("%s: %v", statement, err)
			return
		}
	}
}
