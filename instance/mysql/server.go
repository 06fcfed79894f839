package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	driver "github.com/go-sql-driver/mysql"
	"golang.org/x/sync/semaphore"
	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/instance/flavor"
	"cnmsql.co/operator/instance/mysql/internal/facts"
	"cnmsql.co/operator/instance/mysql/internal/processlist"
)

// Bounds of calls whose context has no earlier end.
const (
	// DefaultTimeout bounds a read, and each statement that has nothing to wait for.
	DefaultTimeout = 5 * time.Second
	// StepTimeout bounds a step that waits for threads, sessions or locks.
	StepTimeout = 60 * time.Second
)

// Options are how to reach the server.
type Options struct {
	// Dialect is that of the server's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Socket is the path of the server's Unix socket.
	Socket string
	// User logs in there; its Password is asked for before each new connection. When that is not the account's, or
	// cannot be had, the last one is used with which a connection was opened.
	User     string
	Password func() (string, error)
	// OtherPasswords are tried after those; it may be nil.
	OtherPasswords func() []string
	// KeepUsers are further accounts whose sessions are never killed: the replication account, which cannot
	// write and by which replicas read the binary log and clone. It needs CONNECTION_ADMIN not to be refused with
	// the clients.
	KeepUsers []string
	// MayOpen is asked directly before writes are opened; its error prevents that. A closing that is asked
	// for after it began to say no is never overtaken by an opening that was under way.
	MayOpen func() error
	// Interrupt ends the system call in which a thread of the server waits, by the kernel's number of the thread. Without it
	// a receiver whose source does not answer takes 2 s to stop.
	Interrupt func(thread int) error
	// Kill kills the server process. Demote calls it before it returns ErrCommitsInFlight. It may be nil.
	Kill func()
	// RowsOnly logs the manager's own writes as rows, not as statements. A replication group requires that.
	RowsOnly bool
	// Timeout replaces DefaultTimeout.
	Timeout time.Duration
	// ServerSession leaves the session variables as the server has them, but for autocommit: for statements of users.
	ServerSession bool
	Log           logr.Logger

	// logged is for the account whose writes replicate. It may not set the variables of flavor.SessionsSQL.
	logged bool
}

// Server is one mysqld, reached through its socket. It may be used by several goroutines at once, and
// whether or not the server runs.
type Server struct {
	o  Options
	d  *flavor.Dialect
	db *sql.DB
	// reader takes several statements at once, so only text of our own is sent there. All that a step-down
	// needs besides its one waiting statement goes this way: where clients have used up all connections,
	// there is one idle in each pool.
	reader *sql.DB
	// scrapes is for Ask.
	scrapes *sql.DB
	// accounts has the one session of accountSession.
	accounts *sql.DB
	login    *login

	heartbeat heartbeat
	sessions  *processlist.List
	ordered   orderedSender
	facts     *facts.Reader

	// opening is held while writes are being opened.
	opening sync.Mutex
	// refuses tells that the server was last asked whether it is ready, and did not let the account in.
	refuses atomic.Bool

	mu     sync.Mutex
	flavor *flavor.Server
}

// Open makes no connection yet.
func Open(o Options) *Server {
	if o.Timeout == 0 {
		o.Timeout = DefaultTimeout
	}
	d, l := o.Dialect.OrDefault(), &login{}
	accounts := open(o, false, l, accountSession)
	accounts.SetMaxOpenConns(1)
	s := &Server{
		d: d, accounts: accounts, login: l,
		o: o, db: open(o, false, l, nil), reader: open(o, true, l, nil), scrapes: openScrapes(o, l),
		heartbeat: heartbeat{d: d, db: openWriter(o, l), sessions: map[uint64]bool{}, turn: semaphore.NewWeighted(1)},
	}
	s.sessions = &processlist.List{DB: s.reader, SQL: d.Sessions, Timeout: o.Timeout, User: o.User, KeepUsers: o.KeepUsers, Writes: s.heartbeat.writes}
	s.ordered.sessions = s.sessions
	s.facts = &facts.Reader{Dialect: d, DB: s.reader, KeepUsers: o.KeepUsers}
	return s
}

// Dialect returns the table of the server's flavor.
func (s *Server) Dialect() *flavor.Dialect { return s.d }

// Close closes all connections.
func (s *Server) Close() {
	_ = s.db.Close()
	_ = s.reader.Close()
	_ = s.heartbeat.db.Close()
	_ = s.scrapes.Close()
	_ = s.accounts.Close()
}

