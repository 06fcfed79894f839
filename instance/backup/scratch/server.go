package scratch

import (
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	sqldriver "database/sql/driver"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/go-logr/logr"
	driver "github.com/go-sql-driver/mysql"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/server/tempserver"
	"cnmsql.co/operator/internal/mysql/errno"
	"cnmsql.co/operator/internal/mysql/flavor"
	"cnmsql.co/operator/internal/mysql/gtid"
	"cnmsql.co/operator/internal/mysql/randompassword"
	"cnmsql.co/operator/internal/mysql/sqlconn"
)

// ServerID is the server's server_id.
const ServerID = "4294967295"

const sessionSettings = "SET SESSION sql_mode = '', sql_safe_updates = OFF, completion_type = 0, sql_log_bin = 0"

// overrides follow the option file on the command line, so they win over it.
var overrides = []string{
	"--skip-networking", "--skip-log-bin", "--read-only=OFF", "--autocommit=ON",
	"--server-id=" + ServerID, "--general-log=OFF", "--slow-query-log=OFF",
	"--innodb-flush-log-at-trx-commit=0", "--innodb-flush-method=nosync", "--innodb-doublewrite=OFF", "--innodb-fast-shutdown=1",
	"--innodb-buffer-pool-load-at-startup=OFF", "--innodb-buffer-pool-dump-at-shutdown=OFF",
}

// Host is how to run the server.
type Host struct {
	// Dialect is the default one if nil.
	Dialect *flavor.Dialect
	Reaper  *mysqld.Reaper
	// Command is mysqld with the option file of an instance.
	Command mysqld.Command
	// RunDir takes the socket.
	RunDir string
	// Volume is where the volume with the data directory is mounted. It may be a copy of a volume snapshot.
	Volume string
	// VolumeGrows is set if protocol.CauseVolumeFull leads to another attempt on a larger volume.
	VolumeGrows bool
	Memory      Memory
	// StartTimeout bounds the wait for the first connection. Default: an hour.
	StartTimeout time.Duration
	Log          logr.Logger
}

// Server is a running server. Call Kill when done with it, also after Shutdown.
type Server struct {
	// Session stays logged in whatever replayed statements do to the accounts.
	Session *sql.Conn
	// DB opens further sessions. They keep the server's sql_mode.
	DB *sql.DB
	// SQL has the statements of the server's flavor.
	SQL *flavor.Recovery

	host    Host
	dialect *flavor.Dialect
	account string
	process *tempserver.Server
}

// Start starts the server with additional options and waits until it accepts connections.
func (h Host) Start(ctx context.Context, options ...string) (*Server, error) {
	socket := filepath.Join(h.RunDir, "isolated.sock")
	d := h.Dialect.OrDefault()
	config := sqlconn.Config{
		Network: "unix", Address: socket, User: "cnmsql_tmp_" + rand.Text()[:16], Password: randompassword.New(),
		Variables: map[string]string{d.Recovery().StatementTimeout: "0", "wait_timeout": "31536000", "sql_select_limit": "18446744073709551615"},
		MaxPacket: 1 << 30, // the server's limit applies
	}
	s := &Server{SQL: d.Recovery(), host: h, dialect: d, account: flavor.Quote(config.User) + "@'localhost'"}
	o := h.options("SET sql_log_bin = 0", s.SQL.Account(s.account, config.Password), "GRANT ALL ON *.* TO "+s.account+" WITH GRANT OPTION")
	o.Args, o.Socket = slices.Concat(overrides, s.SQL.Isolate, options), socket
	process, err := tempserver.Start(o)
	if err != nil {
		return nil, err
	}
	s.process = process
	s.DB = sqlconn.Open(config)
	if err := s.connect(ctx, cmp.Or(h.StartTimeout, time.Hour)); err != nil {
		s.Kill()
		return nil, fmt.Errorf("starting mysqld: %w", err)
	}
	return s, nil
}

func (h Host) options(initSQL ...string) tempserver.Options {
	return tempserver.Options{Dialect: h.Dialect, Reaper: h.Reaper, Command: h.Command, InitSQL: initSQL, Log: h.Log}
}

