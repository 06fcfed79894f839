package mysqltest

import (
	"cmp"
	"context"
	"crypto/tls"
	"database/sql"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/provision"
	"cnmsql.co/operator/instance/server/mysql"
	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/volume"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/mycnf"
)

// Accounts of every server here, with passwords that are awkward on purpose.
var Accounts = provision.Accounts{
	Root:               `r'o"o\t;#%p@/:? é`,
	Control:            provision.Account{User: "cnmsql_control", Password: `c'o"n\t;#%p@/:? é--` + "\t"},
	Replication:        provision.Account{User: "cnmsql_replication", Password: `r'e"p\l;#%p@/:? é 0123456789abc`},
	ReplicationSubject: ReplicationSubject,
}

// small reduces a server's memory use and start time.
var small = map[string]string{
	"innodb_buffer_pool_size":                                  "64M",
	"loose_innodb_redo_log_capacity":                           "32M",
	"innodb_log_buffer_size":                                   "1M",
	"innodb_purge_threads":                                     "1",
	"innodb_rollback_segments":                                 "32",
	"key_buffer_size":                                          "1M",
	"max_connections":                                          "100",
	"table_open_cache":                                         "200",
	"table_open_cache_instances":                               "1",
	"performance_schema_error_size":                            "0",
	"performance_schema_max_digest_length":                     "0",
	"performance_schema_max_memory_classes":                    "0",
	"performance_schema_max_sql_text_length":                   "0",
	"performance_schema_max_table_instances":                   "400",
	"performance_schema_max_thread_instances":                  "300",
	"performance_schema_events_waits_history_long_size":        "10",
	"performance_schema_events_statements_history_long_size":   "10",
	"performance_schema_events_stages_history_long_size":       "10",
	"performance_schema_events_transactions_history_long_size": "10",
	"performance_schema_digests_size":                          "100",
	"performance_schema_accounts_size":                         "10",
	"performance_schema_users_size":                            "10",
	"performance_schema_hosts_size":                            "10",
}

// Small returns the parameters that reduce the memory use and start time of the server in Root.
func Small(t testing.TB) map[string]string {
	t.Helper()
	out := maps.Clone(small)
	if !IsMySQL(t) {
		for _, name := range []string{
			"loose_innodb_redo_log_capacity", "innodb_rollback_segments", "performance_schema_error_size", "performance_schema_max_memory_classes",
		} {
			delete(out, name)
		}
		maps.Copy(out, map[string]string{"innodb_log_file_size": "16M", "innodb_log_buffer_size": "2M", "aria_pagecache_buffer_size": "2M"})
	}
	return out
}

// Options of a server.
type Options struct {
	// Parameters are the user's.
	Parameters map[string]string
	// Untuned leaves out the defaults of spec.mysql.tuning.
	Untuned bool
	// Plugins are the declared ones.
	Plugins []string
	// PKI signs the server's certificate. If it is nil, the server gets its own CA.
	PKI *PKI
	// MySQL are further options of the connection.
	MySQL mysql.Options
	// Group, if set, replaces semi-sync with Group Replication. See NewGroup.
	Group *mycnf.Group
}

// Server is a server of a test.
type Server struct {
	Root, Dir, Name string
	Port            int
	Socket, Cnf     string
	Layout          volume.Layout
	PKI             *PKI
	TLS             Pair
	Reaper          *mysqld.Reaper
	Supervisor      *mysqld.Supervisor
	SQL             *mysql.Server
	// Interrupts counts how often SQL had a thread interrupted.
	Interrupts atomic.Int64
}