func open(o Options, several bool, l *login, session map[string]string) *sql.DB {
	c := o.config(session)
	c.MultiStatements = several
	db := sql.OpenDB(connector{config: c, present: o.password, others: o.OtherPasswords, login: l})
	db.SetMaxOpenConns(8)
	db.SetMaxIdleConns(idleConnections)
	return db
}

// config is how connections are opened, but for the password.
func (o Options) config(session map[string]string) *driver.Config {
	c := driver.NewConfig()
	c.Net, c.Addr, c.User = "unix", o.Socket, o.User
	c.Timeout = o.Timeout
	c.Logger = &driver.NopLogger{}
	c.Params = map[string]string{"autocommit": "1"} // nobody commits afterwards
	if !o.ServerSession {
		// Nothing that a user configured for sessions may change what our statements mean.
		maps.Copy(c.Params, map[string]string{"sql_mode": "''", "time_zone": "'+00:00'", "completion_type": "0", "wait_timeout": "86400"})
		if !o.logged {
			maps.Copy(c.Params, o.Dialect.OrDefault().Sessions.Variables)
		}
		maps.Copy(c.Params, session)
		maps.DeleteFunc(c.Params, func(_, value string) bool { return value == "" }) // left as the server has it
	}
	return c
}

// password is the present one.
func (o Options) password() (string, error) {
	if o.Password == nil {
		return "", nil
	}
	password, err := o.Password()
	if err != nil {
		return "", fmt.Errorf("reading the password of %s: %w", o.User, err)
	}
	return password, nil
}

// idleConnections are kept open for the next call.
const idleConnections = 2

func (s *Server) keepIdle(n, readers int) {
	s.db.SetMaxIdleConns(n)
	s.reader.SetMaxIdleConns(readers)
	s.heartbeat.db.SetMaxIdleConns(min(n, 1))
	s.scrapes.SetMaxIdleConns(min(n, 1))
	s.accounts.SetMaxIdleConns(min(n, 1))
}

// RefusesLogin tells that a server which is waited for runs, and does not let the account in.
func (s *Server) RefusesLogin() bool { return s.refuses.Load() }

// WaitReady waits until the server accepts connections and the account can log in. When ctx ends first,
// the error says what the last try met.
func (s *Server) WaitReady(ctx context.Context) error { return s.wait(ctx, false) }

// WaitAnswer is like WaitReady, but also returns when the server denies the account; see Denied.
func (s *Server) WaitAnswer(ctx context.Context) error { return s.wait(ctx, true) }

func (s *Server) wait(ctx context.Context, untilDenied bool) error {
	s.ordered.forget(func(uint64) bool { return true }) // they ended with the server before
	s.facts.Forget()
	backoff := wait.Backoff{Duration: 2 * time.Millisecond, Factor: 2, Cap: 50 * time.Millisecond, Steps: math.MaxInt}
	var last error
	for {
		err := s.Ping(ctx)
		refused := s.Denied(err)
		if refused && !s.refuses.Load() {
			s.o.Log.Error(err, "the server denies the control account")
		}
		s.refuses.Store(refused)
		if err == nil {
			s.keepIdle(idleConnections, idleConnections)
			return nil
		}
		if refused && untilDenied {
			return err
		}
		// A try that was cut short says nothing. A connection may notice the deadline before ctx does.
		if deadline, bounded := ctx.Deadline(); ctx.Err() == nil && !(bounded && time.Until(deadline) <= 0) {
			last = err
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for the server to accept connections: %w (last attempt: %w)", ctx.Err(), cmp.Or(last, err))
		case <-time.After(backoff.Step()):
		}
	}
}

// Ping makes sure that the server answers.
func (s *Server) Ping(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	return s.db.PingContext(ctx)
}

// Version is the server's version text, such as 9.7.4-2.
func (s *Server) Version(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	var v string
	if err := s.db.QueryRowContext(ctx, s.d.Facts.Version).Scan(&v); err != nil {
		return "", fmt.Errorf("reading the version: %w", err)
	}
	return v, nil
}

// detect returns the server's flavor and version. It queries them once.
func (s *Server) detect(ctx context.Context) (flavor.Server, error) {
	s.mu.Lock()
	known := s.flavor
	s.mu.Unlock()
	if known != nil {
		return *known, nil
	}
	text, err := s.Version(ctx)
	if err != nil {
		return flavor.Server{}, err
	}
	f, err := flavor.Detect(text)
	if err != nil {
		return flavor.Server{}, fmt.Errorf("detecting the server version: %w", err)
	}
	s.mu.Lock()
	s.flavor = &f
	s.mu.Unlock()
	return f, nil
}
