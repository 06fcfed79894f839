package job_test

import (
	"context"
	"crypto/tls"
	"database/sql"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/onsi/gomega"

	"cnmsql.co/operator/instance/backup/mariabackup"
	"cnmsql.co/operator/instance/testing/mysqltest"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/protocol"
)

func tools(t testing.TB) mariabackup.Tools {
	t.Helper()
	return mariabackup.Tools{Dialect: mysqltest.Dialect(t), Reaper: mysqltest.Reaper(), Program: mysqltest.Programs(t), Log: mysqltest.Log(t, "copy")}
}

func donorOf(t testing.TB, s *mysqltest.Server) *mariabackup.Donor {
	t.Helper()
	programs, version := tools(t), mysqltest.Flavor(t).Version
	login := mariabackup.Login{Socket: s.Socket, User: mysqltest.Accounts.Control.User, Password: mysqltest.Accounts.Control.Password}
	return &mariabackup.Donor{
		Version: func(context.Context) (flavor.Version, error) { return version, nil },
		Stream:  func(ctx context.Context, out io.Writer) error { return programs.Stream(ctx, login, out) },
		Size:    func() int64 { return mariabackup.Size(s.Layout.Data) }, Waiting: func() bool { return false }, Log: programs.Log,
	}
}

// serve runs a handler as the server's control API, and returns the port.
func serve(t testing.TB, s *mysqltest.Server, h http.Handler) uint16 {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(s.TLS.Cert, s.TLS.Key)
	check(t, err)
	api := httptest.NewUnstartedServer(h)
	api.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, ClientAuth: tls.RequireAnyClientCert, MinVersion: tls.VersionTLS13}
	api.StartTLS()
	t.Cleanup(api.Close)
	address, _ := api.Listener.Addr().(*net.TCPAddr)
	return uint16(address.Port)
}

// serveCopies returns 0 on MySQL, which is cloned.
func serveCopies(t testing.TB, s *mysqltest.Server) uint16 {
	t.Helper()
	if mysqltest.IsMySQL(t) {
		return 0
	}
	donor := donorOf(t, s)
	return serve(t, s, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != mysqltest.Accounts.Replication.Password {
			t.Error("the Job does not send the replication password")
		}
		donor.ServeHTTP(w, r)
	}))
}

func requireNewMariaDBPrimary(t *testing.T, g *target, db *sql.DB, end gtid.Set) {
	t.Helper()
	for query, want := range map[string]string{
		"SELECT COUNT(*) FROM mysql.global_priv WHERE User LIKE 'cnmsql%'":                                                       "3",
		"SELECT JSON_VALUE(Priv, '$.account_locked') IN ('1', 'true') FROM mysql.global_priv WHERE User = 'root' AND Host = '%'": "1",
		"SELECT n > 0 FROM shop.total":                      "1",
		"SELECT @@read_only AND @@max_user_connections < 0": "1",
		"SELECT @@gtid_slave_pos":                           end.String(),
	} {
		if got := value(t, db, query); got != want {
			t.Errorf("%s: got %s, want %s", query, got, want)
		}
	}
	// Read does not wait for a slow listing of the binary logs, so Purged can be late.
	gomega.NewWithT(t).Eventually(g.SQL.Read, "1m", "50ms").WithContext(t.Context()).Should(gomega.Satisfy(func(m *protocol.MySQL) bool {
		return m.Executed.Equal(end) && m.Purged.Equal(end) && m.Replication == nil && len(m.ReadOnlyBypassedBy) == 0
	}), "recovered to %s", end)
	open(t, g.Server)
}

func TestABusyDonorAndABrokenStreamAreRetried(t *testing.T) {
	mysqltest.OnlyMariaDB(t, "mariadb-backup")
	mysqltest.Extended(t)
	s := newSource(t, protocol.Store{Directory: t.TempDir()}, nil)
	var requests atomic.Int32
	donor := donorOf(t, s.Server)
	stream := donor.Stream
	donor.Stream = func(ctx context.Context, out io.Writer) error {
		if err := stream(ctx, out); err != nil || requests.Load() > 2 {
			return err
		}
		return errors.New("the donor stepped down")
	}
	j := s.backupJob(t, "retried")
	j.Backup.Donor.ControlPort = serve(t, s.Server, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		donor.ServeHTTP(w, r)
	}))
	if r := runJob(t.Context(), t, j); r.Failure != nil || requests.Load() != 3 {
		t.Errorf("got %+v after %d requests", r.Failure, requests.Load())
	}
}
