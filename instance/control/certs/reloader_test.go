package certs

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"

	api "cnmsql.co/operator/api/v1alpha1"
	"cnmsql.co/operator/instance/testing/agenttest"
	"cnmsql.co/operator/instance/testing/mysqltest"
)

func reloader(m *agenttest.Mounts, reload func(context.Context) error) *Reloader {
	if reload == nil {
		reload = func(context.Context) error { return nil }
	}
	return New(Options{
		Manager: m.Manager.Dir, Server: m.Server.Dir, Replication: m.Replication.Dir, Trust: m.Trust.Dir, Trusted: m.Trusted, Reload: reload, Log: logr.Discard(),
	})
}

func loaded(t *testing.T, m *agenttest.Mounts) *Reloader {
	t.Helper()
	c := reloader(m, nil)
	if _, err := c.load(); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestChangedCertificateIsReloaded(t *testing.T) {
	pki := mysqltest.NewPKI(t)
	m := agenttest.NewMounts(t, pki, "c-1")
	second := pki.Issue(t, "c-1")
	synctest.Test(t, func(t *testing.T) {
		var told atomic.Int32
		var failing atomic.Bool
		c := reloader(m, func(context.Context) error {
			if failing.Load() {
				return errors.New("the server is busy")
			}
			told.Add(1)
			return nil
		})
		agenttest.Background(t, c.Run)
		<-c.Ready()
		before, used := c.control.Load(), *c.InUse()
		time.Sleep(time.Minute)
		if told.Load() != 0 {
			t.Error("reloaded although nothing has changed")
		}
		failing.Store(true)
		m.Manager.Write(agenttest.ManagerFiles(second, pki.CA))
		m.Server.Write(agenttest.PairFiles(second))
		time.Sleep(certificatePoll + time.Second)
		if c.control.Load() == before {
			t.Error("the new certificate is not used")
		}
		if now := *c.InUse(); now.Server != used.Server || now.Manager == used.Manager {
			t.Errorf("in use: %+v, want only the control API's certificate to change while mysqld has not reloaded; before %+v", now, used)
		}
		failing.Store(false)
		time.Sleep(certificatePoll + time.Second)
		if told.Load() != 1 {
			t.Errorf("the server reloaded %d times, want once", told.Load())
		}
		if now := *c.InUse(); now.Manager == used.Manager || now.Server == used.Server || now.Replication != used.Replication {
			t.Errorf("in use: %+v, before %+v", now, used)
		}
		time.Sleep(time.Minute)
		if told.Load() != 1 {
			t.Errorf("reloaded %d times", told.Load())
		}
	})
}

func TestHalfWrittenPairIsNotUsed(t *testing.T) {
	pki := mysqltest.NewPKI(t)
	first, second := pki.Issue(t, "c-1"), pki.Issue(t, "c-2")
	m := agenttest.NewMounts(t, pki, "c-1")
	m.Manager = agenttest.NewMount(t)
	c := reloader(m, nil)
	if _, err := c.load(); err == nil {
		t.Fatal("loaded from an empty directory")
	}
	m.Manager.Write(agenttest.ManagerFiles(first, pki.CA))
	if changed, err := c.load(); !changed || err != nil {
		t.Fatal(changed, err)
	}
	before := c.control.Load()
	m.Manager.Write(agenttest.ManagerFiles(mysqltest.Pair{Cert: second.Cert, Key: first.Key}, pki.CA))
	if changed, err := c.load(); changed || err == nil {
		t.Error("a key of another certificate was accepted")
	}
	m.Manager.Write(agenttest.ManagerFiles(second, second.Key))
	if changed, err := c.load(); changed || err == nil {
		t.Error("an invalid CA was accepted")
	}
	if c.control.Load() != before {
		t.Error("the working pair was dropped")
	}
}

// A broken server certificate, which may be user-provided, must not make the manager unreachable.
func TestBrokenServerCertificateDoesNotAffectControlAPI(t *testing.T) {
	pki := mysqltest.NewPKI(t)
	first, second := pki.Issue(t, "c-1"), pki.Issue(t, "c-2")
	m := agenttest.NewMounts(t, pki, "c-1")
	m.Server.Write(agenttest.PairFiles(mysqltest.Pair{Cert: first.Cert, Key: second.Key}))
	synctest.Test(t, func(t *testing.T) {
		var told atomic.Int32
		c := reloader(m, func(context.Context) error { told.Add(1); return nil })
		agenttest.Background(t, c.Run)
		<-c.Ready()
		if now := c.InUse(); now.Manager == "" || now.Server != "" {
			t.Errorf("in use: %+v", now)
		}
		m.Manager.Write(agenttest.ManagerFiles(second, pki.CA))
		time.Sleep(certificatePoll + time.Second)
		if now := c.InUse(); now.Manager == "" || now.Server != "" || told.Load() != 0 {
			t.Errorf("in use: %+v; reloaded %d times", now, told.Load())
		}
		m.Server.Write(agenttest.PairFiles(first))
		time.Sleep(certificatePoll + time.Second)
		if now := c.InUse(); now.Server == "" || told.Load() != 1 {
			t.Errorf("in use: %+v; reloaded %d times", now, told.Load())
		}
	})
}

// During a CA rotation the control API, the peer client and mysqld trust both CAs.
func TestAdditionalCAIsTrustedAtOnce(t *testing.T) {
	former, next := mysqltest.NewPKI(t), mysqltest.NewPKI(t)
	m := agenttest.NewMounts(t, former, "c-1")
	c := loaded(t, m)
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }))
	s.TLS = c.ServerTLS()
	s.StartTLS()
	t.Cleanup(s.Close)
	other := agenttest.NewMounts(t, next, "c-2")
	other.Trust.Write(map[string]string{api.TrustControl: former.CA})
	asker := loaded(t, other)
	ask := func() error {
		conn, err := asker.Dial(t.Context(), &net.Dialer{}, "tcp", strings.Replace(s.Listener.Addr().String(), "127.0.0.1", "localhost", 1))
		if err != nil {
			return err
		}
		defer conn.Close()
		// A TLS 1.3 server refuses a client only after the client's handshake has finished.
		if _, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: c-1\r\n\r\n"); err != nil {
			return err
		}
		_, err = conn.Read(make([]byte, 1))
		return err
	}
	if err := ask(); err == nil {
		t.Fatal("a CA that is not configured is trusted")
	}
	m.Trust.Write(map[string]string{api.TrustControl: next.CA, api.TrustServers: next.CA})
	if changed, err := c.load(); !changed || err != nil {
		t.Fatal(changed, err)
	}
	if err := ask(); err != nil {
		t.Errorf("the new CA is not trusted: %v", err)
	}
	for file, want := range map[string]int{TrustedServers: 2, TrustedClients: 1} {
		text, err := os.ReadFile(filepath.Join(m.Trusted, file))
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Count(string(text), "BEGIN CERTIFICATE"); got != want {
			t.Errorf("%s holds %d CAs, want %d", file, got, want)
		}
	}
}