func (s *Server) connect(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := s.process.Poll(ctx, func(ctx context.Context) (err error) {
		s.Session, err = s.DB.Conn(ctx)
		return err
	})
	if err != nil {
		return err
	}
	return s.Exec(ctx, sessionSettings)
}

// Readers returns Session and further sessions with its settings, as many as may scan tables at once. There are fewer if
// the server refuses a login, as it may after replayed account statements. release closes the further ones.
func (s *Server) Readers(ctx context.Context) (sessions []*sql.Conn, release func()) {
	sessions = []*sql.Conn{s.Session}
	for len(sessions) < s.host.Memory.Readers() {
		session, err := s.openSession(ctx)
		if err != nil {
			s.host.Log.Info("reading with fewer sessions", "sessions", len(sessions), "reason", err.Error())
			break
		}
		sessions = append(sessions, session)
	}
	return sessions, func() {
		for _, session := range sessions[1:] {
			discard(session)
		}
	}
}

func (s *Server) openSession(ctx context.Context) (*sql.Conn, error) {
	session, err := s.DB.Conn(ctx)
	if err != nil {
		return nil, err
	}
	if _, err := session.ExecContext(ctx, sessionSettings); err != nil {
		discard(session)
		return nil, err
	}
	return session, nil
}

// discard closes a session instead of returning it to DB, whose sessions keep the server's settings.
func discard(session *sql.Conn) { _ = session.Raw(func(any) error { return sqldriver.ErrBadConn }) }

// Explain adds the server's exit to an error that it may have caused.
func (s *Server) Explain(ctx context.Context, err error) error {
	if !errors.Is(err, driver.ErrInvalidConn) {
		return err
	}
	return s.process.Explain(ctx, err)
}

// Exec runs statements in Session. An error does not quote the statement, which may hold a password.
func (s *Server) Exec(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		_, err := s.Session.ExecContext(ctx, statement)
		if sqlconn.Errno(err) == errno.Syntax {
			return &driver.MySQLError{Number: errno.Syntax, Message: "syntax error (the statement is withheld)"}
		}
		if err != nil {
			return s.Explain(ctx, err)
		}
	}
	return nil
}

// Rows runs a query in Session and returns its rows by column name. NULL columns are absent.
func (s *Server) Rows(ctx context.Context, query string) ([]map[string]string, error) {
	rows, err := sqlconn.NamedRows(ctx, s.Session, query)
	return rows, s.Explain(ctx, err)
}

// Executed is gtid_executed without the heartbeat. On MariaDB it is a position.
func (s *Server) Executed(ctx context.Context) (gtid.Set, error) {
	var text string
	if err := s.Session.QueryRowContext(ctx, s.SQL.Executed).Scan(&text); err != nil {
		return gtid.Set{}, fmt.Errorf("reading the executed GTIDs: %w", s.Explain(ctx, err))
	}
	set, err := s.dialect.ParseGTIDs(text)
	if err != nil {
		return gtid.Set{}, fmt.Errorf("reading the executed GTIDs: %w", err)
	}
	return set.WithoutSource(flavor.HeartbeatSource), nil
}

// Shutdown drops the temporary account and waits for a clean shutdown.
func (s *Server) Shutdown(ctx context.Context) error {
	if err := s.Exec(ctx, "DROP USER "+s.account); err != nil {
		return fmt.Errorf("dropping the temporary account: %w", err)
	}
	s.disconnect()
	if err := s.process.Stop(ctx); err != nil {
		return fmt.Errorf("shutting down mysqld: %w", err)
	}
	return nil
}

// Restart shuts the server down cleanly and starts it with other additional options. Session and DB are replaced.
func (s *Server) Restart(ctx context.Context, options ...string) error {
	if err := s.Shutdown(ctx); err != nil {
		return err
	}
	next, err := s.host.Start(ctx, options...)
	if err == nil {
		*s = *next
	}
	return err
}

// Kill stops the server at once, if it still runs. Its data is then unusable.
func (s *Server) Kill() {
	s.process.Kill()
	s.disconnect()
}

func (s *Server) disconnect() {
	if s.Session != nil {
		_ = s.Session.Close()
	}
	_ = s.DB.Close()
}
