package tempserver

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/go-logr/logr"

	"cnmsql.co/operator/instance/server/mysqld"
	"cnmsql.co/operator/instance/storage/file"
	"cnmsql.co/operator/internal/mysql/flavor"
)

// Options is how to run the server.
type Options struct {
	// Dialect is the default one if nil.
	Dialect *flavor.Dialect
	Reaper  *mysqld.Reaper
	// Command is mysqld with its option file. Args follow it, so they win over that file.
	Command mysqld.Command
	Args    []string
	// Socket is where the server listens. No running server may use it. Initialise needs none.
	Socket string
	// InitSQL runs before the server accepts connections. Each statement is one line, without a semicolon.
	InitSQL []string
	// Log receives the server's log.
	Log logr.Logger
}

// Server is a started server. Call Stop or Kill when done with it, also after a failed wait.
type Server struct {
	process *mysqld.Process
	lines   *mysqld.ServerLog
	socket  string
}

// Start starts the server and returns at once.
func Start(o Options) (*Server, error) {
	s := &Server{lines: mysqld.NewServerLog(o.Dialect, o.Log), socket: o.Socket}
	c := o.Command
	c.Args, c.Output = slices.Concat(c.Args, o.Args), s.lines.Take
	if o.Socket != "" {
		// The lock of a killed server may name a process ID that is in use again.
		if err := os.Remove(o.Socket + ".lock"); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("removing a stale socket lock: %w", err)
		}
		c.Args = append(c.Args, "--socket="+o.Socket)
	}
	if len(o.InitSQL) > 0 {
		initFile, err := file.InMemory(script(o.InitSQL))
		if err != nil {
			return nil, err
		}
		defer initFile.Close()
		c.Args = append(c.Args, fmt.Sprintf("--init-file=/proc/self/fd/%d", 3+len(c.Files)))
		c.Files = append(slices.Clone(c.Files), initFile)
	}
	var err error
	if s.process, err = o.Reaper.Start(c); err != nil {
		return nil, fmt.Errorf("starting mysqld: %w", err)
	}
	return s, nil
}

func script(statements []string) string {
	var text strings.Builder
	for _, statement := range statements {
		text.WriteString(statement + ";\n")
	}
	return text.String()
}

// Stop shuts the server down, and kills it when ctx ends. It returns an [ExitError] unless the shutdown was clean. After
// any other error the process may still exist.
func (s *Server) Stop(ctx context.Context) error {
	exit, err := s.process.Stop(ctx)
	if err != nil || exit.Code == 0 {
		return err
	}
	return &ExitError{Exit: exit, Logged: s.FirstError(), Aborted: context.Cause(ctx)}
}

// Kill stops the server at once, if it still runs, and waits until it is gone.
func (s *Server) Kill() {
	_ = s.process.Kill()
	<-s.process.Gone()
}