// New prepares a server without data. It does not run yet, and is stopped when the test ends.
func New(t testing.TB, name string, o Options) *Server {
	t.Helper()
	s := &Server{Root: Root(t), Name: name, Port: freePort(t), PKI: o.PKI, Reaper: Reaper()}
	dir, err := os.MkdirTemp("", "mysqltest") // short: the path of a socket has at most 107 characters
	check(t, err)
	s.Dir = dir
	if s.PKI == nil {
		s.PKI = NewPKI(t)
	}
	s.TLS = s.PKI.Issue(t, name)
	s.Socket = filepath.Join(dir, "mysql.sock")
	s.Cnf = filepath.Join(dir, "my.cnf")
	s.Layout = volume.Layout{State: filepath.Join(dir, "cnmsql"), Data: filepath.Join(dir, "data"), Binlog: filepath.Join(dir, "binlog")}
	s.writeCnf(t, o)

	m := o.MySQL
	m.Dialect = Dialect(t)
	m.Socket, m.User = s.Socket, Accounts.Control.User
	m.Password = func() (string, error) { return Accounts.Control.Password, nil }
	m.KeepUsers = []string{Accounts.Replication.User}
	m.Timeout = cmp.Or(m.Timeout, time.Minute) // a slow server must not fail a test
	m.Interrupt = func(thread int) error {
		s.Interrupts.Add(1)
		return s.Supervisor.Interrupt(thread)
	}
	m.Kill = func() { s.Supervisor.Kill() }
	m.Log = Log(t, name)
	m.BinlogDir = s.Layout.Binlog
	s.SQL = mysql.Open(m)
	s.Supervisor = mysqld.NewSupervisor(mysqld.SupervisorOptions{
		Dialect: m.Dialect,
		Reaper:  s.Reaper,
		Prepare: func(context.Context) (mysqld.Command, error) { return s.Command(), nil },
		Ready:   s.SQL.WaitReady,
		BeforeStop: func(ctx context.Context) {
			// As in an instance, this only saves time. It can fail if the server is slow or is already exiting.
			if err := s.SQL.PrepareStop(ctx); err != nil {
				m.Log.Error(err, "preparing the stop")
			}
		},
		Log: m.Log,
	})
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
		defer cancel()
		s.Supervisor.Kill()
		if err := s.Supervisor.Stop(ctx); err != nil {
			t.Error(err)
		}
		s.SQL.Close()
		_ = os.RemoveAll(dir)
	})
	awkwardIfRequested(t, s.Socket, Accounts.Root)
	return s
}

// Start creates a server from the template and waits until it accepts connections.
func Start(t testing.TB, name string, o Options) *Server {
	t.Helper()
	s := New(t, name, o)
	s.FromTemplate(t)
	s.Run(t)
	return s
}

// Run starts the server and waits until it accepts connections.
func (s *Server) Run(t testing.TB) {
	t.Helper()
	s.Supervisor.Start()
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()
	st, err := s.Supervisor.Await(ctx, func(st mysqld.State) bool { return st.Server == "running" || st.Restarts > 2 })
	if err != nil || st.Restarts > 2 {
		t.Fatalf("%s does not run: %+v (%v)", s.Name, st, err)
	}
}

// Command runs the server.
func (s *Server) Command() mysqld.Command { return Mysqld(s.Root, s.Cnf) }

// writeCnf writes the same option file that an instance has.
func (s *Server) writeCnf(t testing.TB, o Options) {
	t.Helper()
	server := Flavor(t)
	in := mycnf.Input{
		Server: server, InstanceName: s.Name, ServerID: uint32(s.Port), ReportHost: "127.0.0.1", Port: uint16(s.Port),
		DataDir: s.Layout.Data, BinlogDir: s.Layout.Binlog,
		SocketPath: s.Socket, PidFile: filepath.Join(s.Dir, "pid"), TmpDir: s.Dir,
		TLS:        mycnf.TLS{CA: s.PKI.CA, Cert: s.TLS.Cert, Key: s.TLS.Key},
		SemiSync:   mycnf.SemiSync{Enabled: true, TimeoutMillis: 3600_000, WaitForReplicaCount: 1},
		Parameters: Small(t), Plugins: o.Plugins, Tuning: mycnf.Tuning{V1: !o.Untuned},
	}
	if o.Group != nil {
		in.Mode, in.Group, in.SemiSync = mycnf.GroupReplication, *o.Group, mycnf.SemiSync{}
	}
	maps.Copy(in.Parameters, o.Parameters)
	text, err := mycnf.Render(in)
	check(t, err)
	check(t, os.WriteFile(s.Cnf, []byte(text), 0o600))
}

