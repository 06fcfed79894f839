package mysql

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"maps"
	"math"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sync/semaphore"
	"k8s.io/apimachinery/pkg/util/wait"

	"cnmsql.co/operator/instance/server/processlist"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// Timeouts of calls whose context has no earlier deadline.
const (
	// DefaultTimeout bounds a read, and each statement that has nothing to wait for.
	DefaultTimeout = 5 * time.Second
	// StepTimeout bounds a step that waits for threads, sessions or locks.
	StepTimeout = 60 * time.Second
)

// Options configures the connections to a server.
type Options struct {
	// Dialect is that of the server's flavor; nil means flavor.Default.
	Dialect *flavor.Dialect
	// Socket is the path of the server's Unix socket.
	Socket string
	// Dial connects to it; nil for a plain connection.
	Dial func(ctx context.Context, network, socket string) (net.Conn, error)
	// BinlogDir has the server's binary logs. Without it, MariaDB is asked to list them all after each purge.
	BinlogDir string
	// User is the account to log in as. Password is called before each new connection. If it fails or the server
	// rejects its result, the last password that worked is used.
	User     string
	Password func() (string, error)
	// OtherPasswords are tried after those; it may be nil.
	OtherPasswords func() []string
	// KeepUsers lists further accounts whose sessions are never killed. That is the replication account, which cannot
	// write and which replicas use to read the binary log and to clone. It needs CONNECTION_ADMIN so that it is not
	// refused with the clients.
	KeepUsers []string
	// MayOpen is called immediately before the server is made writable, and an error prevents that. Once it returns
	// errors, a switch to read-only is never overtaken by an OpenWrites that was already in flight.
	MayOpen func() error
	// NonAcker reports whether the server must not acknowledge commits as a replica. It may be nil.
	NonAcker func() bool
	// Interrupt interrupts the system call in which a server thread is blocked, given its kernel thread ID. Without it,
	// a receiver whose source is unreachable takes 2 s to stop.
	Interrupt func(thread int) error
	// PinSource lets the server resolve its source without DNS, until unpin is called. It may be nil.
	PinSource func() (unpin func())
	// BeforeStop is called first by PrepareStop, to read what the server will forget. It may be nil.
	BeforeStop func(context.Context)
	// Kill kills the server process. Demote calls it before it returns ErrCommitsInFlight or ErrCommitsBlocked. It may be nil.
	Kill func()
	// RowsOnly logs the manager's own writes as rows, not as statements. A replication group requires that.
	RowsOnly bool
	// Timeout replaces DefaultTimeout.
	Timeout time.Duration
	// ServerSession keeps the server's default session variables, except autocommit. It is for the user's statements.
	ServerSession bool
	Log           logr.Logger

	// logged is for the account whose writes replicate. It may not set the variables of flavor.SessionsSQL.
	logged bool
	// connected is called after each new connection. It may be nil.
	connected func()
}

// Server is one mysqld, reached through its socket. It is safe for concurrent use, whether or not mysqld is running.
type Server struct {
	o  Options
	d  *flavor.Dialect
	db *sql.DB
	// reader allows multiple statements per query, so it must never get user text. A step-down uses it for everything
	// except its one blocking statement, because each pool has only one idle connection to rely on when clients have
	// used up the rest.
	reader *sql.DB
	// scrapes is for Ask.
	scrapes *sql.DB
	// accounts has the one session of accountSession.
	accounts *sql.DB
	login    *login

	heartbeat heartbeat
	sessions  *processlist.List
	ordered   orderedSender
	facts     *factReader

	// opening is held while the server is being made writable.
	opening sync.Mutex
	// logins is held while clients are being refused, or their logins limited.
	logins *semaphore.Weighted
	// refuses is true if the server rejected the login at the last readiness check.
	refuses atomic.Bool
	// applierPaused is true while a Pause has stopped the applier.
	applierPaused atomic.Bool

	mu     sync.Mutex
	flavor *flavor.Server
	// heldEvents is the result of HeldEvents.
	heldEvents atomic.Pointer[string]
}

// Open returns a Server without connecting.
func Open(o Options) *Server {
	if o.Timeout == 0 {
		o.Timeout = DefaultTimeout
	}
	d, l := o.Dialect.OrDefault(), &login{}
	reserved := &reservedConnection{d: d, timeout: o.Timeout}
	o.connected = reserved.checkSoon
	accounts := open(o, false, l, accountSession)
	accounts.SetMaxOpenConns(1)
	s := &Server{
		d: d, accounts: accounts, login: l, logins: semaphore.NewWeighted(1),
		o: o, db: open(o, false, l, nil), reader: open(o, true, l, nil), scrapes: openScrapes(o, l),
		heartbeat: heartbeat{d: d, db: openWriter(o, l), sessions: map[uint64]bool{}, turn: semaphore.NewWeighted(1)},
	}
	reserved.pools = []sparePool{{s.accounts, 0}, {s.db, 1}, {s.reader, 1}, {s.scrapes, 0}}
	s.sessions = &processlist.List{DB: s.reader, SQL: d.Sessions, Timeout: o.Timeout, User: o.User, KeepUsers: o.KeepUsers, Writes: s.heartbeat.writes}
	s.ordered.sessions = s.sessions
	s.facts = &factReader{Dialect: d, DB: s.reader, KeepUsers: o.KeepUsers, BinlogDir: o.BinlogDir}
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
	db := sql.OpenDB(connector{config: c, present: o.password, others: o.OtherPasswords, login: l, connected: o.connected})
	db.SetMaxOpenConns(8)
	db.SetMaxIdleConns(idleConnections)
	return db
}

// config returns the connection settings, without the password.
func (o Options) config(session map[string]string) sqlconn.Config {
	c := sqlconn.Config{Network: "unix", Address: o.Socket, Dial: o.Dial, DialTimeout: o.Timeout, User: o.User}
	c.Variables = map[string]string{"autocommit": "1"} // the manager sends no COMMIT
	if !o.ServerSession {
		// The user's session defaults must not change the meaning of the manager's statements.
		maps.Copy(c.Variables, map[string]string{"sql_mode": "''", "time_zone": "'+00:00'", "completion_type": "0", "wait_timeout": "86400"})
		if !o.logged {
			maps.Copy(c.Variables, o.Dialect.OrDefault().Sessions.Variables)
		}
		maps.Copy(c.Variables, session)
		maps.DeleteFunc(c.Variables, func(_, value string) bool { return value == "" }) // keep the server's default
	}
	return c
}

// password returns the current password.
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

// RefusesLogin reports whether the server that is being waited for is running but rejects the login.
func (s *Server) RefusesLogin() bool { return s.refuses.Load() }

// WaitReady waits until the server accepts connections and the account can log in. If ctx ends first, the error
// includes that of the last attempt.
func (s *Server) WaitReady(ctx context.Context) error { return s.wait(ctx, false) }

// WaitAnswer is like WaitReady, but also returns when the server denies the account; see Denied.
func (s *Server) WaitAnswer(ctx context.Context) error { return s.wait(ctx, true) }

func (s *Server) wait(ctx context.Context, untilDenied bool) error {
	s.ordered.forget(func(uint64) bool { return true }) // those sessions died with the previous server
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
			s.keepSpares(ctx)
			return nil
		}
		if refused && untilDenied {
			return err
		}
		// Ignore the error of an attempt that the deadline cut short. A connection may notice the deadline before ctx
		// does.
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

// Ping checks that the server responds.
func (s *Server) Ping(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	return s.db.PingContext(ctx)
}

// Version returns the server's version string, such as 9.7.4-2.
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