// Source returns the settings for replicating from this server with the given client certificate.
func (s *Server) Source(client Pair) flavor.Source {
	return flavor.Source{
		Host: "127.0.0.1", Port: uint16(s.Port),
		User: Accounts.Replication.User, Password: Accounts.Replication.Password,
		CA: s.PKI.CA, Cert: client.Cert, Key: client.Key,
	}
}

// Follow replicates from a source, whatever transactions this server has.
func (s *Server) Follow(ctx context.Context, source flavor.Source) error {
	m, err := s.SQL.Read(ctx)
	if err != nil {
		return err
	}
	return s.SQL.Follow(ctx, source, m.Held())
}

// DB connects as root through the socket.
func (s *Server) DB(t testing.TB) *sql.DB {
	t.Helper()
	return s.Local(t, "root", Accounts.Root)
}

// Control connects as the control account. On MariaDB only that account may set read_only.
func (s *Server) Control(t testing.TB) *sql.DB {
	t.Helper()
	return s.Local(t, Accounts.Control.User, Accounts.Control.Password)
}

// Local connects through the socket.
func (s *Server) Local(t testing.TB, user, password string) *sql.DB {
	t.Helper()
	return connect(t, "unix", s.Socket, user, password, nil)
}

// Client connects over TCP with TLS.
func (s *Server) Client(t testing.TB, user, password string) *sql.DB {
	t.Helper()
	return connect(t, "tcp", fmt.Sprintf("127.0.0.1:%d", s.Port), user, password, &tls.Config{InsecureSkipVerify: true}) // #nosec G402 -- a server of this test
}

// Replica connects as a replica does, with its certificate.
func (s *Server) Replica(t testing.TB, client Pair) *sql.DB {
	t.Helper()
	certificate, err := tls.LoadX509KeyPair(client.Cert, client.Key)
	check(t, err)
	return connect(t, "tcp", fmt.Sprintf("127.0.0.1:%d", s.Port), Accounts.Replication.User, Accounts.Replication.Password,
		&tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{certificate}}) // #nosec G402 -- a server of this test
}

func connect(t testing.TB, network, address, user, password string, tls *tls.Config) *sql.DB {
	t.Helper()
	c := driver.NewConfig()
	c.Net, c.Addr, c.User, c.Passwd = network, address, user, password
	c.Logger, c.TLS = &driver.NopLogger{}, tls
	connector, err := driver.NewConnector(c)
	check(t, err)
	db := sql.OpenDB(connector)
	t.Cleanup(func() { _ = db.Close() })
	return db
}

// Exec runs statements as root.
func (s *Server) Exec(t testing.TB, statements ...string) {
	t.Helper()
	db := s.DB(t)
	defer db.Close()
	for _, q := range statements {
		if _, err := db.ExecContext(t.Context(), q); err != nil {
			t.Fatalf("%s: %s: %v", s.Name, q, err)
		}
	}
}

// Query runs a query as root and returns its only value.
func (s *Server) Query(t testing.TB, query string) string {
	t.Helper()
	db := s.DB(t)
	defer db.Close()
	var v sql.NullString
	if err := db.QueryRowContext(t.Context(), query).Scan(&v); err != nil {
		t.Fatalf("%s: %s: %v", s.Name, query, err)
	}
	return v.String
}

// ports counts the ports that this process has allocated.
var ports atomic.Int32

// freePort returns an unused port that stays free. No other test process takes it, and it is below the kernel's
// ephemeral range.
func freePort(t testing.TB) int {
	t.Helper()
	for range 100 {
		port := 10_000 + (os.Getpid()*100+int(ports.Add(1)))%20_000
		if l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			check(t, l.Close())
			return port
		}
	}
	t.Fatal("no port is free")
	return 0
}
